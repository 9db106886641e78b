package org.outboxconnect.monitor.staged;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.diagnosis.ChangedThresholds.with;
import static org.outboxconnect.diagnosis.Scene.says;

import java.sql.SQLException;
import java.time.Duration;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.diagnosis.Consumer;
import org.outboxconnect.diagnosis.Consumer.Manner;
import org.outboxconnect.diagnosis.Sql;
import org.outboxconnect.diagnosis.internal.rules.Severity;
import org.outboxconnect.diagnosis.internal.rules.SlotAssessment;
import org.outboxconnect.diagnosis.internal.rules.Verdict;
import org.outboxconnect.diagnosis.internal.sample.Lsn;
import org.outboxconnect.diagnosis.internal.sample.WalStatus;
import org.outboxconnect.monitor.StagePlan;
import org.outboxconnect.stack.process.Wait;

/** Lost slots, silent gaps, horizons, publications, and what Kafka Connect has given up. */
@Tag("extended")
@OnServers
class CatalogueSlotsIT extends CatalogueServer {

  private static final Duration GENEROUS = Duration.ofSeconds(30);
  private static final long SCALED_HORIZON = 2_000;
  private static final Predicate<SlotAssessment> LOST = says(Verdict.SLOT_LOST, Severity.CRITICAL);

  @Test
  @Catalogue(
      verdict = Verdict.SLOT_LOST,
      severity = Severity.CRITICAL,
      cause = "can never be read again")
  void should_say_lost_and_show_no_lag_when_the_server_has_removed_the_wal() throws Exception {
    stage.connect(SLOT, connector("RUNNING", null));
    Course course = course();
    lose();
    SlotAssessment lost = course.until();
    assertThat(lost.sample().wal().status()).isEqualTo(WalStatus.LOST);
    assertThat(lost.lag()).isNull();
    assertThat(lost.headroom().room()).isNull();
    assertThat(lost.judgement().evidence()).isEmpty();
    assertThat(lost.judgement().actions()).anyMatch(action -> action.contains("possible gap"));
  }

  @Test
  void should_stay_critical_for_days_and_over_a_restart_until_the_slot_is_made_anew()
      throws Exception {
    lose();
    assertThat(stage.look(SLOT)).matches(LOST);
    for (int day = 0; day < 3; day++) {
      assertThat(stage.lookAfter(Duration.ofDays(1), SLOT)).matches(LOST);
    }
    stage.close();
    stage = stage(StagePlan.USUAL);
    SlotAssessment afterRestart = stage.look(SLOT);
    assertThat(afterRestart).matches(LOST);
    assertThat(afterRestart.judgement().actions())
        .hasSize(3)
        .anyMatch(action -> action.contains("slot-recovery.md"));

    Sql.run(server, "SELECT pg_drop_replication_slot('outbox')");
    assertThat(stage.look(SLOT)).matches(says(Verdict.SLOT_MISSING, Severity.CRITICAL));
    createSlot();
    assertThat(stage.look(SLOT).judgement().severity()).isLessThan(Severity.WARNING);
  }

  private void lose() throws SQLException {
    server.set("max_slot_wal_keep_size", "32MB");
    othersWrite(120);
    Sql.run(server, "CHECKPOINT");
    requireAnswer("SELECT wal_status = 'lost' FROM pg_replication_slots");
  }

  private void requireAnswer(String query) {
    Wait.require(query, GENEROUS, () -> Sql.ask(server, query).equals("t"));
  }

  @Test
  @Catalogue(
      verdict = Verdict.GAP,
      severity = Severity.CRITICAL,
      cause = "recreated",
      held = "PT1M")
  void should_find_the_gap_when_the_slot_was_made_anew() throws Exception {
    Lsn confirmed = stage.look(SLOT).sample().holds().confirmed();
    stage.connect(SLOT, connector("RUNNING", confirmed));
    Course course = course();
    othersWrite();
    Sql.run(server, "SELECT pg_drop_replication_slot('outbox')");
    createSlot();
    SlotAssessment said = course.until();
    assertThat(said.sample().holds().confirmed()).isGreaterThan(confirmed);
  }

  @Test
  @Catalogue(verdict = Verdict.TASK_FAILED, severity = Severity.CRITICAL, cause = "has failed")
  void should_say_failed_when_the_slot_looks_perfect() throws Exception {
    try (Consumer consumer = consume(Manner.CONFIRMS)) {
      stage.connect(SLOT, connector("RUNNING", null));
      Course course = course();
      stage.connect(SLOT, connector("FAILED", null));
      course.until();
      assertThat(consumer.failure()).isNull();
    }
  }

  @Test
  @Catalogue(verdict = Verdict.TASK_FAILED, severity = Severity.CRITICAL, cause = "has failed")
  void should_say_failed_when_the_consumer_did_not_survive_the_server() throws Exception {
    try (Consumer consumer = consume(Manner.CONFIRMS)) {
      stage.connect(SLOT, connector("RUNNING", null));
      Course course = course();
      server.kill();
      server.start();
      requireEnded(consumer);
      stage.connect(SLOT, connector("FAILED", null));
      SlotAssessment said = course.until();
      assertThat(said.sample().use().active()).isFalse();
    }
  }

  private static void requireEnded(Consumer consumer) {
    Wait.require("the consumer's end", GENEROUS, () -> consumer.failure() != null);
  }

  @Test
  @Catalogue(verdict = Verdict.HORIZON, severity = Severity.WARNING, cause = "prevents vacuum")
  void should_warn_of_the_horizon_that_a_forgotten_slot_holds() throws Exception {
    Course course = course(StagePlan.USUAL.with(with("horizonWarning", SCALED_HORIZON)));
    Sql.useTransactionIds(server, SCALED_HORIZON);
    SlotAssessment said = course.until();
    assertThat(said.sample().holds().catalogXminAge()).isGreaterThanOrEqualTo(SCALED_HORIZON);
  }
}
