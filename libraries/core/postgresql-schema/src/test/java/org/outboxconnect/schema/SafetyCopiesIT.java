package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** When writers store safety copies, and what becomes of them. The test makes the relay's calls. */
@Tag("ci")
class SafetyCopiesIT {

  private static final String COPIES = "SELECT event -> 'payload' FROM outbox_copies ORDER BY lsn";
  private static final String GAP = "SELECT possible_gap FROM outbox_status";
  private static final String ID = "00000000-0000-0000-0000-000000000001";

  private TestDatabase database;
  private List<String> otherLogins = List.of();

  @AfterEach
  void drop() throws SQLException {
    for (String role : otherLogins) {
      database.run("ALTER ROLE " + role + " LOGIN");
    }
    database.close();
  }

  @ParameterizedTest
  @ValueSource(ints = {14, 18})
  void should_copy_transient_events_only_while_a_connector_that_deletes_copies_is_behind(int major)
      throws Exception {
    start(major);
    write(1);
    beat("25 s", "20 s");
    write(2);
    age("11 s");
    write(3);
    inNewSession(
        "SELECT outbox_emit('o', 'a', 'E', '4')", "SELECT outbox_append('o', 'a', 'E', '5')");
    age("70 s");
    beat("125 s", "100 s"); // a long heartbeat interval
    write(6);
    database.run("SELECT outbox_set_copy_after('1 min')");
    write(7);
    database.run("SELECT outbox_set_copy_after('never')");
    write(8);
    database.run("SELECT outbox_set_copy_after('0s')", "SELECT outbox_beat('outbox', now())");
    write(9); // an earlier connector has written that heartbeat

    assertThat(database.texts(COPIES)).containsExactly("3", "4", "7");
    assertThat(
            database.texts(
                "SELECT outbox_copies_since('outbox') = min(written_at) FROM outbox_copies"))
        .containsExactly("t");
    assertThatThrownBy(() -> database.run("SELECT outbox_set_copy_after('-1s')"))
        .hasMessageContaining("expected never, default, or an interval");
  }

  @Test
  void should_accept_every_write_that_it_accepts_beside_a_healthy_relay() throws Exception {
    copyEverything(18);
    String repeated = "SELECT outbox_write('o', 'a', 'E', '1', id => '%s')".formatted(ID);

    try (Connection first = database.connectAs("outbox_writer");
        Connection second = database.connectAs("outbox_writer")) {
      for (Connection writer : List.of(first, second)) {
        Sql.run(
            writer,
            "BEGIN ISOLATION LEVEL SERIALIZABLE",
            "SELECT outbox_write('o', 'a', 'E', '2')");
      }
      beat("25 s", "0 s");
      Sql.run(first, repeated, repeated, "COMMIT");
      Sql.run(second, repeated.replace("_write", "_emit"), "COMMIT");
      assertThatThrownBy(() -> Sql.run(first, COPIES)).hasMessageContaining("permission denied");
    }

    database.dropSlot();
    SchemaScripts.ADMIN.apply(database.admin());
    assertThat(CdcRelay.publishFallbackRows(database.admin())).containsExactly("2", "2", "1");
    assertThat(database.texts(GAP)).containsExactly("null");
  }

  @Test
  void should_keep_the_copy_when_a_repair_names_an_event_that_is_not_held() throws Exception {
    copyEverything(18);
    write(1);

    database.run(
        "SELECT outbox_discard_pending('outbox', ARRAY(SELECT event_id FROM outbox_copies), '{0}', true)");

    assertThat(database.texts(COPIES)).containsExactly("1");
  }

  @Test
  void should_report_a_repeated_id_whose_other_event_it_cannot_restore() throws Exception {
    copyEverything(18);
    for (String aggregate : List.of("a", "b")) {
      inNewSession("SELECT outbox_write('o', '%s', 'E', '1', id => '%s')".formatted(aggregate, ID));
    }

    database.dropSlot();
    SchemaScripts.ADMIN.apply(database.admin());

    assertThat(CdcRelay.publishFallbackRows(database.admin())).containsExactly("1");
    assertThat(database.texts(GAP).get(0)).contains("repeat the ID");
  }

