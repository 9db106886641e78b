package org.outboxconnect.monitor.staged;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.diagnosis.ChangedThresholds.with;

import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.outboxconnect.diagnosis.Consumer;
import org.outboxconnect.diagnosis.Consumer.Manner;
import org.outboxconnect.diagnosis.Sql;
import org.outboxconnect.diagnosis.internal.rules.Severity;
import org.outboxconnect.diagnosis.internal.rules.SlotAssessment;
import org.outboxconnect.diagnosis.internal.rules.Verdict;
import org.outboxconnect.monitor.StagePlan;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;

/** Slots that a standby has to do with: PostgreSQL 17 and later. */
abstract class CatalogueFailoverSlotsIT extends StandbyServers {

  private static final long SCALED_HORIZON = 2_000;

  CatalogueFailoverSlotsIT(int major) {
    super(major);
  }

  @Test
  @Catalogue(
      verdict = Verdict.UNKNOWN,
      severity = Severity.WARNING,
      cause = "not synced from the primary",
      held = "PT5M")
  void should_warn_of_a_slot_that_was_left_on_a_standby() throws Exception {
    Course course = course(standby, StagePlan.USUAL, SLOT);
    makeOnStandby();
    SlotAssessment said = course.until();
    assertThat(said.sample().isSyncedCopy()).isFalse();
  }

  /** Making a slot on a standby waits for word from the primary. */
  private void makeOnStandby() throws Exception {
    CompletableFuture<Void> making =
        CompletableFuture.runAsync(() -> {
          try {
            Sql.run(standby, Sql.SLOT);
          } catch (SQLException failure) {
            throw new AssertionError(failure);
          }
        });
    require(standby, "SELECT EXISTS (SELECT FROM pg_replication_slots)");
    while (!making.isDone()) {
      Sql.run(primary, "SELECT pg_log_standby_snapshot()");
    }
    making.join();
  }

  @Test
  @Catalogue(
      verdict = Verdict.LAGGING,
      severity = Severity.WARNING,
      cause = "waits for a standby",
      held = "PT3M")
  void should_name_the_standby_that_a_failover_slot_waits_for() throws Exception {
    String physical = listStandby();
    try (Consumer consumer = Consumer.of(primary, Manner.CONFIRMS)) {
      Course course = course(primary, StagePlan.USUAL.expecting(physical), SLOT);
      stage.follow(consumer);
      standby.kill();
      Sql.fill(primary, 2);
      require(
          primary,
          "SELECT bool_or(wait_event ILIKE 'WaitForStandbyConfirmation') FROM pg_stat_activity");
      assertThatThrownBy(() -> Consumer.of(primary, Manner.CONFIRMS))
          .isInstanceOfSatisfying(
              SQLException.class, refused -> assertThat(refused.getSQLState()).isEqualTo("55006"));
      SlotAssessment said = course.until();
      assertThat(said.sample().use().active()).isTrue();
      assertThat(consumer.failure()).isNull();
    }
  }

  @Test
  @Catalogue(
      verdict = Verdict.UNKNOWN,
      severity = Severity.WARNING,
      cause = "keeps a slot of its own that does not advance",
      held = "PT5M")
  void should_warn_on_the_primary_when_a_listed_standby_has_its_own_slot() throws Exception {
    makeOnStandby();
    String physical = listStandby();
    Course course = course(primary, StagePlan.USUAL.expecting(physical), physical);
    advanceUntil(
        primary,
        "SELECT age(copy.catalog_xmin) > age(own.catalog_xmin) AND age(copy.xmin) <= age(own.catalog_xmin) FROM pg_replication_slots AS copy, pg_replication_slots AS own WHERE copy.slot_type = 'physical' AND own.failover");
    assertThat(Sql.ask(standby, "SELECT synced FROM pg_replication_slots")).isEqualTo("f");
    assertThat(course.until().sample().holds().failoverReplayed()).isTrue();
  }

  @Test
  @Catalogue(
      verdict = Verdict.UNKNOWN,
      severity = Severity.WARNING,
      cause = "reports no logical slot",
      held = "PT5M")
  void should_warn_of_a_listed_standby_only_when_it_stops_its_feedback() throws Exception {
    String physical = listStandby();
    Course course = course(primary, StagePlan.USUAL.expecting(physical), physical);
    advanceUntil(
        standby, "SELECT count(*) = 1 FROM pg_replication_slots WHERE synced AND NOT temporary");
    require(
        primary,
        "SELECT count(catalog_xmin) = 2 AND count(DISTINCT catalog_xmin::text) = 1 FROM pg_replication_slots");
    stage.look(physical);
    assertThat(stage.lookAfter(Duration.ofMinutes(6), physical).judgement().severity())
        .isEqualTo(Severity.OK);

    standby.set("hot_standby_feedback", "off");
    require(primary, "SELECT count(catalog_xmin) = 1 FROM pg_replication_slots");
    course.until();
  }

  /** Creates the failover slot, and returns the name of the physical slot that it waits for. */
  private String listStandby() throws SQLException {
    Sql.run(
        primary,
        "SELECT pg_create_logical_replication_slot('outbox', 'pgoutput', false, false, true)");
    primary.holdFailoverSlotsFor(standby);
    return Sql.ask(primary, "SHOW synchronized_standby_slots");
  }

  private void advanceUntil(PostgresServer asked, String query) {
    Wait.require(
        query,
        GENEROUS,
        () -> {
          if ("t".equals(Sql.ask(asked, query))) {
            return true;
          }
          Sql.run(
              primary,
              "SELECT pg_log_standby_snapshot()",
              "SELECT pg_logical_emit_message(true, 'other', '')",
              "SELECT pg_replication_slot_advance('outbox', pg_current_wal_flush_lsn())");
          return false;
        });
  }

  @Test
  @Catalogue(verdict = Verdict.HORIZON, severity = Severity.WARNING, cause = "prevents vacuum")
  void should_warn_of_the_horizon_that_a_standby_holds() throws Exception {
    String physical =
        Sql.ask(primary, "SELECT slot_name FROM pg_replication_slots WHERE slot_type = 'physical'");
    StagePlan plan =
        StagePlan.USUAL.expecting(physical).with(with("horizonWarning", SCALED_HORIZON));
    makeOnStandby();
    require(primary, "SELECT bool_or(catalog_xmin IS NOT NULL) FROM pg_replication_slots");
    Course course = course(primary, plan, physical);
    Sql.useTransactionIds(primary, SCALED_HORIZON);
    SlotAssessment said = course.until();
    assertThat(said.sample().identity().logical()).isFalse();
    assertThat(said.sample().holds().catalogXminAge()).isGreaterThanOrEqualTo(SCALED_HORIZON);
  }
}
