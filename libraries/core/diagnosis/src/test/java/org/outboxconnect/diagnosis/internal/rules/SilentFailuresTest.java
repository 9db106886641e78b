package org.outboxconnect.diagnosis.internal.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.outboxconnect.diagnosis.Look;
import org.outboxconnect.diagnosis.Scene;
import org.outboxconnect.diagnosis.internal.sample.Capture;
import org.outboxconnect.diagnosis.internal.sample.ConnectSample;
import org.outboxconnect.diagnosis.internal.sample.Lsn;

/** Failures during which the slot or the connector looks healthy. */
class SilentFailuresTest {

  private final Scene scene = Scene.healthy();

  @Test
  void should_stay_frozen_after_the_server_closes_the_connection() {
    scene.run(Duration.ofSeconds(60), look -> look.write(4_096));

    for (int poll = 0; poll < 60; poll++) {
      assertThat(scene.next(look -> look.leave().write(4_096)))
          .matches(Scene.says(Verdict.FROZEN_CONSUMER, Severity.CRITICAL));
    }
    scene.look.active = true;
    assertThat(scene.next(Look::consume).judgement().severity()).isEqualTo(Severity.OK);
    assertThat(scene.next(look -> look.leave().write(4_096)).judgement().severity())
        .isEqualTo(Severity.OK);
  }

  @Test
  void should_report_an_offset_beyond_the_wal_until_it_is_reset() {
    long offset = scene.look.head + Look.MB;
    scene.look.connector = debezium(offset, Map.of());

    assertThat(scene.run(Duration.ofSeconds(30), Look::consume).judgement())
        .returns(Condition.OFFSET_BEYOND_WAL, Judgement::kind)
        .returns(Severity.CRITICAL, Judgement::severity);
    assertThat(
            scene
                .next(look ->
                    look.write(2 * Look.MB).consume().connector = debezium(look.head, Map.of()))
                .judgement()
                .kind())
        .as("events were skipped while the WAL caught up")
        .isEqualTo(Condition.OFFSET_BEYOND_WAL);
    assertThat(
            scene
                .next(look -> look.connector = debezium(offset - 1, Map.of()))
                .judgement()
                .severity())
        .isEqualTo(Severity.OK);
  }

  @Test
  void should_accept_an_offset_that_passed_the_position_of_the_same_poll() {
    for (int poll = 0; poll < 10; poll++) {
      assertThat(
              scene
                  .next(look ->
                      look.write(Look.MB).consume().connector = debezium(look.head + 500, Map.of()))
                  .judgement()
                  .severity())
          .isEqualTo(Severity.OK);
    }
  }

  @Test
  void should_report_a_filter_that_misses_the_outbox() {
    Judgement judgement =
        scene
            .next(look ->
                look.consume().connector =
                    debezium(look.head, Map.of("table.include.list", "shop.orders")))
            .judgement();

    assertThat(judgement)
        .returns(Condition.CONNECTOR_SKIPS_OUTBOX, Judgement::kind)
        .returns(Severity.CRITICAL, Judgement::severity);
    assertThat(judgement.cause()).contains("public.outbox", "table.include.list=shop.orders");
  }

  @Test
  void should_give_two_connectors_on_one_slot_their_own_finding() {
    assertThat(
            scene
                .next(look ->
                    look.consume().connector =
                        debezium(look.head, Map.of()).withRivals(Set.of("other")))
                .judgement())
        .returns(Condition.SLOT_SHARED, Judgement::kind)
        .returns(Verdict.UNKNOWN, Judgement::verdict);
  }

  private static ConnectSample debezium(long offset, Map<String, String> settings) {
    return new ConnectSample(
        "orders",
        "RUNNING",
        List.of(new ConnectSample.Task(0, "RUNNING", "worker:8083")),
        new Lsn(offset),
        Set.of(),
        new Capture(settings, false),
        null,
        null,
        null);
  }
}
