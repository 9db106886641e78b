package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;

/** Retained rows are sent again, by an UPDATE or by the replay functions. */
@Tag("extended")
class ReplayIT {

  private static final String ROWS = "SELECT event::text FROM outbox AS event ORDER BY position";
  private static final String UNPUBLISHED =
      "SELECT payload FROM outbox WHERE published_at IS NULL ORDER BY position";
  private static final String STEP = "SELECT outbox_replay_step(2)";

  private TestDatabase database;

  @AfterEach
  void drop() throws SQLException {
    database.close();
  }

  @ParameterizedTest
  @PostgresVersions
  void should_send_transient_copies_in_order_when_rows_are_unmarked(int major) throws SQLException {
    database = TestDatabase.withOutboxAndSlot(major);
    appendPublished("outbox", 3);
    database.run("UPDATE outbox SET published_at = now() WHERE payload = '1'"); // now stored last
    List<String> ids = delivered("id");

    try (Connection housekeeper = database.connectAs("outbox_housekeeper")) {
      Sql.run(housekeeper, "UPDATE outbox SET published_at = NULL");
    }

    assertThat(
            database.texts(
                "SELECT headers ->> '__outbox.eventId' FROM outbox WHERE published_at IS NULL ORDER BY position"))
        .hasSize(3)
        .isEqualTo(ids);
    assertThat(CdcRelay.deliver(database.admin())).containsExactly("1", "2", "3");
    assertThat(database.texts("SELECT DISTINCT headers FROM outbox")).containsExactly("{}");
  }

  @Test
  void should_not_mark_a_pending_row_with_the_id_of_an_unmarked_one() throws SQLException {
    database = TestDatabase.withOutbox(19);
    DailyOutbox.create(database);
    database.run("SELECT outbox_set_relay('cdc', 'daily')");
    appendPublished("daily", 1);
    database.run("SELECT daily_append('order', '1', 'Paid', '2', id => id) FROM daily");

    database.run("UPDATE daily SET published_at = NULL WHERE payload = '1'");

    assertThat(
            database.texts(
                "SELECT payload FROM daily WHERE published_at IS NULL ORDER BY position"))
        .containsExactly("2", "1");
  }

  @Test
  void should_replay_without_a_slot() throws SQLException {
    database = TestDatabase.withOutboxAndSlot(19);
    CdcRelay.register(database.admin());
    appendPublished("outbox", 2);
    database.dropSlot();

    database.run("UPDATE outbox SET published_at = NULL", "SELECT outbox_replay_start()", STEP);

    assertThat(CdcRelay.deliverFromTable(database.admin())).containsExactly("1", "2", "1", "2");
    assertThat(database.texts(UNPUBLISHED)).isEmpty();
  }

  @ParameterizedTest
  @PostgresVersions
  void should_leave_rows_unchanged_and_keep_those_that_wait(int major) throws SQLException {
    database = TestDatabase.withOutboxAndSlot(major);
    database.run("ALTER TABLE outbox ADD \"it's\" int DEFAULT pg_backend_pid() * random()");
    appendPublished("outbox", 5);
    delivered("id");
    List<String> before = database.texts(ROWS);
    String replay =
        database
            .texts("SELECT outbox_replay_start(for_consumer => 'a''b', follow_ups => 'drop')")
            .get(0);

    assertThat(database.texts(STEP)).containsExactly("2");

    assertThat(
            database.texts(
                "SELECT headers ->> 'outboxReplayId', headers ->> 'outboxReplayFor', headers ->> 'outboxReplayFollowUps' FROM outbox WHERE transient"))
        .hasSize(2)
        .containsOnly(replay + "|a'b|drop");
    assertThat(CdcRelay.deliver(database.admin())).containsExactly("1", "2");
    assertThat(database.texts(ROWS)).isEqualTo(before);
    assertThatThrownBy(() -> database.run("SELECT outbox_replay_start()"))
        .hasMessageContaining("has not finished");
    try (Connection housekeeper = database.connectAs("outbox_housekeeper")) {
      assertThat(Sql.texts(housekeeper, "SELECT outbox_cleanup('0')")).containsExactly("2");
    }
    database.run(STEP, STEP, STEP);
    assertThat(delivered("payload")).containsExactly("3", "4", "5");
    assertThat(database.texts("SELECT state, sent FROM outbox_replays"))
        .containsExactly("completed|5");
  }

  @Test
  void should_label_only_delivered_events_and_inherit_no_label() throws SQLException {
    database = TestDatabase.withOutboxAndSlot(19);
    appendPublished("outbox", 2);
    database.run(
        "UPDATE outbox SET headers = jsonb_build_object('outboxReplayFor', 'a', 'outboxReplayFollowUps', 'drop')",
        "INSERT INTO outbox_discarded SELECT 'outbox', id FROM outbox WHERE payload = '2'");
    String start = "SELECT outbox_replay_start(ARRAY(SELECT id FROM outbox)%s)";

    assertThatThrownBy(() -> database.run(start.formatted(", for_consumer => 'a'")))
        .hasMessageContaining("together with follow_ups");
    assertThatThrownBy(
            () -> database.run(start.formatted(", for_consumer => 'a', follow_ups => 'drop'")))
        .hasMessageContaining("discarded event");
    database.run(start.formatted(""), STEP);

    assertThat(database.texts("SELECT headers FROM outbox WHERE transient"))
        .hasSize(2)
        .noneMatch(headers -> headers.contains("outboxReplayFo"));
  }

