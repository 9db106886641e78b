package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.schema.Event.anEvent;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A transient event whose ID is taken gets a new row ID, and keeps its own in a header. */
@Tag("ci")
@PostgresVersions
class ReusedIdIT extends DatabasePerTest {

  private static final UUID ID = UUID.fromString("0198f1c7-9a3e-7b60-8a52-3f0d2c4b5a69");

  /** The payload, whether the row has the event's ID, and the headers that carry it otherwise. */
  private static final String ROWS =
      "SELECT payload, id = '%s', headers ->> '__outbox.eventId', headers ->> '__outbox.id', headers ->> 'a' FROM %%s ORDER BY position"
          .formatted(ID);

  private static final String KEPT = "|t|null|null|b";
  private static final String RENAMED = "|f|%1$s|%1$s|b".formatted(ID);

  @ParameterizedTest
  @EnumSource(names = {"WRITE", "WRITE_ONE"})
  void should_write_every_event_in_order_at_each_isolation_level(Way way) throws SQLException {
    for (String level : List.of("READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE")) {
      database.run("TRUNCATE outbox", "BEGIN ISOLATION LEVEL " + level);
      way.send(database.admin(), event(1), event(2), event(3).withId(null), event(4));
      way.send(database.admin(), event(5));
      database.run("COMMIT");

      assertThat(rows())
          .as(level)
          .containsExactly(1 + KEPT, 2 + RENAMED, "3|f|null|null|b", 4 + RENAMED, 5 + RENAMED);
    }
  }

  @Test
  void should_return_the_id_of_the_event_and_not_that_of_its_row() throws SQLException {
    assertThat(Event.write(database.admin(), event(1), event(2))).containsExactly(ID, ID);
    assertThat(event(3).callOne(database.admin(), "outbox_write")).isEqualTo(ID);
  }

  @ParameterizedTest
  @EnumSource(names = {"WRITE", "WRITE_ONE"})
  void should_not_fail_when_an_open_transaction_commits_the_same_id(Way way) throws Exception {
    for (String level : List.of("READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE")) {
      database.run("TRUNCATE outbox");
      try (Connection first = database.connect();
          Connection second = database.connect()) {
        Sql.run(first, "BEGIN ISOLATION LEVEL " + level);
        way.send(first, event(1));
        Sql.run(second, "BEGIN ISOLATION LEVEL " + level);
        CompletableFuture<?> waiting =
            Background.run(() -> {
              way.send(second, event(2), event(3).withId(null));
              Sql.run(second, "COMMIT");
              return null;
            });
        Background.awaitLockWait(database, "SELECT outbox_write");
        Sql.run(first, "COMMIT");
        waiting.get(1, TimeUnit.MINUTES);
      }

      assertThat(rows()).as(level).containsExactly(1 + KEPT, 2 + RENAMED, "3|f|null|null|b");
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"WRITE", "WRITE_ONE"})
  void should_use_no_subtransaction_for_a_few_events_under_read_committed(Way way)
      throws SQLException {
    database.run("BEGIN");
    way.send(database.admin(), event(1), event(2), event(3).withId(null));

    assertThat(database.texts("SELECT xmin = pg_current_xact_id()::xid FROM outbox"))
        .containsExactly("t", "t", "t");
    database.run("COMMIT");
  }

  @Test
  void should_keep_the_order_of_large_calls_and_use_few_subtransactions() throws SQLException {
    database.run("BEGIN");
    for (int call = 0; call < 100; call++) {
      // Every fifth call reuses the ID in its middle.
      boolean reusesId = call % 5 == 0;
      Event.write(
          database.admin(),
          IntStream.range(10 * call, 10 * call + 10)
              .mapToObj(n -> reusesId && n % 10 == 4 ? event(n) : event(n).withId(null))
              .toArray(Event[]::new));
    }
    database.run("COMMIT");

    assertThat(database.texts("SELECT payload FROM outbox ORDER BY position"))
        .containsExactlyElementsOf(IntStream.range(0, 1_000).mapToObj(String::valueOf).toList());
    assertThat(database.texts("SELECT count(DISTINCT xmin::text) BETWEEN 2 AND 17 FROM outbox"))
        .containsExactly("t");
  }

