package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.connect.internal.cdc.DrivenCdcTask.range;

import java.sql.SQLException;
import java.util.List;
import org.apache.kafka.connect.source.SourceRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The connector settles a row when Kafka has acknowledged its event, and never otherwise. */
@Tag("ci")
class SettledRowsIT {

  private static final String ID = "00000000-0000-0000-0000-000000000001";

  private CdcDatabase database;

  @BeforeEach
  void create() throws SQLException {
    database = new CdcDatabase();
  }

  @AfterEach
  void drop() throws SQLException {
    database.close();
  }

  @Test
  void should_not_mark_a_later_row_that_has_the_id_of_an_acknowledged_event() throws Exception {
    String append = "SELECT outbox_append('order', 'a', 'Placed', '%d', id => '" + ID + "')";
    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {

      task.topics = record -> record.topic().contains("heartbeat") ? record.topic() : null;
      database.run(append.formatted(1));
      task.pollUntil(() -> task.held.size() == 1);
      database.run(
          "BEGIN; SET LOCAL outbox.marking = on; DELETE FROM outbox; COMMIT", append.formatted(2));
      database.write("outbox_append", 3, 3);
      task.pollUntil(() -> task.held.size() == 3);
      assertThat(database.pending()).containsExactly(2, 3);

      task.topics = SourceRecord::topic;
      task.acknowledge(task.held.get(0));
      task.acknowledge(task.held.get(2));
      task.pollUntil(() -> !database.pending().contains(3));
      assertThat(database.pending()).containsExactly(2);

      task.acknowledge(task.held.get(1));
      task.pollUntil(() -> database.pending().isEmpty());
    }
  }

  @Test
  void should_delete_a_transient_row_only_when_kafka_has_its_event() throws Exception {
    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {

      task.topics = record -> record.topic().contains("heartbeat") ? record.topic() : null;
      database.write("outbox_write", 1, 1);
      database.write("outbox_append", 2, 2);
      task.await(2);
      assertThat(database.pending()).containsExactly(1, 2);

      task.topics = SourceRecord::topic;
      task.held.forEach(task::acknowledge);
      task.pollUntil(() -> database.pending().isEmpty());
      assertThat(database.texts("SELECT payload FROM outbox")).containsExactly("2");
    }
  }

  @Test
  void should_mark_nothing_for_a_second_slot_on_the_table() throws Exception {
    database.run("SELECT pg_create_logical_replication_slot('second', 'pgoutput')");
    database.write("outbox_append", 1, 3);
    String end = database.texts("SELECT pg_current_wal_insert_lsn()").get(0);

    try (DrivenCdcTask task = new DrivenCdcTask(database.settings("slot.name", "second"))) {
      assertThat(task.await(3)).isEqualTo(range(1, 3));
      task.pollUntil(() -> isConfirmed("second", end));
    }

    assertThat(database.pending()).isEqualTo(range(1, 3));
  }

  @ParameterizedTest
  @ValueSource(strings = {"RETURN NULL", "RAISE 'No'"})
  void should_report_rows_that_a_trigger_keeps_and_send_them_once(String body) throws Exception {
    database.run(
        "CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN %s; END$$"
            .formatted(body),
        "CREATE TRIGGER keep BEFORE UPDATE ON outbox FOR EACH ROW EXECUTE FUNCTION keep()");
    database.write("outbox_append", 1, 3);
    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      task.pollUntil(() -> database.texts("SELECT id FROM outbox_unsettled").size() == 3);
      database.run("UPDATE outbox_unsettled SET acknowledged_at = now() - interval '2 minutes'");
      assertThat(database.status("problem_code")).isEqualTo("rows_unsettled");
    }
    database.dropSlots();
    database.write("outbox_append", 4, 4);

    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      assertThat(task.await(1)).containsExactly(4);

      database.run("DROP TRIGGER keep ON outbox");
      task.pollUntil(() -> !database.has("SELECT 1 FROM outbox_unsettled"));
      assertThat(database.pending()).isEmpty();
    }
  }

  @Test
  void should_mark_the_other_rows_of_a_batch_when_a_deferred_trigger_fails_for_one()
      throws Exception {
    database.run(
        "CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RAISE 'No'; END$$",
        "CREATE CONSTRAINT TRIGGER refuse AFTER UPDATE ON outbox INITIALLY DEFERRED FOR EACH ROW WHEN (NEW.payload = '2') EXECUTE FUNCTION refuse()");
    database.write("outbox_append", 1, 50);

    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      task.pollUntil(() -> database.pending().equals(List.of(2)));
      assertThat(task.await(50)).isEqualTo(range(1, 50));
    }
  }

  @Test
  void should_not_run_the_deferred_triggers_of_a_caller_as_the_owner() throws Exception {
    database.run("SELECT outbox_set_relay('cdc')");
    database.write("outbox_append", 1, 1);
    String id = database.texts("SELECT id FROM outbox").get(0);

    database.run(
        "SET ROLE relay",
        "CREATE TEMPORARY TABLE own (n integer)",
        "CREATE FUNCTION pg_temp.note() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN PERFORM set_config('test.ran', 'yes', false); RETURN NULL; END$$",
        "CREATE CONSTRAINT TRIGGER note AFTER INSERT ON own INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION pg_temp.note()",
        "BEGIN",
        "INSERT INTO own VALUES (1)",
        "SELECT outbox_cdc_settle_rows('outbox', 'public.outbox', '{1}', '{%s}')".formatted(id));
    List<String> ranInCall = database.texts("SELECT current_setting('test.ran', true)");
    database.run("COMMIT", "RESET ROLE");

    assertThat(ranInCall).containsOnlyNulls();
    assertThat(database.pending()).isEmpty();
  }

  @Test
  void should_fail_and_name_a_policy_that_would_hide_the_rows() throws Exception {
    database.run("ALTER TABLE outbox ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY");

    assertThatThrownBy(
            () -> {
              try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
                task.await(0);
              }
            })
        .hasMessageContaining("row-level security");
  }

  private boolean isConfirmed(String slot, String lsn) throws SQLException {
    return database.has(
        "SELECT 1 FROM pg_replication_slots WHERE slot_name = '%s' AND confirmed_flush_lsn >= '%s'"
            .formatted(slot, lsn));
  }
}
