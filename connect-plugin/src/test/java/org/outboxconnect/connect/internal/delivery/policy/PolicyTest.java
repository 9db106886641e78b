package org.outboxconnect.connect.internal.delivery.policy;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.connect.internal.delivery.policy.Diagnosis.Kind;
import org.outboxconnect.connect.internal.delivery.policy.Observation.Parking;
import org.outboxconnect.connect.internal.delivery.policy.Observation.Passed;
import org.outboxconnect.connect.internal.delivery.policy.Verdict.Action;
import org.outboxconnect.relay.internal.kafka.TopicFacts.Access;

/** The verdicts themselves. The simulation shows that they lose nothing, and end every fault. */
class PolicyTest {

  private static final Suspects.Event EVENT = new Suspects.Event("orders", "1");

  private final Policy policy = new Policy(true, "heartbeats");
  private History history = History.NONE;

  private Verdict decide(Observation observation) {
    Verdict verdict = policy.decide(observation, history, 1_000_000);
    history = verdict.restart() == null ? history : verdict.restart().history();
    return verdict;
  }

  @ParameterizedTest
  @CsvSource({
    "UNREACHABLE,  TEMPORARY, NOTHING,   PARK,  PARK",
    "NOT_REPEATED, REPEATED,  NOTHING,   PARK,  PARK",
    "NOT_REPEATED, TEMPORARY, NOTHING,   RETRY, RETRY",
    "NOT_REPEATED, TEMPORARY, HEARTBEAT, RETRY, PARK",
    "UNREACHABLE,  FINAL,     HEARTBEAT, RETRY, RETRY",
    "UNREACHABLE,  FINAL,     EVENT,     RETRY, PARK"
  })
  void should_park_at_once_only_if_a_probe_can_undo_that(
      Kind kind, Parking parking, Passed passed, Action first, Action second) {
    var failed =
        new Observation.FailedAtEvent(EVENT, new Diagnosis("E", kind), true, passed, parking);

    assertThat(List.of(decide(failed), decide(failed)))
        .extracting(Verdict::action)
        .containsExactly(first, second);
  }

  @ParameterizedTest
  @CsvSource({
    "UNREACHABLE,    1, false, PARK",
    "UNREACHABLE,    2, false, HOLD_TOPIC",
    "REPEATED,     100, false, PARK",
    "REPEATED,     101, false, HOLD_TOPIC",
    "NOT_REPEATED,   1, false, RETRY",
    "NOT_REPEATED,   1, true,  RETRY_AND_COUNT"
  })
  void should_get_past_a_skipped_event_without_a_restart(
      Kind kind, int inARow, boolean othersPass, Action action) {
    assertThat(decide(new Observation.Skipped(new Diagnosis("E", kind), inARow, othersPass)))
        .isEqualTo(new Verdict(action, null, ""));
  }

  @Test
  void should_keep_restarting_while_the_heartbeat_topic_is_denied() {
    List<Integer> backoffs = new ArrayList<>();
    for (int task = 0; task < 9; task++) {
      var denied = new Observation.TopicRefused("heartbeats", Access.DENIED, true, true);
      backoffs.add(decide(denied).restart().afterSeconds());
    }

    assertThat(backoffs).containsExactly(5, 5, 5, 5, 8, 15, 30, 30, 30);
  }

  @Test
  void should_keep_the_evidence_of_one_fault_through_the_restarts_for_others() {
    decide(
        new Observation.FailedAtEvent(
            EVENT, Diagnosis.UNKNOWN, true, Passed.NOTHING, Parking.TEMPORARY));
    decide(new Observation.TopicRefused("invoices", Access.MISSING, false, true));
    decide(new Observation.RecordRefused("payments", "InvalidRecordException", false));
    decide(new Observation.MetricsMissing(10));

    assertThat(history.origin()).isEqualTo(History.Origin.METRICS);
    assertThat(history.suspects().contains(EVENT)).isTrue();
    assertThat(history.topics()).containsOnlyKeys("invoices", "payments");
  }

  @Test
  void should_not_hold_a_topic_that_an_smt_may_replace() {
    decide(new Observation.TopicRefused("orders", Access.MISSING, false, false));

    assertThat(history.topics()).isEmpty();
  }
}
