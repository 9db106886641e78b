package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The triggers outbox_keep and outbox_keep_all. An event's ID follows from its payload. */
@Tag("extended")
@PostgresVersions
class KeptRowsIT extends DatabasePerTest {

  private static final String IN_USE = "55006";

  private Connection writer;

  @BeforeEach
  void declareTheRelay() throws SQLException {
    database.run("SELECT outbox_set_relay('cdc')");
    writer = database.connect();
    writer.setAutoCommit(false);
  }

  @AfterEach
  void disconnect() throws SQLException {
    writer.close();
  }

  @Test
  void should_put_back_own_rows_in_their_places_across_savepoints() throws SQLException {
    Sql.run(writer, insert(1), insert(2), insert(3), insert(4), delete(1));
    Sql.run(writer, "SAVEPOINT undone", delete(2), insert(9), delete(9), "ROLLBACK TO undone");
    Sql.run(writer, "SAVEPOINT kept", delete(3), insert(5), "SAVEPOINT nested", insert(6));
    Sql.run(writer, delete(5), "RELEASE kept", delete(6));
    assertThat(writer.createStatement().executeUpdate(delete(4))).as("for an ORM").isOne();
    writer.commit();

    assertThat(database.texts("SELECT payload, transient FROM outbox ORDER BY position"))
        .containsExactly("1|t", "2|null", "3|t", "4|t", "5|t", "6|t");
    assertThat(CdcRelay.deliverFromTable(database.admin())).hasSize(6);
    assertThat(order("outbox")).isEqualTo("2");
  }

  @ParameterizedTest
  @ValueSource(strings = {"READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"})
  void should_keep_the_order_of_commits_when_a_writer_is_overtaken(String level)
      throws SQLException {
    createDaily();
    String begin = "SET TRANSACTION ISOLATION LEVEL " + level;
    for (String table : List.of("outbox", "daily")) {
      Sql.run(writer, begin, both(table, 2));
      database.run(both(table, 1));
      writer.commit();

      Sql.run(writer, begin, insert(table, 4), insert(table, 5), "SAVEPOINT one", both(table, 6));
      database.run(both(table, 3));
      Sql.run(writer, delete(table, 4), "RELEASE one", insert(table, 7));
      writer.commit();

      Sql.run(writer, begin, insert(table, 9), insert(table, 10));
      database.run(insert(table, 8));
      Sql.run(writer, delete(table, 10), delete(table, 9));
      writer.commit();

      Sql.run(writer, begin, insert(table, 11), insert(table, 12), delete(table, 11));
      writer.commit();

      assertThat(order(table)).as(table).isEqualTo("1 2 3 4 5 6 7 8 9 10 11 12");
    }
    assertThat(database.texts("TABLE outbox_unmoved")).isEmpty();
  }

  @Test
  void should_refuse_to_remove_the_pending_row_of_another_transaction() throws SQLException {
    database.run(insert(1));

    assertRefused(delete(1), "outboxctl parked discard ID");
    assertRefused("TRUNCATE outbox", "outboxctl parked discard ID");
    assertRefused("SET LOCAL session_replication_role = replica; " + delete(1), "Cannot delete");

    assertThat(CdcRelay.deliverFromTable(database.admin())).containsExactly("1");
    database.run(delete(1), "TRUNCATE outbox");
  }

  @Test
  void should_refuse_a_truncation_whose_snapshot_hides_a_pending_row() throws SQLException {
    Sql.run(writer, "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ", "SELECT 1");
    database.run(insert(1));

    assertRefused("TRUNCATE outbox", "READ COMMITTED");
  }

  @Test
  void should_guard_every_partition_and_let_a_row_move_between_them() throws SQLException {
    createDaily();
    database.run(insert("daily", 1), "SELECT outbox_create_partitions('daily', 0, '2025-01-01')");

    database.run("UPDATE daily SET created_at = '2025-01-01 12:00Z'");

    assertThat(database.texts("SELECT tableoid::regclass, payload, transient FROM daily"))
        .containsExactly("daily_p20250101|1|null");
    assertRefused("TRUNCATE daily_p20250101", "daily_p20250101");
    assertRefused("TRUNCATE daily", "daily_p20250101");
    assertRefused("DELETE FROM daily_p20250101", "Cannot delete");
  }

  @Test
  void should_keep_added_columns_for_a_role_that_may_only_insert_and_delete() throws SQLException {
    SchemaScripts.ROLES.apply(database.admin());
    database.run(
        """
        ALTER TABLE outbox ADD gone text, ADD "Tenant Id" uuid DEFAULT gen_random_uuid(),
          ADD number integer GENERATED ALWAYS AS IDENTITY, ADD label text GENERATED ALWAYS AS (aggregate_id || '!') STORED\
        """,
        "ALTER TABLE outbox DROP gone",
        "CREATE ROLE orm_%1$s; GRANT INSERT, DELETE ON outbox TO orm_%1$s"
            .formatted(database.name()));
    String columns = "SELECT id, position, created_at, \"Tenant Id\", number, label FROM outbox";
    String asOrm = "SET ROLE orm_" + database.name();

    Sql.run(writer, asOrm, insert(1), "RESET ROLE");
    List<String> inserted = Sql.texts(writer, columns);
    Sql.run(writer, asOrm, "DELETE FROM outbox");
    writer.commit();

    assertThat(database.texts(columns + " WHERE transient")).hasSize(1).isEqualTo(inserted);
  }

