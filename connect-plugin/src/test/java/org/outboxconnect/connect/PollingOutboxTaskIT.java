package org.outboxconnect.connect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.source.SourceRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.relay.internal.engine.HeldEvents;
import org.outboxconnect.stack.process.Wait;

/** What the task reads and marks, and when. */
@Tag("extended")
class PollingOutboxTaskIT {

  private static final int QUIET = 5;

  private PollingDatabase database;

  @BeforeEach
  void createDatabase() throws SQLException {
    database = new PollingDatabase();
  }

  @AfterEach
  void dropDatabase() throws SQLException {
    database.close();
  }

  @Test
  void should_read_a_late_commit_that_has_the_smaller_position() throws Exception {
    try (DrivenTask task = new DrivenTask(database.settings());
        Connection late = database.connect()) {
      late.setAutoCommit(false);
      PollingDatabase.write(late, "a", "1");
      database.write("b", "2");
      task.acknowledge(task.await(1));
      assertThat(task.rest(QUIET)).isEmpty();
      late.commit();

      assertThat(DrivenTask.payloads(task.await(1))).containsExactly("1");
    }
  }

  @Test
  void should_not_wait_for_transactions_that_stay_open() throws Exception {
    try (DrivenTask task = new DrivenTask(database.settings());
        Connection idle = database.connect();
        Connection prepared = database.connect()) {
      idle.setAutoCommit(false);
      PollingDatabase.write(idle, "a", "0");
      prepared.setAutoCommit(false);
      PollingDatabase.write(prepared, "a", "0");
      PollingDatabase.run(prepared, "PREPARE TRANSACTION 'forgotten'");
      for (int i = 1; i <= 20; i++) {
        database.write("a", Integer.toString(i));
        List<SourceRecord> records = task.await(1);
        assertThat(DrivenTask.payloads(records)).containsExactly(Integer.toString(i));
        task.acknowledge(records);
      }
      idle.rollback();
      database.run("ROLLBACK PREPARED 'forgotten'");
    }
  }

  @Test
  void should_mark_an_event_only_when_it_is_acknowledged() throws Exception {
    try (DrivenTask task = new DrivenTask(database.settings())) {
      database.write("a", "1");
      database.write("b", "2");
      List<SourceRecord> records = task.await(2);
      task.rest(QUIET);
      assertThat(database.unpublished()).containsExactly("1", "2");

      task.acknowledge(records.subList(1, 2));
      task.rest(QUIET);
      assertThat(database.unpublished()).containsExactly("1");
    }
  }

  @Test
  void should_mark_while_paused_and_leave_refusals_to_the_next_poll() throws Exception {
    try (DrivenTask task = new DrivenTask(database.settings())) {
      database.write("a", "1");
      database.write("b", "2");
      database.write("c", "3");
      List<SourceRecord> records = task.await(3);
      task.acknowledge(records.subList(0, 1));
      task.refuse(records.subList(1, 2));
      task.acknowledge(records.subList(2, 3));

      Wait.require("a mark", Duration.ofSeconds(30), () -> database.unpublished().size() < 3);

      assertThat(database.unpublished()).containsExactly("2", "3");
      assertThat(database.texts("SELECT state FROM outbox_parked")).isEmpty();
      assertThat(DrivenTask.payloads(task.await(1))).containsExactly("2");
    }
  }

  @Test
  void should_resend_what_it_failed_to_mark_while_paused() throws Exception {
    try (DrivenTask task = new DrivenTask(database.settings())) {
      database.write("a", "1");
      acknowledgeAndFailTheMark(task, task.await(1));

      assertThat(DrivenTask.payloads(task.await(1))).containsExactly("1");
    }
  }

  @Test
  void should_not_mark_later_events_when_it_stops_after_a_failed_mark() throws Exception {
    try (DrivenTask task = new DrivenTask(database.settings())) {
      database.write("a", "1");
      database.write("a", "2");
      List<SourceRecord> records = task.await(2);
      acknowledgeAndFailTheMark(task, records.subList(0, 1));
      task.acknowledge(records.subList(1, 2));
    }

    assertThat(database.unpublished()).containsExactly("1", "2");
  }

  private void acknowledgeAndFailTheMark(DrivenTask task, List<SourceRecord> records)
      throws Exception {
    try (Connection other = database.connect()) {
      other.setAutoCommit(false);
      PollingDatabase.run(other, "SELECT FROM outbox FOR UPDATE");
      task.acknowledge(records);
      String waiting =
          " FROM pg_stat_activity WHERE datname = current_database() AND wait_event = 'transactionid'";
      Duration limit = Duration.ofSeconds(30);
      Wait.require(
          "a mark",
          limit,
          () -> !database.texts("SELECT pg_cancel_backend(pid)" + waiting).isEmpty());
      Wait.require("its failure", limit, () -> database.texts("SELECT pid" + waiting).isEmpty());
    }
  }