  @Test
  void should_restore_whole_rows_before_later_fallback_rows_and_before_the_new_slot()
      throws Exception {
    copyEverything(18);
    database.run(
        "CREATE EXTENSION hstore",
        "ALTER TABLE outbox ADD tags hstore DEFAULT 'a=>1', ADD tenant text, ALTER tenant SET DEFAULT current_setting('shop.tenant'), ADD raw json DEFAULT '{\"b\":  1, \"a\": 2}'");
    inNewSession("SET shop.tenant = blue", "SELECT outbox_write('o', 'a', 'E', 'null')");
    String createdAt =
        database.texts("SELECT (event ->> 'created_at')::timestamptz FROM outbox_copies").get(0);
    inNewSession("SET shop.tenant = red", "SELECT outbox_write('o', 'a', 'E', '1.50')");
    LostSlot.lose(database);
    inNewSession("SET shop.tenant = red", "SELECT outbox_write('o', 'a', 'E', '3')");

    database.run("SELECT pg_drop_replication_slot('outbox')");
    SchemaScripts.ADMIN.apply(database.admin());

    assertThat(
            database.texts(
                "SELECT created_at, tags, tenant, raw FROM outbox WHERE payload = 'null'"))
        .containsExactly(createdAt + "|\"a\"=>\"1\"|blue|{\"b\":  1, \"a\": 2}");
    assertThat(CdcRelay.publishFallbackRows(database.admin())).containsExactly("null", "1.50", "3");
    assertThat(database.texts(COPIES)).isEmpty();
    assertThat(database.texts(GAP)).containsExactly("null");
    // This comes last, because it advances the slot as a foreign reader would, which is a gap.
    assertThat(DecodedInserts.next(database.admin(), "outbox", "outbox")).isEmpty();
  }

  @Test
  void should_end_the_gap_where_the_copies_begin_and_widen_it_for_a_later_one() throws Exception {
    start(18);
    beat("25 s", "1 hour");
    database.run("UPDATE outbox_copying SET enabled_at = now() - interval '1 day'");
    String length = "SELECT round(extract(epoch FROM until - since)) FROM outbox_gap_starts";
    String end =
        "SELECT to_char((until + '1 s') AT TIME ZONE 'UTC', 'HH24:MI:SS\"Z)\"') FROM outbox_gap_starts";

    database.dropSlot();
    SchemaScripts.ADMIN.apply(database.admin());

    assertThat(database.texts(length)).containsExactly("30");
    assertThat(database.texts(GAP).get(0)).endsWith(database.texts(end).get(0));
    database.run("SELECT outbox_note_gap('outbox', 'another cause')");
    assertThat(Integer.parseInt(database.texts(length).get(0))).isGreaterThanOrEqualTo(3_600);
  }

  @Test
  void should_report_the_gap_when_a_restarted_task_has_reported_an_older_time() throws Exception {
    start(18);
    beat("25 s", "0 s");
    database.run("UPDATE outbox_copying SET enabled_at = now() - interval '1 day'");
    beat("25 s", "55 s");

    database.dropSlot();
    SchemaScripts.ADMIN.apply(database.admin());

    assertThat(database.texts(GAP).get(0)).contains("was dropped");
  }

  @Test
  void should_report_the_gap_of_an_invalidated_slot_that_another_reader_had_moved()
      throws Exception {
    copyEverything(18);
    database.run("SELECT pg_replication_slot_advance('outbox', pg_current_wal_flush_lsn())");
    LostSlot.lose(database);

    database.run(
        "SELECT outbox_begin_repair('outbox')",
        "SELECT pg_drop_replication_slot('outbox')",
        "SELECT outbox_end_repair('outbox', 'outbox')");

    assertThat(database.texts(GAP).get(0)).contains("invalidated");
  }

  @Test
  void should_name_a_constraint_that_rejects_the_copies_and_keep_them() throws Exception {
    copyEverything(18);
    database.run("ALTER TABLE outbox ADD CONSTRAINT once UNIQUE (aggregate_id)");
    write(1);
    write(2);
    database.dropSlot();

    assertThatThrownBy(() -> database.run("SELECT outbox_slot_gone()"))
        .hasMessageContainingAll("\"once\"", "Drop or relax")
        .hasMessageNotContaining("(a)");

    database.run("ALTER TABLE outbox DROP CONSTRAINT once");
    SchemaScripts.ADMIN.apply(database.admin());
    assertThat(CdcRelay.publishFallbackRows(database.admin())).containsExactly("1", "2");
  }

