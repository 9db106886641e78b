package org.outboxconnect.diagnosis.internal.observe;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.diagnosis.ChangedThresholds;
import org.outboxconnect.diagnosis.Sql;
import org.outboxconnect.diagnosis.internal.forecast.Limits;
import org.outboxconnect.diagnosis.internal.history.ServerHistory;
import org.outboxconnect.diagnosis.internal.rules.Assessor;
import org.outboxconnect.diagnosis.internal.rules.Commands;
import org.outboxconnect.diagnosis.internal.rules.Judgement;
import org.outboxconnect.diagnosis.internal.rules.Severity;
import org.outboxconnect.diagnosis.internal.rules.SlotAssessment;
import org.outboxconnect.diagnosis.internal.rules.Thresholds;
import org.outboxconnect.diagnosis.internal.rules.Verdict;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;
import org.outboxconnect.diagnosis.internal.sample.SlotSample;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;

@Tag("extended")
class StandbyProbesIT {

  private static final Duration GENEROUS = Duration.ofSeconds(60);

  @ParameterizedTest
  @ValueSource(ints = {14, 17, 18, 19})
  void should_read_a_standby_and_see_its_promotion_when_the_major_is(int major) throws Exception {
    try (WorkFolder work = WorkFolder.create();
        PostgresServer primary = PostgresServer.builder().major(major).start(work)) {
      Sql.run(primary, Sql.MONITOR);
      PostgresServer standby = primary.startStandby();
      if (major >= 17) {
        createFailoverSlot(primary);
        awaitSynced(standby);
      }
      ServerSample onPrimary = ProbesIT.sample(primary.jdbcUrl(), "monitor");
      ServerSample onStandby = ProbesIT.sample(standby.jdbcUrl(), "monitor");

      assertThat(onStandby.position().standby()).isTrue();
      assertThat(onStandby.position().head().bytes()).isPositive();
      assertThat(onStandby.around().checkpoint().value()).isPresent();
      assertThat(onStandby.around().identity().value())
          .isPresent()
          .isNotEqualTo(onPrimary.around().identity().value());
      assertThat(verdict(onStandby, "elsewhere")).isEqualTo(Verdict.UNKNOWN);
      assertThat(verdict(onPrimary, "elsewhere")).isEqualTo(Verdict.SLOT_MISSING);
      if (major >= 17) {
        SlotSample copy = onStandby.slot("outbox").orElseThrow();
        assertThat(copy.isSyncedCopy()).isTrue();
        assertThat(copy.use().active()).isFalse();
        assertThat(verdict(onStandby, "outbox")).isEqualTo(Verdict.IDLE);
      }
      checkPromotion(primary, standby, onStandby);
      if (major >= 17) {
        assertThat(Sql.ask(standby, "SELECT synced FROM pg_replication_slots")).isEqualTo("t");
        Thresholds impatient = ChangedThresholds.with("waitingWarning", Duration.ZERO);
        assertThat(judgement(ProbesIT.sample(standby.jdbcUrl(), "monitor"), "outbox", impatient))
            .returns(Verdict.NO_CONSUMER, Judgement::verdict)
            .returns(Severity.WARNING, Judgement::severity);
      }
    }
  }

  private static void createFailoverSlot(PostgresServer primary) throws Exception {
    Sql.run(
        primary,
        "SELECT pg_create_logical_replication_slot('outbox', 'pgoutput', false, false, true)");
  }

  private static void awaitSynced(PostgresServer standby) {
    Wait.require(
        "the copy of the slot",
        GENEROUS,
        () ->
            Sql.ask(standby, "SELECT synced AND NOT temporary FROM pg_replication_slots")
                .equals("t"));
  }

  private static void checkPromotion(
      PostgresServer primary, PostgresServer standby, ServerSample before) throws Exception {
    ServerHistory history = new ServerHistory();
    history.add(before);
    primary.kill();
    standby.promote();
    Wait.require(
        "the checkpoint that ends recovery",
        GENEROUS,
        () ->
            ProbesIT.sample(standby.jdbcUrl(), "monitor")
                    .around()
                    .identity()
                    .value()
                    .orElseThrow()
                    .timeline()
                == 2);
    assertThat(history.add(ProbesIT.sample(standby.jdbcUrl(), "monitor")))
        .containsOnlyKeys(ServerHistory.Event.ROLE_CHANGED, ServerHistory.Event.HISTORY_DROPPED);
  }

  private static Verdict verdict(ServerSample sample, String slot) {
    return judgement(sample, slot, Thresholds.DEFAULTS).verdict();
  }

  private static Judgement judgement(ServerSample sample, String slot, Thresholds thresholds) {
    ServerHistory history = new ServerHistory();
    history.add(sample);
    return new Assessor(Set.of(slot), Limits.UNKNOWN, thresholds, Commands.UNKNOWN)
        .assess(sample, history).stream()
            .filter(found -> found.slot().equals(slot))
            .map(SlotAssessment::judgement)
            .findFirst()
            .orElseThrow();
  }
}
