package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.postgresql.util.PSQLException;

/** V36, V37 and V40 refuse before their first change, and the remedy in each hint works. */
@Tag("extended")
class UpgradeRefusalsIT {

  private static final int BEFORE = 35;
  private static final String OBSTACLE = "outbox_upgrade_obstacle";
  private static final String SESSION = "md5('session')::uuid";
  private static final String CDC = "SELECT outbox_set_relay('cdc');";

  @AutoClose private TestDatabase database;

  static Stream<Arguments> obstacles() {
    String archive = "CREATE TABLE archive (LIKE outbox);";
    String keepConstraints = "SET outbox.keep_constraints = on";
    return Stream.of(
        arguments(
            "trigger",
            archive
                + "CREATE FUNCTION copy_row() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO public.archive SELECT NEW.*; RETURN NULL; END';"
                + "CREATE TRIGGER keep_copy AFTER INSERT ON outbox FOR EACH ROW EXECUTE FUNCTION copy_row()",
            "DROP TABLE archive; CREATE TABLE archive (id uuid);"
                + "CREATE OR REPLACE FUNCTION copy_row() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO public.archive SELECT NEW.id; RETURN NULL; END'"),
        arguments(
            "own_key",
            CDC + "CREATE UNIQUE INDEX own_key ON outbox (aggregate_id)",
            "DROP INDEX own_key"),
        arguments(
            "own_key",
            CDC + "CREATE UNIQUE INDEX own_key ON outbox (aggregate_id)",
            keepConstraints),
        arguments(
            "of_order",
            CDC
                + "CREATE TABLE orders (id text PRIMARY KEY); INSERT INTO orders VALUES ('42');"
                + "ALTER TABLE outbox ADD CONSTRAINT of_order FOREIGN KEY (aggregate_id) REFERENCES orders",
            keepConstraints),
        arguments(
            "daily",
            "SELECT outbox_create_partitioned('public', 'daily', 0); SELECT outbox_set_relay('cdc', true, 'daily')",
            "SELECT outbox_create_partitions('daily')"));
  }

  @ParameterizedTest(name = "{0}: {2}")
  @MethodSource("obstacles")
  void should_not_add_the_column_until_the_obstacle_is_gone(
      String name, String obstacle, String remedy) throws SQLException {
    database = TestDatabase.atVersion(19, BEFORE);
    database.run(obstacle);

    assertThat(refusal(36, OBSTACLE)).contains(name);

    database.run(remedy, migration(36));
    try (Connection writer = database.connect()) {
      Event.numbered(writer, "outbox_write", 1);
    }
  }

  @Test
  void should_not_add_the_column_until_a_subscriber_has_it() throws SQLException {
    database = TestDatabase.atVersion(19, BEFORE);
    database.run(
        "CREATE PUBLICATION reporting FOR ALL TABLES",
        "SELECT pg_create_logical_replication_slot('reporting', 'pgoutput')");

    assertThat(refusal(36, OBSTACLE)).contains("\"reporting\"");

    database.run("SET outbox.subscribers_ready = on", migration(36));
  }

  @Test
  void should_not_add_the_first_position_until_each_obstacle_is_gone() throws SQLException {
    database = TestDatabase.atVersion(19, 39);
    database.run(
        "ALTER TABLE outbox ADD first_position text",
        "CREATE PUBLICATION reporting FOR ALL TABLES",
        "SELECT pg_create_logical_replication_slot('reporting', 'pgoutput')");
    assertThat(refusal(40, OBSTACLE)).contains("Rename your column");

    database.run("ALTER TABLE outbox RENAME first_position TO own");
    assertThat(refusal(40, OBSTACLE)).contains("\"reporting\"");

    database.run(
        "SET outbox.subscribers_ready = on",
        "CREATE TABLE archive (LIKE outbox)",
        "CREATE FUNCTION copy_row() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO public.archive SELECT NEW.*; RETURN NULL; END'",
        "CREATE TRIGGER keep_copy AFTER INSERT ON outbox FOR EACH ROW EXECUTE FUNCTION copy_row()");
    assertThat(refusal(40, OBSTACLE)).contains("trigger");

    database.run("DROP TRIGGER keep_copy ON outbox", migration(40));
    Event.numbered(database.admin(), "outbox_write", 1);
  }