  @ParameterizedTest
  @ValueSource(strings = {"NOT DEFERRABLE", "INITIALLY DEFERRED"})
  void should_fail_a_trigger_that_deletes_the_row_again(String timing) throws SQLException {
    database.run(
        "CREATE FUNCTION removes() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN DELETE FROM public.outbox WHERE id = NEW.id; RETURN NULL; END'",
        "CREATE CONSTRAINT TRIGGER own AFTER INSERT ON outbox %s FOR EACH ROW EXECUTE FUNCTION removes()"
            .formatted(timing),
        "SET statement_timeout = '10s'");

    assertThatThrownBy(() -> database.run(insert(1)))
        .hasMessageContainingAll("again", "Remove the DELETE from that trigger");
  }

  @Test
  void should_let_the_trigger_of_another_table_delete_the_same_row_twice() throws SQLException {
    database.run(
        "CREATE TABLE orders (n integer)",
        """
        CREATE FUNCTION publishes() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
          PERFORM outbox_append('order', 'a', 'E', to_jsonb(NEW.n));
          DELETE FROM outbox WHERE aggregate_id = 'a';
          RETURN NULL;
        END $$\
        """,
        "CREATE TRIGGER own AFTER INSERT ON orders FOR EACH ROW EXECUTE FUNCTION publishes()");

    database.run("INSERT INTO orders VALUES (1), (2), (3)");

    assertThat(order("outbox")).isEqualTo("1 2 3");
  }

  @ParameterizedTest
  @ValueSource(strings = {"READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"})
  void should_keep_the_order_of_rows_that_one_statement_deletes_under_immediate_constraints(
      String level) throws SQLException {
    Sql.run(writer, "SET TRANSACTION ISOLATION LEVEL " + level, "SET CONSTRAINTS ALL IMMEDIATE");
    Sql.run(writer, insert(1), insert(2), "DELETE FROM outbox");
    writer.commit();

    assertThat(order("outbox")).isEqualTo("1 2");
  }

  @Test
  void should_keep_rows_until_a_newly_registered_slot_exists() throws SQLException {
    database.run("SELECT outbox_create('public', 'outbox', 'renamed')", both("outbox", 1));

    assertThat(order("outbox")).isEqualTo("1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"unknown", "polling"})
  void should_let_anybody_empty_an_outbox_without_the_cdc_relay_or_a_slot(String relay)
      throws SQLException {
    database.run("SELECT outbox_set_relay('%s')".formatted(relay), insert(1), "DELETE FROM outbox");
    database.run(both("outbox", 2));
    assertThat(order("outbox")).isEmpty();

    database.run(insert(3), "TRUNCATE outbox");
    assertThat(order("outbox")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"unknown", "switching"})
  void should_keep_rows_beside_a_slot(String relay) throws SQLException {
    SchemaScripts.ADMIN.apply(database.admin());
    database.run("SELECT outbox_set_relay('%s')".formatted(relay), both("outbox", 1));

    assertRefused(delete(1), "Cannot delete");
  }

  @Test
  void should_give_a_subscriber_the_same_rows() throws SQLException {
    database.run(
        "CREATE PUBLICATION copy FOR TABLE outbox",
        "SELECT pg_create_logical_replication_slot('copy', 'pgoutput')",
        both("outbox", 1),
        insert(2));
    CdcRelay.deliverFromTable(database.admin());
    database.run(both("outbox", 3));
    String rows = "SELECT payload, position, transient, published_at FROM outbox ORDER BY position";
    assertThat(order("outbox")).isEqualTo("2 3");
    var server = database.server();
    try (TestDatabase subscriber = TestDatabase.withOutbox(major)) {
      subscriber.run(
          "SELECT outbox_set_relay('cdc')", // as a copy of the registry says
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

  private static void createDaily() throws SQLException {
    DailyOutbox.create(database).run("SELECT outbox_set_relay('cdc', 'daily')");
  }

  private void assertRefused(String statement, String text) throws SQLException {
    assertThatThrownBy(() -> Sql.run(writer, statement))
        .hasMessageContaining(text)
        .isInstanceOfSatisfying(
            SQLException.class, e -> assertThat(e.getSQLState()).isEqualTo(IN_USE));
    writer.rollback();
  }

  private static String insert(int payload) {
    return insert("outbox", payload);
  }

  private static String insert(String table, int payload) {
    return "INSERT INTO %s (id, aggregate_type, aggregate_id, event_type, payload) VALUES (md5('%2$d')::uuid, 'order', 'a', 'E', '%2$d')"
        .formatted(table, payload);
  }

  private static String delete(int payload) {
    return delete("outbox", payload);
  }

  private static String delete(String table, int payload) {
    return "DELETE FROM %s WHERE id = md5('%d')::uuid".formatted(table, payload);
  }

  /** The driver runs both statements in one transaction. */
  private static String both(String table, int payload) {
    return insert(table, payload) + "; " + delete(table, payload);
  }

  private static String order(String table) throws SQLException {
    return String.join(
        " ", database.texts("SELECT payload FROM %s ORDER BY position".formatted(table)));
  }
}
