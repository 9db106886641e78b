package org.outboxconnect.monitor.staged;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.diagnosis.Sql;
import org.outboxconnect.diagnosis.internal.history.ServerHistory;
import org.outboxconnect.diagnosis.internal.rules.Severity;
import org.outboxconnect.diagnosis.internal.rules.SlotAssessment;
import org.outboxconnect.diagnosis.internal.rules.Verdict;
import org.outboxconnect.diagnosis.internal.sample.Lsn;
import org.outboxconnect.monitor.StagePlan;

/** A failover to a standby that has no copy of the slot. */
@OnServers
@Tag("ci")
class CatalogueFailoverIT extends StandbyServers {

  CatalogueFailoverIT(int major) {
    super(major);
  }

  @Test
  @Catalogue(
      verdict = Verdict.GAP,
      severity = Severity.CRITICAL,
      cause = "recreated",
      held = "PT1M")
  void should_find_the_gap_when_a_failover_has_made_the_slot_anew() throws Exception {
    Sql.run(primary, Sql.SLOT);
    Course course = course(primary, StagePlan.USUAL, SLOT);
    Lsn confirmed = stage.look(SLOT).sample().holds().confirmed();
    stage.connect(SLOT, CatalogueServer.connector("RUNNING", confirmed));
    assertThat(stage.look(SLOT).judgement(Verdict.GAP)).isEmpty();
    primary.kill();
    standby.promote();
    Sql.run(standby, "CHECKPOINT"); // until then the timeline is told as the old one
    require(standby, "SELECT timeline_id = 2 FROM pg_control_checkpoint()");
    Sql.run(standby, Sql.SLOT);
    stage.moveTo(standby);
    course.until();
    assertThat(stage.events()).contains(ServerHistory.Event.HISTORY_DROPPED);
  }

  @Test
  @Catalogue(
      verdict = Verdict.UNKNOWN,
      severity = Severity.WARNING,
      cause = "not synced from the primary",
      held = "PT5M")
  void should_warn_of_the_slot_that_a_demoted_primary_has_kept() throws Exception {
    Sql.run(primary, "SELECT pg_create_logical_replication_slot('outbox', 'pgoutput')");
    Course course = course(primary, StagePlan.USUAL, SLOT);
    demote();
    SlotAssessment said = course.until();
    assertThat(said.sample().isSyncedCopy()).isFalse();
    assertThat(stage.events()).contains(ServerHistory.Event.ROLE_CHANGED);
    assertThat(said.absence().inactive()).isGreaterThanOrEqualTo(Duration.ofMinutes(5));
  }

  private void demote() throws Exception {
    primary.set(
        "primary_conninfo",
        "host=%s port=%d user=%s password=%s"
            .formatted(standby.host(), standby.port(), standby.user(), standby.password()));
    Sql.run(
        primary,
        "COPY (SELECT WHERE false) TO '%s/standby.signal'"
            .formatted(Sql.ask(primary, "SHOW data_directory")));
    primary.stop();
    standby.promote();
    primary.start();
    require(primary, "SELECT pg_is_in_recovery()");
    require(standby, "SELECT EXISTS (SELECT FROM pg_stat_replication)");
  }
}
