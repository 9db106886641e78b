package org.outboxconnect.diagnosis.internal.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.diagnosis.Look.MB;
import static org.outboxconnect.diagnosis.Scene.says;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.outboxconnect.diagnosis.Scene;
import org.outboxconnect.diagnosis.internal.sample.ConnectSamples;
import org.outboxconnect.storeadmin.internal.RelayStatus;

/** A slot that needs a spill, and one that keeps moving while nothing is delivered. */
class SpillVerdictsTest {

  private static final Duration LONG = Duration.ofMinutes(20);

  private final Scene scene = Scene.healthy();

  @Test
  void should_offer_a_spill_only_when_the_slot_is_at_risk_and_its_connector_can_send_it() {
    scene.look.relay = late("cdc");
    assertThat(scene.next(Scene.NOBODY).judgement().actions()).hasSize(3);

    scene.look.cap(1_024 * MB);
    assertThat(scene.run(LONG, Scene.NOBODY).judgement().actions())
        .last()
        .isEqualTo(
            "To release the slot's WAL meanwhile without losing events, run `outboxctl spill --outbox public.outbox`");

    scene.look.relay = late("unknown");
    assertThat(scene.next(Scene.NOBODY).judgement().actions()).hasSize(3);
  }

  @Test
  void should_not_take_a_moving_slot_for_delivery_when_events_wait() {
    scene.look.relay = late("cdc");

    assertThat(scene.run(LONG, look -> look.write(MB).consume()).judgement().verdict())
        .isEqualTo(Verdict.LAGGING);
    assertThat(scene.run(LONG, look -> look.write(MB).consume().leave()))
        .matches(says(Verdict.NO_CONSUMER, Severity.CRITICAL));
  }

  @Test
  void should_advise_resuming_instead_of_more_cpu_when_the_connector_is_paused() {
    scene.look.connector = ConnectSamples.of("outbox", "PAUSED", List.of(), null);
    scene.look.relay = late("cdc");

    assertThat(
            scene
                .run(LONG, look -> look.write(MB).consume())
                .judgement(Verdict.LAGGING)
                .orElseThrow()
                .actions())
        .anyMatch(action -> action.contains("Resume"))
        .noneMatch(action -> action.contains("CPU"));
  }

  private static RelayStatus late(String relay) {
    return new RelayStatus(
        "public",
        "public.outbox",
        relay,
        List.of("outbox"),
        LONG,
        LONG,
        LONG,
        new RelayStatus.Parked(0, "", "", false),
        new RelayStatus.Errors(0, "", null),
        0,
        null,
        null,
        null,
        List.of(),
        "",
        new RelayStatus.Pending(0L, 16_384L),
        true);
  }
}