  @Test
  void should_mark_nothing_once_the_session_is_lost() throws Exception {
    try (DrivenTask task = new DrivenTask(database.settings())) {
      database.write("a", "1");
      List<SourceRecord> old = task.await(1);
      assertThat(
              database.texts(
                  "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'outbox-polling'"))
          .containsExactly("t");

      assertThat(DrivenTask.payloads(task.await(1))).containsExactly("1");
      task.acknowledge(old);
      task.rest(QUIET);
      assertThat(database.unpublished()).containsExactly("1");
    }
  }

  @Test
  void should_keep_the_order_of_writing_inside_a_transaction() throws Exception {
    try (DrivenTask task = new DrivenTask(database.settings())) {
      for (int round = 0; round < 200; round++) {
        database.run(
            "SELECT outbox_append('{NULL,NULL,NULL}'::uuid[], '{Order,Order,Order}', '{a,a,a}', '{Made,Renamed,Deleted}', '{1,2,3}', '{NULL,NULL,NULL}')");
      }
      List<SourceRecord> records = task.await(600);
      for (int at = 0; at < 600; at += 3) {
        assertThat(DrivenTask.payloads(records.subList(at, at + 3))).containsExactly("1", "2", "3");
      }
    }
  }

  @Test
  void should_end_a_batch_where_payloads_get_too_large() throws Exception {
    database.run(
        "SELECT outbox_append(ARRAY[NULL::uuid], '{Order}', ARRAY['a' || n % 10], '{Made}', ARRAY[to_jsonb(repeat('x', 800000))::text], '{NULL}') FROM generate_series(1, 25) AS n");
    try (DrivenTask task = new DrivenTask(database.settings())) {
      task.acknowledge(task.await(1)); // the first one is sent alone
      assertThat(task.await(1)).hasSize(20); // the last one crosses 16 MiB
      assertThat(task.await(4)).hasSize(4);
    }
  }

  @Test
  void should_end_a_batch_where_headers_get_too_large() throws Exception {
    database.fill("outbox", 350);
    database.run("UPDATE outbox SET headers = jsonb_build_object('h', repeat('x', 60000))");
    try (DrivenTask task = new DrivenTask(database.settings())) {
      for (int read = 0; read < 350; ) {
        List<SourceRecord> records = task.await(1);
        task.acknowledge(records);
        int batch = records.size();
        assertThat((batch - 1) * 60_000L).isLessThan(PollingConfig.MAX_BATCH_BYTES);
        read += batch;
      }
    }
  }

  @Test
  void should_hold_what_breaks_a_rule_and_what_follows_it() throws Exception {
    Map<String, String> settings = database.settings();
    settings.put("payload.max.bytes", "4096");
    try (DrivenTask task = new DrivenTask(settings)) {
      database.write("a", "1");
      String large = database.write("a", "\"" + "x".repeat(5000) + "\"");
      database.write("a", "3");
      database.write("b", "4");
      List<SourceRecord> records = task.await(2);
      task.acknowledge(records);
      assertThat(DrivenTask.payloads(records)).containsExactly("1", "4");
      assertThat(task.rest(QUIET)).isEmpty();
      assertThat(
              database.texts(
                  "SELECT event_id || ' ' || state || ' ' || attempts FROM outbox_parked"))
          .containsExactly(large + " parked 0");

      database.run("SELECT outbox_discard(ARRAY['%s'::uuid])".formatted(large));

      assertThat(DrivenTask.payloads(task.await(1))).containsExactly("3");
    }
  }

  @Test
  void should_park_what_kafka_refuses_and_send_it_when_released() throws Exception {
    Map<String, String> settings = database.settings();
    settings.put("park.attempts", "2");
    try (DrivenTask task = new DrivenTask(settings)) {
      String refused = database.write("a", "1");
      task.refuse(task.await(1));
      task.poll();
      database.write("a", "2");
      database.write("b", "3");
      List<SourceRecord> others = task.await(1);
      assertThat(DrivenTask.payloads(others)).containsExactly("3");
      task.acknowledge(others);
      task.refuse(task.await(1)); // the second attempt, alone
      assertThat(task.rest(QUIET)).isEmpty();
      assertThat(
              database.texts(
                  "SELECT event_id || ' ' || state || ' ' || attempts FROM outbox_parked"))
          .containsExactly(refused + " parked 2");

      database.run("SELECT outbox_release()");
      List<SourceRecord> again = task.await(1);
      assertThat(DrivenTask.payloads(again)).containsExactly("1");
      task.acknowledge(again);
      List<SourceRecord> later = task.await(1);
      assertThat(DrivenTask.payloads(later)).containsExactly("2");
      task.acknowledge(later);
      task.rest(QUIET);
      assertThat(database.unpublished()).isEmpty();
      assertThat(database.texts("SELECT event_id FROM outbox_parked")).isEmpty();
      assertThat(task.count("events-refused-total")).isEqualTo(2);
      assertThat(task.count("events-parked-total")).isEqualTo(1);
      assertThat(task.count("events-published-total")).isEqualTo(3);
    }
    Wait.require(
        "both attempts to be reported",
        Duration.ofSeconds(30),
        () -> database.texts("SELECT publish_errors FROM outbox_status").contains("2"));
  }

