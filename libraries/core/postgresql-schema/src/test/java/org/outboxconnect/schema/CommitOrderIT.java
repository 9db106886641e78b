package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The trigger outbox_order. In each test, one transaction stays open while others commit. */
@Tag("ci")
class CommitOrderIT {

  private static final String FAILS =
      "CREATE FUNCTION fails() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE ''no''; END';";

  @AutoClose private TestDatabase database;
  @AutoClose private Connection slow;

  @BeforeEach
  void connect() throws SQLException {
    start(19);
  }

  private void start(int major) throws SQLException {
    database = TestDatabase.withOutbox(major);
    slow = database.connect();
    slow.setAutoCommit(false);
  }

  @ParameterizedTest
  @PostgresVersions
  void should_move_an_overtaken_transaction_at_every_isolation_level(int major) throws Exception {
    slow.close();
    database.close();
    start(major);
    database.run("SELECT outbox_create_partitioned('public', 'daily', 2)");
    for (String level : List.of("READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE")) {
      String begin = "SET TRANSACTION ISOLATION LEVEL " + level;
      Sql.run(slow, begin, write("b", 3), append("daily", "a", 2), write("a", 4), write("c", 5));
      database.run(write("a", 1), write("x", 2), append("daily", "a", 1));
      slow.commit();
      Sql.run(slow, begin, write("a", 7));
      database.run(write("a", 6));
      slow.commit();

      assertThat(order("outbox")).as(level).isEqualTo("1 2 3 4 5 6 7");
      assertThat(order("daily")).as(level).isEqualTo("1 2");
      assertThat(moved()).as(level).isEqualTo("3 4 5 7");
      database.run("TRUNCATE outbox, daily");
    }
    assertThat(database.texts("TABLE outbox_unmoved")).isEmpty();
  }

  @Test
  void should_move_nothing_unless_a_pending_event_of_the_aggregate_has_overtaken()
      throws Exception {
    Sql.run(slow, write("a", 1), "SAVEPOINT one", write("a", 2), "SAVEPOINT two", write("a", 3));
    database.run(
        write("b", 4),
        "SELECT outbox_write('invoice', 'a', 'E', '5')",
        write("a", 6),
        "UPDATE outbox SET published_at = now() WHERE payload = '6'");
    slow.commit();
    Sql.run(slow, "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ", write("a", 7), write("a", 8));
    slow.commit();

    assertThat(moved()).isEmpty();
    assertThat(database.texts("TABLE outbox_unmoved")).isEmpty();
  }

  @Test
  void should_move_the_rows_of_savepoints_when_the_transaction_is_prepared() throws Exception {
    Sql.run(slow, "SAVEPOINT one", write("a", 9), "ROLLBACK TO one", write("b", 2), "RELEASE one");
    Sql.run(slow, "SAVEPOINT two", write("a", 3), "SAVEPOINT three", write("c", 4));
    database.run(write("a", 1));
    Sql.run(slow, "PREPARE TRANSACTION 'commit order'");
    database.run("COMMIT PREPARED 'commit order'");

    assertThat(order("outbox")).isEqualTo("1 2 3 4");
  }

  @ParameterizedTest
  @ValueSource(strings = {"READ COMMITTED", "SERIALIZABLE"})
  void should_move_a_row_that_its_transaction_has_updated_and_skip_a_deleted_one(String level)
      throws Exception {
    Sql.run(slow, "SET TRANSACTION ISOLATION LEVEL " + level, write("a", 9));
    database.run(write("a", 1));
    Sql.run(slow, "UPDATE outbox SET payload = '2' WHERE payload = '9'");
    slow.commit();
    Sql.run(slow, "SET TRANSACTION ISOLATION LEVEL " + level, write("a", 9));
    database.run(write("a", 3));
    Sql.run(slow, "DELETE FROM outbox WHERE payload = '9'");
    slow.commit();

    assertThat(order("outbox")).isEqualTo("1 2 3");
    assertThat(database.texts("TABLE outbox_unmoved")).isEmpty();
  }

  @Test
  void should_add_no_conflict_between_serializable_writers() throws Exception {
    try (Connection other = database.connect()) {
      other.setAutoCommit(false);
      for (Connection each : List.of(slow, other)) {
        Sql.run(each, "SET TRANSACTION ISOLATION LEVEL SERIALIZABLE");
      }
      Sql.run(slow, write("a", 3));
      Sql.run(other, write("a", 1));
      Sql.run(slow, write("a", 4));
      Sql.run(other, write("a", 2));
      other.commit();
      slow.commit();
    }

    assertThat(order("outbox")).isEqualTo("1 2 3 4");
  }

  @Test
  void should_still_check_what_is_appended_after_an_early_firing() throws Exception {
    Sql.run(slow, write("a", 2), write("a", 3));
    database.run(write("a", 1));
    Sql.run(slow, "SET CONSTRAINTS ALL IMMEDIATE", write("a", 4), "SET CONSTRAINTS ALL DEFERRED");
    Sql.run(slow, write("b", 6));
    database.run(write("b", 5));
    slow.commit();

    assertThat(order("outbox")).isEqualTo("1 2 3 4 5 6");
  }