  @Test
  void should_keep_the_order_when_a_trigger_writes_events_too() throws SQLException {
    database.run(
        """
        CREATE FUNCTION follow() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
          PERFORM public.outbox_write('{NULL,NULL}'::uuid[], '{o,o}', '{x,x}', '{E,E}', '{0,0}', '{NULL,NULL}');
          RETURN NEW;
        END $$\
        """,
        "CREATE TRIGGER follow BEFORE INSERT ON outbox FOR EACH ROW WHEN (NEW.payload = '2') EXECUTE FUNCTION follow()");

    Event.write(database.admin(), event(1), event(2), event(3).withId(null));

    assertThat(database.texts("SELECT payload FROM outbox WHERE payload <> '0' ORDER BY position"))
        .containsExactly("1", "2", "3");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "PRIMARY KEY (id, aggregate_type)",
        "PRIMARY KEY (id) DEFERRABLE",
        "PRIMARY KEY (position)"
      })
  void should_write_when_the_owner_has_changed_the_primary_key(String key) throws SQLException {
    database.run(
        "ALTER TABLE outbox DROP CONSTRAINT outbox_pkey, ADD " + key, "SELECT outbox_regenerate()");

    Way.WRITE.send(database.admin(), anEvent());
    Way.WRITE_ONE.send(database.admin(), anEvent());

    assertThat(rows()).hasSize(2);
  }

  @Test
  void should_forward_every_event_of_an_adopted_table() throws SQLException {
    SchemaScripts.ADMIN.apply(database.admin());
    database.run(
        "CREATE TABLE events (id uuid PRIMARY KEY, aggregateid text DEFAULT '1', type text DEFAULT 'Placed', payload jsonb)",
        "CALL outbox_adopt('events', aggregate_type => 'order', send_unpublished => true)");

    for (int payload = 1; payload <= 2; payload++) {
      database.run(
          "INSERT INTO events (id, payload) VALUES ('%s', '%d'); DELETE FROM events"
              .formatted(ID, payload));
    }

    assertThat(
            database.texts(
                "SELECT payload, coalesce(headers ->> '__outbox.eventId', id::text) FROM outbox ORDER BY position"))
        .containsExactly("1|" + ID, "2|" + ID);
  }

  @ParameterizedTest
  @CsvSource({"cdc, APPEND", "cdc, APPEND_ONE", "polling, WRITE", "polling, WRITE_ONE"})
  void should_refuse_the_event_when_its_row_would_be_retained(String relay, Way way)
      throws SQLException {
    database.run("SELECT outbox_set_relay('%s')".formatted(relay));
    way.send(database.admin(), event(1));

    assertThatThrownBy(() -> way.send(database.admin(), event(2)))
        .hasFieldOrPropertyWithValue("SQLState", "23505");
  }

  @ParameterizedTest
  @EnumSource(names = {"WRITE", "WRITE_ONE"})
  void should_report_the_violation_of_another_unique_index(Way way) throws SQLException {
    database.run("CREATE UNIQUE INDEX own_key ON outbox (aggregate_id)");
    way.send(database.admin(), event(1));

    assertThatThrownBy(() -> way.send(database.admin(), event(2).withId(UUID.randomUUID())))
        .hasFieldOrPropertyWithValue("SQLState", "23505")
        .hasMessageContaining("own_key");
  }

  private static Event event(int payload) {
    return anEvent()
        .withId(ID)
        .withPayload(Integer.toString(payload))
        .withHeaders("{\"a\": \"b\"}");
  }

  private static List<String> rows() throws SQLException {
    return database.texts(ROWS.formatted("outbox"));
  }
}
