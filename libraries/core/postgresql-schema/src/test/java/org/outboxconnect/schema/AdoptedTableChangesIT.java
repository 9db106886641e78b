package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.outboxconnect.schema.AdoptionFixture.MARKER;
import static org.outboxconnect.schema.AdoptionFixture.PENDING;
import static org.outboxconnect.schema.AdoptionFixture.SERIAL;
import static org.outboxconnect.schema.AdoptionFixture.STATE;
import static org.outboxconnect.schema.AdoptionFixture.UUID;
import static org.outboxconnect.schema.AdoptionFixture.call;
import static org.outboxconnect.schema.AdoptionFixture.insert;
import static org.outboxconnect.schema.AdoptionFixture.table;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An adopted table keeps changing, and its adoption can always be undone. */
@Tag("extended")
class AdoptedTableChangesIT {

  private static final String MARKED = "send_unpublished => false";
  private static final String COPY =
      "CREATE TABLE app.copy (LIKE app.events INCLUDING ALL); INSERT INTO app.copy TABLE app.events;";
  private static final String SWAP = "ALTER TABLE app.copy RENAME TO events";

  private AdoptionFixture app;

  @BeforeEach
  void install() throws SQLException {
    app = new AdoptionFixture(Integer.getInteger("adoption.postgres", 19));
  }

  @AfterEach
  void drop() throws SQLException {
    app.close();
  }

  /** Adopts a table that is marked, or with a condition one that is not, and forwards event 1. */
  private void adopt(String id, String argument) throws SQLException {
    app.run(argument.equals(PENDING) ? table(id, MARKER, STATE) : table(id, MARKER));
    app.run(call(argument), insert(1));
  }

