package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.apache.kafka.connect.source.SourceRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What the task tells outbox_status. */
@Tag("extended")
class StatusReportsIT {

  private static final String CONFIRMED = "SELECT confirmed_flush_lsn FROM pg_replication_slots";

  @Test
  void should_advance_without_an_offset_flush_but_never_past_an_unacknowledged_event()
      throws Exception {
    try (CdcDatabase database = new CdcDatabase();
        DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      task.confirms = false;
      String start = now(database);
      task.pollUntil(() -> isDeliveredUntil(database, start));

      task.topics = record -> isHeartbeat(record) ? record.topic() : null;
      database.write("outbox_write", 1, 1);
      String written = now(database);
      String isConfirmed =
          CONFIRMED
              + " WHERE confirmed_flush_lsn >= '%s'"
                  .formatted(database.texts("SELECT pg_current_wal_insert_lsn()").get(0));
      task.await(1);
      int heartbeats = task.heartbeats;
      task.pollUntil(() -> task.heartbeats > heartbeats + 3);
      assertThat(task.held).hasSize(1);
      assertThat(isDeliveredUntil(database, written)).isFalse();
      assertThat(database.has(isConfirmed)).isFalse();

      task.topics = SourceRecord::topic;
      task.acknowledge(task.held.get(0));
      task.pollUntil(() -> isDeliveredUntil(database, written));
      task.pollUntil(() -> database.has(isConfirmed));
      assertThat(database.status("publish_errors")).isEqualTo("0");
    }
  }

  @Test
  void should_report_progress_despite_a_heartbeat_interval_of_five_minutes() throws Exception {
    try (CdcDatabase database = new CdcDatabase();
        DrivenCdcTask task =
            new DrivenCdcTask(database.settings("heartbeat.interval.ms", "300000"))) {
      task.confirms = false;
      task.await(0);
      String start = now(database);

      task.pollUntil(() -> isDeliveredUntil(database, start));

      assertThat(database.status("relay_delay < '30 s'")).isEqualTo("t");
    }
  }

  @Test
  void should_count_quarantined_events_by_outbox_and_deliver_while_the_report_fails()
      throws Exception {
    String counts = "SELECT quarantined_events FROM outbox_status ORDER BY outbox_table";
    try (CdcDatabase database = new CdcDatabase();
        Connection blocker = database.connect()) {
      database.run("SELECT outbox_create('public', 'second')");
      database.install("SET outbox.table_name = second");
      try (DrivenCdcTask task =
          new DrivenCdcTask(database.settings("transforms.guard.quarantine.topic", "bad"))) {
        task.await(0);
        CdcDatabase.run(blocker, "BEGIN", "SELECT FROM outbox_registry FOR SHARE");
        task.topics = record -> isHeartbeat(record) ? record.topic() : "bad";
        database.write("outbox_write", 1, 2);
        database.write("second_write", 3, 5);
        String report = "SELECT 1 FROM pg_stat_activity WHERE application_name = 'outbox-reports'";
        task.pollUntil(() -> database.has(report + " AND wait_event_type = 'Lock'"));
        task.pollUntil(() -> !database.has(report));

        database.write("outbox_write", 6, 6);
        task.await(6);
        CdcDatabase.run(blocker, "COMMIT");
        task.pollUntil(() -> database.texts(counts).equals(List.of("3", "3")));
      }
      assertThat(database.texts(counts)).containsExactly("3", "3");
    }
  }

  private static boolean isHeartbeat(SourceRecord record) {
    return record.topic().startsWith("__debezium-heartbeat.");
  }

  private static String now(CdcDatabase database) throws SQLException {
    return database.texts("SELECT clock_timestamp()").get(0);
  }

  private static boolean isDeliveredUntil(CdcDatabase database, String time) throws SQLException {
    return "t".equals(database.status("now() - relay_delay > '%s'".formatted(time)));
  }
}