  @Test
  void should_leave_supplied_positions_and_serve_a_role_that_may_only_insert() throws Exception {
    SchemaScripts.ADMIN.apply(database.admin());
    database.run(write("a", 2));
    Sql.run(
        slow,
        "SET ROLE outbox_inserter",
        "INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload, position) OVERRIDING SYSTEM VALUE"
            + " VALUES (gen_random_uuid(), 'order', 'a', 'E', '1', -5)");
    slow.commit();
    Sql.run(slow, insert(4));
    database.run(write("a", 3));
    slow.commit();

    assertThat(order("outbox")).isEqualTo("1 2 3 4");
    assertThat(problem()).isEqualTo("null");
  }

  @ParameterizedTest
  @ValueSource(strings = {"READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"})
  void should_keep_the_order_of_a_statement_that_nests_an_append(String level) throws Exception {
    String begin = "SET TRANSACTION ISOLATION LEVEL " + level;
    String nested = "WITH outer_row AS (%s RETURNING id) %s FROM outer_row";
    Sql.run(slow, begin, nested.formatted(insert(2), write("a", 3)));
    database.run(write("a", 1));
    slow.commit();
    Sql.run(slow, begin, nested.formatted(insert(4), write("a", 5)), write("a", 6));
    slow.commit();
    Sql.run(slow, begin, nested.formatted(insert(7), write("a", 8)));
    slow.commit();

    assertThat(order("outbox")).isEqualTo("1 2 3 4 5 6 7 8");
  }

