package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.connect.internal.cdc.CdcValidationIT.errors;

import java.sql.SQLException;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.errors.ConnectException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.postgres.QuarantinedEvents;
import org.outboxconnect.smt.internal.row.CapturedRow;
import org.outboxconnect.smt.internal.row.OutboxTables;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;

/** The refusals and error paths that keep an event from being lost in rare situations. */
@Tag("extended")
class LossGuardsIT {

  @AutoClose private final CdcDatabase database;

  LossGuardsIT() throws SQLException {
    database = new CdcDatabase();
  }

  @Test
  void should_forget_a_held_event_whose_row_is_no_longer_pending() throws Exception {
    parkTwoEvents();
    database.run(
        "UPDATE outbox SET published_at = now() WHERE aggregate_id = 'first'",
        "SELECT outbox_release(array_agg(event_id)) FROM outbox_held");

    try (DrivenCdcTask task = new DrivenCdcTask(database.parking())) {
      task.pollUntil(() -> !database.has("SELECT 1 FROM outbox_held"));

      assertThat(aggregatesSentBy(task)).containsExactly("second");
    }
  }

  private static Stream<String> aggregatesSentBy(DrivenCdcTask task) {
    return task.events.stream()
        .map(event -> ((Struct) event.value()).getStruct("after").getString("aggregate_id"));
  }

  private void parkTwoEvents() throws Exception {
    String write = "SELECT outbox_write('order', '%s', 'Placed', to_jsonb(repeat('x', 5000)))";
    database.run(write.formatted("first"), write.formatted("second"));
    Map<String, String> strict = database.parking();
    strict.put("transforms.guard.payload.max.bytes", "4096");
    String end = database.texts("SELECT pg_current_wal_lsn()").get(0);
    String passed = "SELECT 1 FROM pg_replication_slots WHERE confirmed_flush_lsn > '%s'";
    try (DrivenCdcTask task = new DrivenCdcTask(strict)) {
      task.pollUntil(() -> database.has(passed.formatted(end)));
    }
    assertThat(database.texts("SELECT state FROM outbox_held")).containsExactly("parked", "parked");
  }

  @Test
  void should_reject_another_policy_while_events_are_held() throws Exception {
    Map<String, String> failing = database.parking();
    failing.put("transforms.guard.on.violation", "fail");
    assertThat(errors(failing)).isEmpty();

    parkTwoEvents();

    assertThat(errors(failing).get("transforms.guard.on.violation")).contains("keep park");
  }

  @Test
  void should_reject_a_role_that_may_not_call_the_relay_s_functions() throws Exception {
    database.run("REVOKE ALL ON FUNCTION outbox_cdc_outboxes FROM outbox_relay");

    assertThat(errors(database.parking()).get("database.user")).contains("1_roles.sql");
  }

  @Test
  void should_reject_the_time_header_until_the_publication_has_its_column() throws Exception {
    String key = "transforms.guard.created.at.header";
    Map<String, String> settings = database.parking();
    settings.put(key, "true");
    database.run(
        "ALTER PUBLICATION outbox DROP TABLE outbox",
        "ALTER PUBLICATION outbox ADD TABLE outbox (id, aggregate_type, aggregate_id, event_type, payload, headers, position, transient)");

    String error = errors(settings).get(key);
    database.run(error.substring(error.indexOf("BEGIN"), error.indexOf("COMMIT")) + "COMMIT");

    assertThat(errors(settings)).isEmpty();
  }

  @Test
  void should_store_a_quarantined_event_while_the_slot_is_missing() throws Exception {
    database.dropSlots();

    new QuarantinedEvents(new CdcConfig(database.settings()))
        .keep(new OutboxTables().insertedBy(SampleOutbox.event()).orElseThrow());

    assertThat(database.texts("SELECT event_id FROM outbox_quarantined"))
        .containsExactly(SampleOutbox.EVENT_ID);
  }

  @Test
  void should_not_report_a_quarantined_event_as_stored_before_the_standbys_have_it()
      throws Exception {
    CapturedRow row = new OutboxTables().insertedBy(SampleOutbox.event()).orElseThrow();
    var events = new QuarantinedEvents(new CdcConfig(database.settings()));
    database.run("SELECT pg_create_physical_replication_slot('standby', true)");
    database.server().set("synchronized_standby_slots", "standby");
    try {
      FutureTask<Void> outcome = new FutureTask<>(() -> events.keep(row), null);
      Thread task = new Thread(outcome);
      task.start();
      Wait.require(
          "a check of the standbys",
          DrivenCdcTask.TIMEOUT,
          () ->
              database.has(
                  "SELECT 1 FROM pg_stat_activity WHERE usename = 'relay' AND query LIKE '%standby_behind%'"));
      task.interrupt();

      assertThatThrownBy(() -> outcome.get(1, TimeUnit.MINUTES))
          .cause()
          .isInstanceOf(ConnectException.class)
          .hasMessageContainingAll("Cannot store", "08006");
    } finally {
      database.server().set("synchronized_standby_slots", "");
    }

    events.keep(row);
    assertThat(database.texts("SELECT event_id FROM outbox_quarantined"))
        .containsExactly(SampleOutbox.EVENT_ID);
  }

  @Test
  void should_refuse_to_relay_from_a_standby() throws Exception {
    try (PostgresServer standby = database.server().startStandby()) {
      Map<String, String> settings = database.settings("database.port", "" + standby.port());

      assertThat(errors(settings).values()).anyMatch(error -> error.contains("is a standby"));
    }
  }
}