  @Test
  void should_replay_a_later_partitioned_outbox_through_its_shards() throws SQLException {
    database = TestDatabase.withOutboxAndSlot(19);
    database.run(
        "SELECT outbox_create_partitioned('public', 'daily', 1, 'daily', 'daily', 2)",
        "SELECT outbox_create_partitions('daily', 0, '2025-01-01')",
        "SET outbox.table_name = 'daily'");
    Shards.make(database, 2);
    appendPublished("daily", 2);
    database.run(DailyOutbox.insertAt("2025-01-01 12:00Z", true));
    List<String> original = ofBothShards();
    String kept = "SELECT kept_because FROM outbox_expired_partitions('daily', '1 day', '{}')";

    database.run("SELECT outbox_replay_start(outbox => 'daily')");
    assertThat(database.texts(kept).get(0)).contains("wait for a replay");
    database.run("SELECT outbox_replay_step(outbox => 'daily')");

    assertThat(ofBothShards()).hasSize(3).isEqualTo(original);
    assertThat(database.texts(kept).get(0)).doesNotContain("replay");

    database.run("UPDATE daily SET published_at = NULL WHERE published_at IS NOT NULL");

    assertThat(ofBothShards()).isEqualTo(original);
  }

  @Test
  void should_change_nothing_when_a_replay_would_lose_rows_or_headers() throws SQLException {
    database = TestDatabase.withOutboxAndSlot(19);
    appendPublished("outbox", 1);
    database.run(
        "SELECT outbox_append('order', '1', 'Large', '2', jsonb_build_object('a', repeat('x', 65500)))",
        "UPDATE outbox SET published_at = now()");
    String unmark = "UPDATE outbox SET published_at = NULL";

    assertThatThrownBy(() -> database.run("SELECT outbox_replay_start()"))
        .hasMessageContaining("too large for the replay headers");
    assertThatThrownBy(() -> database.run(unmark))
        .hasMessageContaining("outbox_key_and_headers_size");
    database.run(
        "UPDATE outbox SET headers = '{}'",
        "CREATE FUNCTION skip() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END'",
        "CREATE TRIGGER skip BEFORE INSERT ON outbox FOR EACH ROW EXECUTE FUNCTION skip()");
    assertThatThrownBy(() -> database.run(unmark)).hasMessageContaining("Look for a trigger");
    assertThat(delivered("payload")).containsExactly("1", "2");

    database.run("DROP TRIGGER skip ON outbox", unmark);

    assertThat(delivered("payload")).containsExactly("1", "2");
  }

  @Test
  void should_let_writers_pass_while_the_migration_waits_for_an_open_transaction()
      throws Exception {
    database = TestDatabase.empty(19);
    List<SchemaScripts.Script> scripts = SchemaScripts.OUTBOX.scripts();
    for (SchemaScripts.Script script : scripts.subList(0, 9)) {
      database.run(script.text());
    }
    try (Connection writer = database.connect();
        Connection migrator = database.connect()) {
      writer.setAutoCommit(false);
      Event.numbered(writer, "outbox_append", 1);
      CompletableFuture<Boolean> migration =
          Background.run(() -> {
            Sql.run(migrator, scripts.get(9).text());
            return true;
          });
      Background.await(
          database,
          "SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep' AND datname = current_database()");

      appendPublished("outbox", 1);
      assertThat(migration).isNotDone();
      writer.commit();

      assertThat(migration.get()).isTrue();
    }
    assertThat(database.texts("SELECT tgname FROM pg_trigger WHERE tgrelid = 'outbox'::regclass"))
        .containsExactly("outbox_replay");
  }

  private void appendPublished(String outbox, int events) throws SQLException {
    database.run(
        "SELECT %s_append('order', '1', 'OrderPlaced', to_jsonb(n)) FROM generate_series(1, %d) AS n"
            .formatted(outbox, events),
        "UPDATE %s SET published_at = now()".formatted(outbox));
  }

  private List<String> delivered(String column) throws SQLException {
    return DecodedInserts.next(database.admin()).stream().map(row -> row.get(column)).toList();
  }

  private List<String> ofBothShards() throws SQLException {
    List<Map<String, String>> rows =
        DecodedInserts.next(database.admin(), "daily_2_0", "daily_2_0");
    rows.addAll(DecodedInserts.next(database.admin(), "daily_2_1", "daily_2_1"));
    return rows.stream().map(row -> row.get("aggregate_id") + "|" + row.get("payload")).toList();
  }
}