  private static String insert(int payload) {
    return "INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload) VALUES (gen_random_uuid(), 'order', 'a', 'E', '%d')"
        .formatted(payload);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        FAILS
            + "CREATE TRIGGER own AFTER UPDATE ON outbox FOR EACH ROW WHEN (NEW.payload = '2') EXECUTE FUNCTION fails()",
        FAILS
            + "CREATE CONSTRAINT TRIGGER own AFTER UPDATE ON outbox INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION fails()",
        "CREATE FUNCTION skips() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';"
            + "CREATE TRIGGER own BEFORE UPDATE ON outbox FOR EACH ROW EXECUTE FUNCTION skips()",
        "CREATE FUNCTION removes() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN DELETE FROM public.outbox WHERE id = NEW.id; RETURN NULL; END';"
            + "CREATE TRIGGER own AFTER UPDATE ON outbox FOR EACH ROW EXECUTE FUNCTION removes()",
        "CREATE FUNCTION clears() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.payload := ''0''; RETURN NEW; END';"
            + "CREATE TRIGGER own BEFORE UPDATE ON outbox FOR EACH ROW EXECUTE FUNCTION clears()",
        "CREATE PUBLICATION own FOR TABLE outbox (payload)",
        "ALTER SEQUENCE outbox_position_seq RENAME TO renamed"
      })
  void should_commit_unmoved_and_report_it_if_the_move_fails(String obstacle) throws Exception {
    database.run("SELECT outbox_set_relay('polling')", obstacle);
    Sql.run(slow, write("a", 1), write("a", 2));
    database.run(write("a", 3));
    slow.commit();
    database.run("SELECT outbox_polling_register('outbox')");

    assertThat(order("outbox")).isEqualTo("1 2 3");
    assertThat(problem()).isEqualTo("order_move_failed");
    assertThat(database.texts("TABLE outbox_unmoved")).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({
    "53100, BEFORE UPDATE ON outbox",
    "53200, BEFORE UPDATE ON outbox",
    "53100, BEFORE INSERT ON outbox_unmoved"
  })
  void should_fail_the_commit_if_the_move_or_its_record_lacks_disk_or_memory(
      String state, String event) throws Exception {
    database.run(
        "SELECT outbox_set_relay('polling')",
        FAILS + "CREATE TRIGGER own AFTER UPDATE ON outbox FOR EACH ROW EXECUTE FUNCTION fails()",
        "CREATE FUNCTION lacks() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE SQLSTATE '%s'; END $$"
            .formatted(state),
        "CREATE TRIGGER scarce %s FOR EACH ROW EXECUTE FUNCTION lacks()".formatted(event));
    Sql.run(slow, write("a", 2));
    database.run(write("a", 1));

    assertThatThrownBy(slow::commit)
        .isInstanceOfSatisfying(
            SQLException.class, e -> assertThat(e.getSQLState()).isEqualTo(state));
    assertThat(order("outbox")).isEqualTo("1");
  }

  @Test
  void should_report_what_else_breaks_the_order_while_it_lasts() throws Exception {
    database.run(
        "SELECT outbox_set_relay('polling')", "ALTER TABLE outbox ALTER position SET CACHE 100");
    assertThat(problem()).isEqualTo("sequence_cached");
    database.run(
        "ALTER SEQUENCE outbox_position_seq CACHE 1 INCREMENT 1", write("a", 1), write("a", 2));
    assertThat(problem()).isEqualTo("null");

    database.run("ALTER SEQUENCE outbox_position_seq RESTART");
    assertThat(problem()).isEqualTo("sequence_restarted");
    database.run(write("b", 3), write("b", 4), write("b", 5));
    assertThat(problem()).as("after it has passed the older rows").isEqualTo("sequence_restarted");
    database.run("DELETE FROM outbox WHERE aggregate_id = 'a'");
    assertThat(problem()).isEqualTo("null");

    for (String fault :
        List.of(
            "ALTER TABLE outbox DISABLE TRIGGER outbox_order",
            "DROP TRIGGER outbox_order ON outbox")) {
      database.run(fault);
      assertThat(problem()).isEqualTo("order_trigger_off");
      database.run(
          "SELECT outbox_regenerate('outbox')", "ALTER TABLE outbox ENABLE TRIGGER outbox_order");
      assertThat(problem()).isEqualTo("null");
    }
  }

  @Test
  void should_settle_moved_rows_in_their_new_order() throws Exception {
    SchemaScripts.ADMIN.apply(database.admin());
    Sql.run(slow, write("a", 2), append("outbox", "a", 3));
    database.run(write("a", 1));
    slow.commit();

    assertThat(moved()).isEqualTo("2 3");
    assertThat(CdcRelay.deliverFromTable(database.admin())).containsExactly("1", "2", "3");
    assertThat(database.texts("SELECT payload FROM outbox WHERE published_at IS NULL")).isEmpty();
  }

  @Test
  @Tag("extended")
  void should_give_a_subscriber_of_all_tables_the_same_positions() throws Exception {
    database.run(
        "CREATE PUBLICATION copy FOR ALL TABLES",
        "SELECT pg_create_logical_replication_slot('copy', 'pgoutput')");
    SchemaScripts.ADMIN.apply(database.admin());
    Sql.run(slow, write("a", 2));
    database.run(write("a", 1));
    slow.commit();
    assertThat(moved()).isEqualTo("2");
    String rows = "SELECT payload, position, first_position FROM outbox ORDER BY position";
    var server = database.server();
    try (TestDatabase subscriber = TestDatabase.withOutbox(19)) {
      subscriber.run(
          "SELECT setval('outbox_position_seq', 100)",
          "CREATE SUBSCRIPTION copy CONNECTION 'postgres://%s:%s@%s:%d/%s' PUBLICATION copy WITH (create_slot = false, copy_data = false)"
              .formatted(
                  server.user(), server.password(), server.host(), server.port(), database.name()));
      try {
        await()
            .atMost(Duration.ofMinutes(1))
            .until(() -> subscriber.texts(rows).equals(database.texts(rows)));
      } finally {
        subscriber.run("DROP SUBSCRIPTION copy");
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"READ COMMITTED", "SERIALIZABLE"})
  @Tag("extended")
  void should_read_each_row_of_a_large_transaction_only_a_few_times(String level) throws Exception {
    Sql.run(slow, "SET TRANSACTION ISOLATION LEVEL " + level, load(100_000));
    database.run(write("a1", 0));

    assertThat(rowsReadByTheTrigger()).isLessThan(500_000);
    assertThat(
            database.texts(
                "SELECT count(*) FROM (SELECT payload, row_number() OVER (ORDER BY position) - 1 AS n FROM outbox) AS sorted WHERE payload = to_jsonb(n)"))
        .containsExactly("100001");
  }

  @Test
  @Tag("extended")
  void should_not_read_a_million_rows_that_others_have_committed_meanwhile() throws Exception {
    Sql.run(slow, write("a1", -1), write("a1", -2));
    database.run(load(1_000_000));

    assertThat(rowsReadByTheTrigger()).isLessThan(10);
    assertThat(moved()).isEqualTo("-1 -2");
  }

  /** Commits the open transaction. */
  private long rowsReadByTheTrigger() throws SQLException {
    Sql.run(slow, "SET CONSTRAINTS ALL IMMEDIATE");
    List<String> read =
        Sql.texts(
            slow,
            "SELECT pg_stat_get_xact_tuples_returned('outbox'::regclass) + pg_stat_get_xact_tuples_returned('outbox_unpublished'::regclass)");
    slow.commit();
    return Long.parseLong(read.getFirst());
  }

  private static String load(int rows) {
    return "INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload) SELECT uuidv7(), 'order', 'a' || n, 'E', to_jsonb(n) FROM generate_series(1, %d) AS n"
        .formatted(rows);
  }

  private static String write(String aggregate, int payload) {
    return "SELECT outbox_write('order', '%s', 'E', '%d')".formatted(aggregate, payload);
  }

  private static String append(String table, String aggregate, int payload) {
    return "SELECT %s_append('order', '%s', 'E', '%d')".formatted(table, aggregate, payload);
  }

  private String order(String rows) throws SQLException {
    return String.join(
        " ", database.texts("SELECT payload FROM %s ORDER BY position".formatted(rows)));
  }

  private String moved() throws SQLException {
    return order("outbox WHERE first_position IS NOT NULL");
  }

  private String problem() throws SQLException {
    return database
        .texts("SELECT problem_code FROM outbox_status WHERE outbox_table = 'public.outbox'")
        .getFirst();
  }
}