  @Test
  void should_report_the_whole_gap_if_a_role_can_write_transient_rows_itself() throws Exception {
    copyEverything(18);
    database.run("GRANT DELETE ON outbox TO outbox_inserter");

    database.dropSlot();
    SchemaScripts.ADMIN.apply(database.admin());

    assertThat(database.texts(GAP).get(0)).contains("was dropped");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"outbox_owner", "outbox_inserter, outbox_housekeeper", "pg_write_all_data"})
  void should_report_a_gap_and_name_a_login_that_can_write_directly(String roles) throws Exception {
    copyEverything(18);
    database.run("CREATE ROLE direct LOGIN IN ROLE " + roles);
    try (Connection direct = database.connectAs("direct")) {
      Sql.run(
          direct,
          "INSERT INTO outbox VALUES ('%s', 'o', 'a', 'E', '1'); DELETE FROM outbox".formatted(ID));
      database.dropSlot();
      SchemaScripts.ADMIN.apply(database.admin());
    } finally {
      database.run("DROP ROLE direct");
    }

    assertThat(CdcRelay.publishFallbackRows(database.admin())).isEmpty();
    assertThat(database.texts(GAP).get(0))
        .contains("INSERT and DELETE", "direct", "every transaction that was open in that period");
  }

  @ParameterizedTest(name = "the connector still runs: {0}")
  @ValueSource(booleans = {true, false})
  void should_keep_copying_when_the_clock_was_set_back(boolean isRunning) throws Exception {
    copyEverything(18);
    database.run(
        "UPDATE outbox_copying SET enabled_at = enabled_at + '1 h', acknowledged_at = acknowledged_at + '1 h'",
        "UPDATE outbox_heartbeat SET beat_at = beat_at + '1 h', acknowledged = acknowledged + '1 h'");
    write(1);
    if (isRunning) {
      beat("25 s", "-1 hour");
      CdcRelay.catchUp(database.admin());
      beat("25 s", "0 s");
    }
    write(2);
    assertThat(database.texts("SELECT relay_delay > '0 s' FROM outbox_status"))
        .containsExactly("t");

    database.dropSlot();
    SchemaScripts.ADMIN.apply(database.admin());

    assertThat(CdcRelay.publishFallbackRows(database.admin())).containsExactly("1", "2");
    assertThat(database.texts(GAP).get(0).contains("was dropped")).isEqualTo(!isRunning);
  }

  @Test
  void should_not_trust_a_time_of_the_former_clock_when_the_clock_reaches_it() throws Exception {
    start(18);
    beat("25 s", "0 s");
    write(1);
    database.run(
        "UPDATE outbox_copying SET acknowledged_at = acknowledged_at + '1 h'",
        "SELECT outbox_set_copy_after('0s')");
    beat("25 s", "0 s"); // although the slot has confirmed nothing

    database.dropSlot();
    SchemaScripts.ADMIN.apply(database.admin());

    assertThat(CdcRelay.publishFallbackRows(database.admin())).isEmpty();
    assertThat(database.texts(GAP).get(0)).contains("was dropped");
  }

  @Test
  void should_report_a_gap_for_a_transaction_that_was_open_when_copying_began() throws Exception {
    start(18);
    try (Connection job = database.connect()) {
      Sql.run(job, "BEGIN", "SELECT outbox_write('o', 'a', 'E', '1')");
      CdcRelay.copyEverything(database.admin());
      Sql.run(job, "COMMIT");
    }

    database.dropSlot();
    SchemaScripts.ADMIN.apply(database.admin());

    assertThat(CdcRelay.publishFallbackRows(database.admin())).isEmpty();
    assertThat(database.texts(GAP).get(0)).contains("was dropped");
  }

  @Test
  void should_delete_a_copy_only_when_the_slot_has_passed_its_commit() throws Exception {
    copyEverything(18);
    write(1);
    pass();
    try (Connection open = database.connect()) {
      Sql.run(open, "BEGIN", "SELECT outbox_write('o', 'a', 'E', '2')");
      write(3);
      pass();
      Sql.run(open, "COMMIT");
    }

    assertThat(settle("outbox")).isEqualTo("0|1");
    assertThat(database.texts(COPIES)).containsExactly("2", "3");
    pass();
    assertThat(settle("outbox")).isEqualTo("0|2");
  }

  @Test
  void should_restore_only_the_copies_of_the_shard_whose_slot_was_recreated() throws Exception {
    database = Shards.database(18, 2);
    for (String slot : List.of("outbox_2_0", "outbox_2_1")) {
      database.run(
          "SELECT outbox_cdc_register('%1$s', '%1$s', false)".formatted(slot),
          "SELECT outbox_beat('%s') FROM set_config('outbox.healthy_age', '25 s', true)"
              .formatted(slot));
    }
    database.run("SELECT outbox_set_copy_after('0s')");
    inNewSession(
        "SELECT outbox_write('o', n::text, 'E', to_jsonb(n)) FROM generate_series(1, 20) AS n");
    List<String> ofSecond =
        Shards.next(database, 2).get(1).stream()
            .map(row -> row.get("payload"))
            .filter(Objects::nonNull)
            .toList();
    database.run(
        "UPDATE outbox_slots SET relay_lsn = pg_current_wal_lsn()",
        "SELECT pg_drop_replication_slot('outbox_2_1')",
        "SELECT pg_create_logical_replication_slot('outbox_2_1', 'pgoutput')");

    assertThat(settle("outbox_2_0")).startsWith("0|");
    assertThat(settle("outbox_2_1")).isEqualTo(ofSecond.size() + "|0");
    assertThat(
            database.texts(
                "SELECT payload FROM outbox_cdc_fallback('outbox_2_1', 'outbox_2_1', 100) WITH ORDINALITY JOIN outbox ON id = row_id ORDER BY ordinality"))
        .isNotEmpty()
        .isEqualTo(ofSecond);
  }

  @Test
  void should_restore_the_copies_of_another_cluster_before_all_else() throws Exception {
    copyEverything(18);
    write(1);
    database.run(
        "UPDATE outbox_copying SET system_identifier = 1",
        "UPDATE outbox_copies SET lsn = 'FFFF/0'");
    write(2);

    assertThat(settle("outbox")).isEqualTo("1|0");
    assertThat(database.texts("SELECT lsn FROM outbox_fallback")).containsExactly("0/1");
    assertThat(database.texts(COPIES)).isEmpty();
  }

  @Test
  void should_delete_the_copy_of_a_discarded_event() throws Exception {
    copyEverything(18);
    inNewSession("SELECT outbox_write('o', 'a', 'E', '1', id => '%s')".formatted(ID));
    write(2);
    database.run(
        "SELECT outbox_cdc_held_begin('outbox', '%s')".formatted(ID),
        "SELECT outbox_cdc_hold('outbox', '%1$s', '[{\"id\": \"%1$s\", \"hash\": 1, \"topic\": \"t\", \"state\": \"parked\", \"names\": [], \"types\": [], \"texts\": []}]')"
            .formatted(ID));

    database.run("SELECT outbox_discard('{%s}')".formatted(ID));

    assertThat(database.texts(COPIES)).containsExactly("2");
  }

  @Test
  void should_leave_no_copy_when_the_connector_is_replaced() throws Exception {
    copyEverything(18);
    write(1);

    database.run("SELECT outbox_set_relay('unknown')");
    write(2);

    assertThat(database.texts(COPIES)).isEmpty();
    assertThat(database.texts("SELECT id FROM outbox_fallback")).isEmpty();
  }

  private void start(int major) throws SQLException {
    database = TestDatabase.withOutboxAndSlot(major);
    CdcRelay.register(database.admin());
    // Other tests leave logins in the shared roles, and those could write without copies.
    otherLogins = database.texts("SELECT string_to_table(outbox_direct_writers('outbox'), ', ')");
    for (String role : otherLogins) {
      database.run("ALTER ROLE " + role + " NOLOGIN");
    }
  }

  private void copyEverything(int major) throws SQLException {
    start(major);
    database.run("SELECT outbox_set_copy_after('0s')");
    beat("25 s", "0 s");
    beat("25 s", "0 s"); // reports a time after the first
  }

  private void beat(String healthyAge, String acknowledgedAge) throws SQLException {
    try (Connection relay = database.connectAs("outbox_relay")) {
      Sql.run(
          relay,
          "SELECT outbox_beat('outbox', now() - interval '%s') FROM set_config('outbox.healthy_age', '%s', true)"
              .formatted(acknowledgedAge, healthyAge));
    }
  }

  private void age(String time) throws SQLException {
    database.run(
        "UPDATE outbox_copying SET acknowledged_at = acknowledged_at - interval '%s'"
            .formatted(time));
  }

  /** Confirms everything, and lets {@code restart_lsn} follow. */
  private void pass() throws SQLException {
    database.run("SELECT pg_log_standby_snapshot()", "SELECT pg_log_standby_snapshot()");
    beat("25 s", "0 s");
    CdcRelay.catchUp(database.admin());
    CdcRelay.catchUp(database.admin());
  }

  private String settle(String slot) throws SQLException {
    try (Connection relay = database.connectAs("outbox_relay")) {
      return Sql.texts(relay, "SELECT * FROM outbox_cdc_settle_copies('%s', 100)".formatted(slot))
          .get(0);
    }
  }

  private void write(int payload) throws SQLException {
    inNewSession("SELECT outbox_write('o', 'a', 'E', '%d')".formatted(payload));
  }

  /** A session keeps its decision for a second. */
  private void inNewSession(String... statements) throws SQLException {
    try (Connection writer = database.connectAs("outbox_writer")) {
      Sql.run(writer, statements);
    }
  }
}