  @Test
  void should_send_what_comes_before_a_parked_event_after_a_restart() throws Exception {
    Map<String, String> settings = database.settings();
    settings.put("payload.max.bytes", "4096");
    database.write("a", "1");
    database.write("a", "\"" + "x".repeat(5000) + "\"");
    try (DrivenTask task = new DrivenTask(settings)) {
      assertThat(DrivenTask.payloads(task.await(1))).containsExactly("1");
    }
    assertThat(database.texts("SELECT state FROM outbox_parked")).containsExactly("parked");

    try (DrivenTask task = new DrivenTask(settings)) {
      assertThat(DrivenTask.payloads(task.await(1))).containsExactly("1");
    }
  }

  /** What Connect calls refused is what it has not sent when it closes the producer. */
  @Test
  void should_hold_nothing_against_an_event_that_is_refused_at_the_end() throws Exception {
    try (DrivenTask task = new DrivenTask(database.settings())) {
      database.write("a", "1");
      task.refuse(task.await(1));
    }

    assertThat(database.texts("SELECT reason FROM outbox_parked")).isEmpty();
    assertThat(database.texts("SELECT publish_errors FROM outbox_status")).containsExactly("0");
  }

  @Test
  void should_park_an_event_in_whose_attempts_the_relay_has_ended() throws Exception {
    String id = database.write("a", "1");
    database.write("b", "2");
    database.run(
        "INSERT INTO outbox_parked (event_id, aggregate_type, aggregate_id, reason, attempts, state) VALUES ('%s', 'Order', 'a', 'refused', 5, 'retrying')"
            .formatted(id));
    try (DrivenTask task = new DrivenTask(database.settings())) {
      assertThat(DrivenTask.payloads(task.await(1))).containsExactly("2");
      assertThat(task.rest(QUIET)).isEmpty();
    }

    assertThat(database.texts("SELECT state || ' ' || attempts FROM outbox_parked"))
        .containsExactly("parked 5");
  }

  @Test
  void should_read_on_when_room_is_made_among_too_many_parked_events() throws Exception {
    Map<String, String> settings = database.settings();
    settings.put("aggregate.types", "Good");
    database.run(
        "SELECT outbox_append(ARRAY[NULL::uuid], '{Order}', ARRAY['a' || n], '{Made}', ARRAY[n::text], '{NULL}') FROM generate_series(1, %d) AS n"
            .formatted(HeldEvents.MAX_EVENTS + 3_000),
        "SELECT outbox_append(ARRAY[NULL::uuid], '{Good}', '{a}', '{Made}', '{0}', '{NULL}')");
    for (int restarts = 0; restarts < 2; restarts++) {
      try (DrivenTask task = new DrivenTask(settings)) {
        assertThat(task.rest(100)).isEmpty();
        assertThat(database.texts("SELECT count(*) >= 10000 FROM outbox_parked"))
            .containsExactly("t");
      }
    }
    try (DrivenTask task = new DrivenTask(settings)) {
      database.run(
          "SELECT outbox_discard(ARRAY(SELECT event_id FROM outbox_parked WHERE state = 'parked'))");
      assertThat(DrivenTask.payloads(task.await(1))).containsExactly("0");
    }
  }

  @Test
  void should_republish_events_with_the_statement_that_the_offset_error_recommends()
      throws Exception {
    try (DrivenTask task = new DrivenTask(database.settings())) {
      database.run("SELECT outbox_append('order', '42', 'OrderPlaced', '1')");
      database.write("a", "2");
      task.acknowledge(task.await(2));
      task.rest(QUIET);
      assertThat(database.unpublished()).isEmpty();

      Throwable refusal =
          catchThrowable(() ->
              new PollingOutboxSource()
                  .alterOffsets(
                      database.settings(),
                      Map.of(Map.of("table", "outbox"), Map.of("position", 0))));
      database.run(String.valueOf(refusal.getMessage()).replaceFirst(".*(UPDATE .*)]", "$1"));

      assertThat(DrivenTask.payloads(task.await(1))).containsExactly("1");
    }
  }
}