  @ParameterizedTest
  @PostgresVersions
  void should_convert_fallback_rows_when_there_is_no_slot(int major) throws SQLException {
    database = TestDatabase.atVersion(major, BEFORE);
    database.run(CDC);
    Event.numbered(database.admin(), "outbox_write", 1);
    Event.numbered(database.admin(), "outbox_append", 2);
    Event.numbered(database.admin(), "outbox_emit", 3);
    assertThat(database.texts("SELECT id FROM outbox_fallback")).hasSize(2);

    database.run(migration(36), migration(37));
    database.upgrade(37);
    SchemaScripts.ADMIN.apply(database.admin());

    assertThat(CdcRelay.deliverFromTable(database.admin())).containsExactly("1", "2", "3");
    assertThat(database.texts("SELECT payload FROM outbox WHERE published_at IS NOT NULL"))
        .containsExactly("2");
    assertThat(database.texts("SELECT payload FROM outbox")).hasSize(1);
  }

  @Test
  void should_not_drop_the_former_objects_while_an_event_exists_only_in_the_slot()
      throws SQLException {
    startWithSlot();
    Event.numbered(database.admin(), "outbox_write", 1);
    assertThat(database.texts("SELECT id FROM outbox")).isEmpty();

    assertThat(refusal(37, "outbox_needs_conversion")).contains("outboxctl install");

    database.upgrade(36);
    assertThat(CdcRelay.deliverFromTable(database.admin())).containsExactly("1");
  }

  @Test
  void should_not_convert_beside_a_direct_writer_until_it_is_paused() throws SQLException {
    startWithSlot();
    Event.numbered(database.admin(), "outbox_write", 1);
    database.run("CREATE ROLE direct LOGIN IN ROLE pg_write_all_data");
    try {
      assertThatThrownBy(() -> database.upgrade(36))
          .hasMessageContainingAll("direct can insert and delete", "outbox.no_direct_writes=on");

      database.run("SET outbox.no_direct_writes = on");
      database.upgrade(36);
    } finally {
      database.run("DROP ROLE direct");
    }

    assertThat(CdcRelay.deliverFromTable(database.admin())).containsExactly("1");
  }

  @Test
  void should_keep_a_parked_event_behind_an_unacknowledged_one_of_its_aggregate()
      throws SQLException {
    startWithSlot();
    Event.numbered(database.admin(), "outbox_write", 1);
    UUID parked = Event.write(database.admin(), Event.anEvent().withPayload("2")).get(0);
    database.run(
        "SELECT outbox_cdc_held_begin('outbox', %s)".formatted(SESSION),
        """
        SELECT outbox_cdc_hold('outbox', %s, jsonb_build_array(jsonb_build_object(
          'id', '%s', 'table_name', 'public.outbox', 'lsn', max(lsn), 'hash', 1, 'topic', 't', 'state', 'parked',
          'names', ARRAY['payload'], 'types', ARRAY['jsonb'], 'texts', ARRAY['2'])))
        FROM pg_logical_slot_peek_binary_changes('outbox', NULL, NULL, 'proto_version', '1', 'publication_names', 'outbox')
        WHERE get_byte(data, 0) = ascii('I')\
        """
            .formatted(SESSION, parked));
    assertThat(database.texts("SELECT state FROM outbox_held")).containsExactly("parked");

    database.upgrade(36);

    assertThat(database.texts("SELECT state FROM outbox_held")).isEmpty();
    assertThat(CdcRelay.deliverFromTable(database.admin())).containsExactly("1", "2");
  }

  private void startWithSlot() throws SQLException {
    database = TestDatabase.atVersion(19, BEFORE);
    database.run(
        CDC,
        "CREATE PUBLICATION outbox FOR TABLE outbox, outbox_heartbeat WITH (publish = 'insert')",
        "SELECT pg_create_logical_replication_slot('outbox', 'pgoutput')",
        migration(36));
  }

  /** Checks that the migration changes nothing, and returns its message and hint. */
  private String refusal(int version, String constraint) throws SQLException {
    Catalog before = Catalog.of(database);
    PSQLException refusal =
        catchThrowableOfType(PSQLException.class, () -> database.run(migration(version)));
    assertThat((Throwable) refusal)
        .hasFieldOrPropertyWithValue("SQLState", "55000")
        .hasMessageContaining("Hint: ");
    assertThat(refusal.getServerErrorMessage().getConstraint()).isEqualTo(constraint);
    assertThat(Catalog.of(database).differences(before)).isEmpty();
    return refusal.getMessage();
  }

  private static String migration(int version) {
    return SchemaScripts.OUTBOX.scripts().get(version - 1).text();
  }
}