  /** As Hibernate's drop-and-create does, with a table that has no column for a marker. */
  @Test
  void should_print_a_call_that_works_after_the_table_was_recreated() throws SQLException {
    app.run(
        table(UUID),
        call("send_unpublished => false"),
        "DROP TABLE app.events",
        table(UUID),
        insert(1));

    app.run(app.texts("SELECT substring(problem FROM '`(.*)`') FROM outbox_status").get(0));

    assertThat(app.texts("SELECT payload FROM outbox")).containsExactly("1");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        MARKED + "|adoption_table_replaced|" + COPY + "DROP TABLE app.events;" + SWAP,
        PENDING + "|adoption_table_replaced|" + COPY + "DROP TABLE app.events;" + SWAP,
        PENDING
            + "|adoption_table_replaced|"
            + COPY
            + "ALTER TABLE app.events RENAME TO old;"
            + SWAP,
        PENDING + "|adoption_trigger_missing|DROP TRIGGER outbox_forward ON app.events"
      })
  void should_report_a_lost_trigger_and_send_the_missed_rows(
      String argument, String problem, String migration) throws SQLException {
    adopt(UUID, argument);
    app.run("DELETE FROM outbox", migration, insert(2));
    assertThat(app.problem()).isEqualTo(problem);
    assertThatThrownBy(app::cleanUp).isInstanceOf(SQLException.class);

    app.run(call(), insert(3));

    assertThat(app.forwarded()).containsExactly(2, 3);
    assertThat(app.problem()).isEmpty();
    app.run("SELECT outbox_end_adoption('app.events')");
    assertThat(app.texts("SELECT tgrelid FROM pg_trigger WHERE tgname LIKE 'outbox_f%'")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"created_at TYPE timestamptz(0)", "payload TYPE text USING payload::text || ' '"})
  void should_not_resend_rows_whose_text_a_migration_has_changed(String change)
      throws SQLException {
    adopt(SERIAL, PENDING);
    app.run("ALTER TABLE app.events ALTER " + change);
    assertThat(app.findings()).isEmpty();

    app.run("ALTER TABLE app.events DISABLE TRIGGER USER", insert(2), call());

    assertThat(app.forwarded()).containsExactly(1, 2);
  }

  @Test
  void should_report_when_inserts_stop_meeting_the_condition_but_not_after_cleanup()
      throws SQLException {
    app.run(
        table(SERIAL, STATE), "ALTER TABLE app.events DROP created_at", call(PENDING), insert(1));
    app.run("ALTER TABLE app.events ALTER state SET DEFAULT 'new'", insert(0));
    assertThat(app.cleanUp()).containsExactly(0);
    assertThat(app.problem()).isEmpty();

    app.run(
        insert(2, "state", "'pending'"),
        "INSERT INTO app.events (payload) SELECT '0' FROM generate_series(1, 50)");

    assertThat(app.problem()).isEqualTo("adoption_nothing_waiting");
  }

  @Test
  void should_give_a_reused_id_another_uuid() throws SQLException {
    adopt(SERIAL, PENDING);
    app.run("DROP TABLE app.events");
    assertThat(app.problem()).isEmpty();
    app.run(table(SERIAL, MARKER, STATE), insert(2));

    app.run(call(), "TRUNCATE app.events RESTART IDENTITY", insert(3));

    assertThat(app.texts("SELECT payload, headers ->> '__outbox.id' FROM outbox ORDER BY position"))
        .containsExactly("1|1", "2|1", "3|1");
  }

  @Test
  void should_report_a_trigger_that_was_disabled_for_a_while() throws SQLException {
    app.run(table(SERIAL), insert(0), call(MARKED), insert(1));
    app.run("ALTER TABLE app.events DISABLE TRIGGER ALL", insert(2));
    app.run("ALTER TABLE app.events ENABLE TRIGGER ALL");

    assertThat(app.problem()).isEqualTo("adoption_trigger_missing");
    assertThatThrownBy(app::cleanUp).hasMessageContaining("disabled for a while");
    assertThat(app.refusal()).contains("nothing shows which rows");
    app.run(call("waiting => 'id > 2'"), insert(3));
    assertThat(app.forwarded()).containsExactly(1, 2, 3);
  }

  @ParameterizedTest
  @ValueSource(strings = {MARKED, PENDING})
  void should_forward_an_insert_in_the_replica_role(String argument) throws SQLException {
    adopt(SERIAL, argument);

    app.run("SET session_replication_role = replica", insert(2), "RESET session_replication_role");

    assertThat(app.forwarded()).containsExactly(1, 2);
    assertThat(app.cleanUp()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {MARKED, PENDING})
  void should_keep_forwarding_on_an_open_connection_after_migrations(String argument)
      throws SQLException {
    adopt("id serial PRIMARY KEY", argument);
    List<String> migrations =
        List.of(
            "ALTER id TYPE bigint",
            "ALTER event_type TYPE text",
            "ALTER payload TYPE json",
            "ALTER created_at TYPE timestamp, ALTER published_at TYPE timestamp",
            "ADD note text",
            "DROP note");

    try (Connection migrator = app.database.connect()) {
      for (int i = 0; i < migrations.size(); i++) {
        Sql.run(migrator, "ALTER TABLE app.events " + migrations.get(i));
        app.run(insert(i + 2));
      }
      Sql.run(migrator, "ALTER TABLE app.events RENAME TO renamed");
    }
    app.run("INSERT INTO app.renamed (payload) VALUES ('8')");

    assertThat(app.forwarded()).containsExactly(1, 2, 3, 4, 5, 6, 7, 8);
    assertThat(app.problem()).isEmpty();
    assertThat(app.findings()).containsExactly("renamed");
  }

  @ParameterizedTest
  @ValueSource(strings = {MARKED, PENDING})
  void should_hold_inserts_after_a_mapped_column_was_renamed(String argument) throws SQLException {
    adopt(SERIAL, argument);
    app.run("ALTER TABLE app.events RENAME event_type TO kind");
    assertThat(app.problem()).isEqualTo("adoption_table_changed");

    app.run(insert(2), "DELETE FROM app.events", insert(3));
    assertThat(app.refusal()).contains("no column \"event_type\"");
    app.run(call("columns => '{\"event_type\": \"kind\"}'"), insert(4));

    assertThat(app.forwarded()).containsExactly(1, 2, 3, 4);
    assertThat(app.problem()).isEmpty();
    assertThat(app.cleanUp()).isEmpty();
  }

  @Test
  void should_hold_inserts_after_the_state_became_an_enum() throws SQLException {
    adopt(SERIAL, PENDING);
    app.run(
        "CREATE TYPE app.state AS ENUM ('pending', 'sent')",
        "ALTER TABLE app.events ALTER state DROP DEFAULT, ALTER state TYPE app.state USING state::app.state",
        insert(2, "state", "'pending'"));
    assertThat(app.problem()).isEqualTo("adoption_table_changed");

    app.run(call(PENDING), insert(3, "state", "'pending'"));

    assertThat(app.forwarded()).containsExactly(1, 2, 3);
  }

  @Test
  void should_report_a_new_constraint_on_the_marker_and_stop_marking() throws SQLException {
    adopt(SERIAL, MARKED);
    app.run("ALTER TABLE app.events ADD CHECK (published_at IS NULL) NOT VALID");
    assertThat(app.problem()).isEqualTo("adoption_table_changed");

    app.run(call(), insert(2));

    assertThat(app.forwarded()).containsExactly(1, 2);
    assertThat(app.problem()).isEmpty();
    assertThat(app.cleanUp()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"true, 1 2 3", "false, 1"})
  void should_ask_what_an_update_of_an_event_means(boolean send, String expected)
      throws SQLException {
    adopt(UUID, MARKED);
    app.run("UPDATE app.events SET payload = '2', published_at = NULL");
    assertThat(app.problem()).isEqualTo("adoption_updates_held");
    assertThat(app.refusal()).contains("send_updates => true");

    app.run(call("send_updates => " + send), "UPDATE app.events SET payload = '3'");

    assertThat(app.texts("SELECT string_agg(payload::text, ' ' ORDER BY position) FROM outbox"))
        .containsExactly(expected);
    assertThat(app.problem()).isEmpty();
  }

  @Test
  void should_send_the_update_of_a_waiting_row_that_the_adoption_has_already_read()
      throws Exception {
    app.run(table(UUID, MARKER), insert(1));
    try (Connection writer = app.database.connect()) {
      Sql.run(writer, "BEGIN", "SELECT FROM app.events FOR UPDATE"); // the row cannot be marked
      CompletableFuture<?> adoption =
          Background.run(() -> {
            app.run(call("send_unpublished => true"));
            return null;
          });
      await()
          .atMost(Duration.ofMinutes(1))
          .until(
              () -> Sql.texts(writer, "SELECT state FROM outbox_adoptions").contains("draining"));
      Sql.run(writer, "UPDATE app.events SET payload = '2'", "COMMIT");
      adoption.get();
    }

    assertThat(app.forwarded()).containsExactly(1, 2);
    assertThat(app.problem()).isEmpty();
  }

  @Test
  void should_find_the_rows_of_an_attached_partition() throws SQLException {
    app.run(
        table("id bigserial PRIMARY KEY", MARKER) + " PARTITION BY RANGE (id)",
        "CREATE TABLE app.first PARTITION OF app.events FOR VALUES FROM (1) TO (10)",
        call(),
        "CREATE TABLE app.later PARTITION OF app.events FOR VALUES FROM (20) TO (30)",
        "CREATE TABLE app.loaded (LIKE app.events INCLUDING ALL)",
        "INSERT INTO app.loaded (id, payload) VALUES (10, '2')",
        "ALTER TABLE app.events ATTACH PARTITION app.loaded FOR VALUES FROM (10) TO (20)",
        insert(1, "id", "20"));

    assertThat(app.cleanUp()).containsExactly(2);
    assertThat(app.findings()).containsExactly("unsent");
    app.run(call("send_unpublished => true"));
    assertThat(app.forwarded()).containsExactly(1, 2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"send_unpublished => true", PENDING})
  void should_undo_an_unfinished_adoption_without_losing_an_event(String argument)
      throws Exception {
    app.run(argument.equals(PENDING) ? table(SERIAL, MARKER, STATE) : table(SERIAL, MARKER));
    app.run(insert(1));
    // The first step commits, and the second one fails.
    app.run(
        """
        CREATE FUNCTION app.interrupt() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RAISE 'interrupted'; END$$;
        CREATE TRIGGER interrupt BEFORE UPDATE ON outbox_adoptions EXECUTE FUNCTION app.interrupt()\
        """);
    assertThatThrownBy(() -> app.run(call(argument))).hasMessageContaining("interrupted");
    app.run(insert(2), insert(3), "DELETE FROM app.events WHERE id = 3");
    assertThat(app.problem()).isEqualTo("adoption_unfinished");

    app.run("SELECT outbox_end_adoption('app.events')", insert(4));

    assertThat(app.forwarded()).containsExactly(3);
    assertThat(app.numbers("SELECT payload FROM app.events WHERE published_at IS NULL ORDER BY id"))
        .containsExactly(1, 2, 4);
    assertThat(app.problem()).isEmpty();
  }

  @Test
  void should_return_held_rows_to_the_previous_relay() throws SQLException {
    adopt(SERIAL, MARKED);
    app.run("ALTER TABLE app.events RENAME event_type TO kind", insert(2));

    app.run("SELECT outbox_end_adoption('app.events')");

    assertThat(app.numbers("SELECT payload FROM app.events WHERE published_at IS NULL"))
        .containsExactly(2);
    assertThat(app.texts("TABLE outbox_adoption_held")).isEmpty();
  }

  @Test
  void should_mark_the_forwarded_rows_for_the_previous_relay() throws SQLException {
    adopt(SERIAL, PENDING);
    app.run("BEGIN");
    assertThat(app.messages("SELECT outbox_end_adoption('app.events')"))
        .contains("may send them again");
    app.run("ROLLBACK", "ALTER TABLE app.events DISABLE TRIGGER USER", insert(2));

    app.run("SELECT outbox_end_adoption('app.events', mark => $$state = 'sent'$$)");

    assertThat(app.texts("SELECT state FROM app.events ORDER BY id"))
        .containsExactly("sent", "pending");
  }
}
