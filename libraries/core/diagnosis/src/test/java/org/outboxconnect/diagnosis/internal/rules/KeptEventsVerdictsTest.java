package org.outboxconnect.diagnosis.internal.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.diagnosis.Look.MB;
import static org.outboxconnect.diagnosis.Scene.says;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.contract.internal.postgresql.GapNotes;
import org.outboxconnect.diagnosis.Look;
import org.outboxconnect.diagnosis.Scene;
import org.outboxconnect.diagnosis.internal.sample.ConnectSamples;
import org.outboxconnect.diagnosis.internal.sample.Lsn;
import org.outboxconnect.diagnosis.internal.sample.Publication;
import org.outboxconnect.storeadmin.internal.RelayStatus;

/**
 * Faults of a slot, for an outbox that keeps each event's row and for one whose status is unknown.
 */
class KeptEventsVerdictsTest {

  private static final Duration LONG = Duration.ofMinutes(20);

  private final Scene scene = Scene.healthy();

  @ParameterizedTest
  @CsvSource({"true, WARNING, creates a new slot", "false, CRITICAL, slot-recovery.md"})
  void should_claim_a_loss_only_if_rows_are_not_kept(
      boolean keepsRows, Severity severity, String advice) {
    scene.look.relay = keepsRows ? status(null, Duration.ZERO) : null;

    SlotAssessment lost = scene.next(Look::lose);
    SlotAssessment missing = scene.next(look -> look.present = false);

    assertThat(lost).matches(says(Verdict.SLOT_LOST, severity));
    assertThat(missing).matches(says(Verdict.SLOT_MISSING, severity));
    for (Judgement judgement : List.of(lost.judgement(), missing.judgement())) {
      assertThat(judgement.cause().startsWith("No event is lost")).isEqualTo(keepsRows);
      assertThat(judgement.actions()).anyMatch(action -> action.contains(advice));
    }
  }

  @ParameterizedTest
  @CsvSource({"true, false", "false, true"})
  void should_report_an_advanced_slot_only_if_rows_are_not_kept(boolean keepsRows, boolean isGap) {
    scene.look.connector =
        ConnectSamples.of("outbox", "RUNNING", List.of(), new Lsn(scene.look.confirmed));
    scene.look.relay = keepsRows ? status(null, Duration.ZERO) : null;

    assertThat(scene.run(LONG, look -> look.write(MB).consume()).judgement(Verdict.GAP).isPresent())
        .isEqualTo(isGap);
  }

  @Test
  void should_not_miss_a_connector_that_delivers_from_the_table() {
    scene.look.relay = status("publication_missing", Duration.ZERO);
    scene.look.publication = new Publication("outbox", false, false, false, null, GapNotes.NONE);

    SlotAssessment bypassed = scene.run(LONG, Scene.NOBODY);

    assertThat(bypassed).matches(says(Verdict.PUBLICATION_WRONG, Severity.WARNING));
    assertThat(bypassed.judgement(Verdict.NO_CONSUMER)).isEmpty();

    scene.look.relay = status("publication_missing", LONG);
    assertThat(scene.next(Scene.NOBODY)).matches(says(Verdict.NO_CONSUMER, Severity.CRITICAL));
  }

  @Test
  void should_report_a_silent_reader_of_a_stalled_slot_only_if_events_are_late() {
    scene.look.relay = status("slot_stalled", Duration.ZERO);
    assertThat(scene.run(LONG, look -> look.write(MB)).judgements())
        .noneMatch(found -> found.cause().contains("not being published"))
        .noneMatch(found -> found.severity() == Severity.CRITICAL);

    scene.look.relay = status("slot_stalled", LONG);
    assertThat(scene.next(look -> look.write(MB)))
        .matches(says(Verdict.FROZEN_CONSUMER, Severity.CRITICAL));
  }

  @Test
  void should_not_miss_a_connector_that_sends_a_backlog_from_the_table() {
    scene.look.relay = status(null, LONG, Duration.ofSeconds(3));

    SlotAssessment draining = scene.run(LONG, Scene.NOBODY);

    assertThat(draining.judgement(Verdict.NO_CONSUMER)).isEmpty();
    assertThat(diagnose(draining))
        .singleElement()
        .satisfies(late -> assertThat(late.cause()).contains("is sending a backlog"));

    scene.look.relay = status(null, LONG, Duration.ofMinutes(1));
    assertThat(scene.next(Scene.NOBODY)).matches(says(Verdict.NO_CONSUMER, Severity.CRITICAL));
  }

  @Test
  void should_name_a_stalled_slot_if_events_are_late() {
    scene.look.relay = status("slot_stalled", LONG);

    assertThat(diagnose(scene.next(Look::consume)))
        .filteredOn(found -> found.kind() == Condition.OLDEST_UNPUBLISHED_TOO_OLD)
        .singleElement()
        .satisfies(late -> assertThat(late.cause()).contains("slot_stalled"));
  }

  @Test
  void should_blame_the_connector_if_events_are_late_beside_a_missing_slot() {
    scene.look.relay = status("slot_missing", LONG);

    assertThat(diagnose(scene.next(look -> look.present = false)))
        .singleElement()
        .satisfies(late -> assertThat(late.cause()).contains("is paused, blocked or too slow"));
  }

  @ParameterizedTest
  @CsvSource({
    "slot_undecodable, NEEDS_REPAIR,    WARNING",
    "slot_stalled,     NEEDS_REPAIR,    WARNING",
    "relay_unknown,    NEEDS_REPAIR,    WARNING",
    "sequence_cached,  NEEDS_REPAIR,    CRITICAL",
    "order_move_failed, NEEDS_REPAIR,   WARNING",
    "rows_unsettled,   NEEDS_REPAIR,    CRITICAL"
  })
  void should_report_the_problems_of_the_outbox(String code, Condition kind, Severity severity) {
    scene.look.relay = status(code, Duration.ZERO);

    assertThat(diagnose(scene.next(Look::consume)))
        .singleElement()
        .returns(kind, Diagnosis::kind)
        .returns(severity, Diagnosis::severity);
  }

  private List<Diagnosis> diagnose(SlotAssessment slot) {
    return new OutboxRules(
            scene.look.sample().outboxes().get(0),
            scene.look.relay.maxEventAge(),
            List.of(slot),
            Thresholds.DEFAULTS,
            null,
            Commands.UNKNOWN)
        .diagnoses();
  }

  private static RelayStatus status(String problemCode, Duration delay) {
    return status(problemCode, delay, delay);
  }

  private static RelayStatus status(String problemCode, Duration delay, Duration heartbeatAge) {
    return new RelayStatus(
        "public",
        "public.outbox",
        "cdc",
        List.of("outbox"),
        delay,
        delay,
        heartbeatAge,
        new RelayStatus.Parked(0, "", "", false),
        new RelayStatus.Errors(0, "", null),
        0,
        problemCode == null ? null : "Something is wrong.",
        null,
        problemCode,
        List.of(),
        "",
        new RelayStatus.Pending(0L, 16_384L),
        true);
  }
}
