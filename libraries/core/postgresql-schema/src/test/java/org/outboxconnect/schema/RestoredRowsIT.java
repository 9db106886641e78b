package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** V46 gives a row to each held event of an earlier release, or refuses before any change. */
@Tag("extended")
class RestoredRowsIT {

  private static final int BEFORE = 45;

  /** The events in the order in which the relay releases them. */
  private static final String HELD =
      """
      SELECT concat_ws(' ', event_type, state, headers ->> '__outbox.id') FROM outbox_held
      JOIN outbox ON (id, position) = (event_id, row_position) AND published_at IS NULL ORDER BY aggregate_hash, position
      """;

  @AutoClose private TestDatabase database;
  private int place;

  @BeforeEach
  void installTheRelease() throws SQLException {
    database = TestDatabase.atVersion(19, BEFORE);
    database.run("SELECT outbox_set_relay('cdc')");
  }

  @Test
  void should_keep_the_order_of_held_events_with_and_without_rows() throws SQLException {
    row(1, "Overtaken");
    database.run("SELECT nextval(pg_get_serial_sequence('outbox', 'position'))");
    row(3, "Marked");
    row(4, "Later");
    database.run("UPDATE outbox SET published_at = now() WHERE event_type = 'Marked'");
    hold(9, null, "Ancient", "parked");
    hold(2, 2, "Deleted", "queued");
    hold(1, 1, "Overtaken", "queued");
    hold(3, 3, "Marked", "queued");

    upgrade();

    assertThat(database.texts(HELD))
        .containsExactly("Ancient parked", "Deleted queued", "Overtaken queued", "Marked queued");
    assertThat(database.texts("SELECT event_type FROM outbox ORDER BY position DESC LIMIT 1"))
        .containsExactly("Later");
  }

  @Test
  void should_keep_the_slots_order_of_rows_that_were_written_before_they_could_move()
      throws SQLException {
    row(1, "Overtaken");
    row(2, "First");
    hold(2, 2, "First", "parked");
    hold(1, 1, "Overtaken", "queued");
    database.run("UPDATE outbox_held SET lsn = '0/1'");

    upgrade();

    assertThat(database.texts(HELD)).containsExactly("First parked", "Overtaken queued");
  }

  @Test
  void should_keep_a_corrected_copy_and_an_event_whose_id_is_taken() throws SQLException {
    row(1, "Original");
    hold(1, 1, "Corrected", "parked");
    database.run(
        "INSERT INTO outbox_held_discards VALUES ('outbox', '0/1', '%s')".formatted(id(1)));
    hold(1, 2, "Reused", "queued");

    upgrade();

    assertThat(database.texts(HELD)).containsExactly("Corrected parked", "Reused queued " + id(1));
  }

  @Test
  void should_keep_events_that_break_a_rule_and_still_refuse_new_ones() throws SQLException {
    hold(1, null, "", "parked");
    database.run(
        """
        INSERT INTO outbox_held (slot_name, place, outbox_table, event_id, committed_at, topic, state, reason, attempts,
          column_names, column_types, column_texts, bytes)
        VALUES ('outbox', 9, 'outbox', gen_random_uuid(), now(), '', 'parked', 'message', 1,
          '{prefix, content}', '{TEXT, TEXT}', '{outbox.public.outbox, no event}', 0)
        """);

    upgrade();

    assertThat(database.texts(HELD))
        .containsExactlyInAnyOrder(" parked", "MalformedMessage parked");
    assertThat(database.texts("SELECT payload ->> 'content' FROM outbox")).contains("no event");
    assertThatThrownBy(() -> row(2, "")).hasMessageContaining("event_type");
    database.run("SELECT outbox_discard(ARRAY(SELECT event_id FROM outbox_held))");
    assertThat(database.texts("SELECT id FROM outbox")).isEmpty();
  }

  @Test
  void should_refuse_the_held_events_of_a_second_slot_and_a_cascading_key() throws SQLException {
    hold(1, 1, "Placed", "parked");
    database.run(
        "UPDATE outbox_held SET slot_name = 'second'",
        "CREATE TABLE orders (id text PRIMARY KEY)",
        "ALTER TABLE outbox ADD CONSTRAINT of_order FOREIGN KEY (aggregate_id) REFERENCES orders ON DELETE CASCADE");

    assertThatThrownBy(this::upgrade).hasMessageContaining("of_order");
    database.run("ALTER TABLE outbox DROP CONSTRAINT of_order");
    assertThatThrownBy(this::upgrade).hasMessageContaining("Slot \"second\" has held events");
    assertThat(database.texts("SELECT place FROM outbox_held")).isEqualTo(List.of("1"));
  }

  private void upgrade() throws SQLException {
    database.run(SchemaScripts.OUTBOX.scripts().get(BEFORE).text());
  }

  private static String id(int number) {
    return "00000000-0000-0000-0000-%012d".formatted(number);
  }

  private void row(int number, String type) throws SQLException {
    database.run(
        "INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload) VALUES ('%s', 'order', '42', '%s', '{}')"
            .formatted(id(number), type));
  }

  private void hold(int number, Integer position, String type, String state) throws SQLException {
    database.run(
        """
        INSERT INTO outbox_held (slot_name, place, outbox_table, event_id, row_position, committed_at, aggregate_hash, topic, state,
          attempts, column_names, column_types, column_texts, bytes)
        VALUES ('outbox', %d, 'outbox', '%s', %s, now(), 7, 'order.events', '%s', 1,
          '{id, aggregate_type, aggregate_id, event_type, payload, headers}', '{UUID, TEXT, TEXT, TEXT, JSON, JSON}',
          ARRAY['%2$s', 'order', '42', '%s', '{}', '{}'], 0)
        """
            .formatted(++place, id(number), position, state, type));
  }
}
