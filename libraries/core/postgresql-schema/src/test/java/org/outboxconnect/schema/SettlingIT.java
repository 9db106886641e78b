package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.schema.Event.anEvent;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A row stays until the relay settles it, which deletes a transient row and marks any other. */
@Tag("ci")
@PostgresVersions
class SettlingIT extends DatabasePerTest {

  private static final String ROWS =
      "SELECT payload, published_at IS NOT NULL FROM outbox ORDER BY position";

  @BeforeEach
  void createSlot() throws SQLException {
    SchemaScripts.ADMIN.apply(database.admin());
    CdcRelay.register(database.admin());
  }

  @Test
  void should_delete_transient_rows_and_mark_the_others() throws SQLException {
    for (Way way : Way.values()) {
      way.send(database.admin(), anEvent().withPayload('"' + way.name() + '"'));
    }
    assertThat(database.texts(ROWS)).hasSize(5).allMatch(row -> row.endsWith("|f"));

    try (Connection relay = database.connectAs("outbox_relay")) {
      CdcRelay.settle(relay, "outbox", "public.outbox", DecodedInserts.next(database.admin()));
    }

    assertThat(database.texts(ROWS))
        .containsExactly("\"INSERT\"|t", "\"APPEND\"|t", "\"APPEND_ONE\"|t");
  }

  @Test
  void should_keep_a_later_row_with_the_same_id_when_an_event_is_settled_twice()
      throws SQLException {
    Event event = anEvent().withId(UUID.randomUUID());
    Event.write(database.admin(), event.withPayload("1"));
    List<Map<String, String>> first = DecodedInserts.next(database.admin());
    CdcRelay.settle(database.admin(), "outbox", "public.outbox", first);
    Event.write(database.admin(), event.withPayload("2"));

    CdcRelay.settle(database.admin(), "outbox", "public.outbox", first);

    assertThat(database.texts(ROWS)).containsExactly("2|f");
  }

  @Test
  void should_keep_the_record_of_a_later_run_when_an_earlier_one_reconnects() throws SQLException {
    Event.numbered(database.admin(), "outbox_write", 1);
    database.run(
        "SELECT outbox_cdc_number('outbox', md5('later')::uuid, 1, 'outbox', false, ARRAY[position], ARRAY[id]) FROM outbox",
        "SELECT outbox_cdc_resume('outbox', md5('earlier')::uuid, 0)");
    assertThat(database.texts(ROWS)).containsExactly("1|f");

    database.run("SELECT outbox_cdc_resume('outbox', md5('later')::uuid, 1)");

    assertThat(database.texts(ROWS)).isEmpty();
    assertThat(database.texts("TABLE outbox_run_rows")).isEmpty();
  }

  @Test
  void should_not_let_a_second_slot_settle_a_row() throws SQLException {
    database.run("SELECT pg_create_logical_replication_slot('second', 'pgoutput')");
    Event.numbered(database.admin(), "outbox_write", 1);
    List<Map<String, String>> rows = DecodedInserts.next(database.admin(), "second", "outbox");

    CdcRelay.settle(database.admin(), "second", "public.outbox", rows);

    assertThat(rows).hasSize(1);
    assertThat(database.texts(ROWS)).containsExactly("1|f");
    assertThat(database.texts("SELECT is_served FROM outbox_cdc_outboxes('second', 'outbox')"))
        .containsExactly("f");
  }

  @ParameterizedTest
  @ValueSource(strings = {"RETURN NULL", "RAISE 'secret'"})
  void should_not_resend_a_row_that_a_trigger_keeps_and_delete_it_later(String body)
      throws SQLException {
    database.run(
        "CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN %s; END$$"
            .formatted(body),
        "CREATE TRIGGER keep BEFORE DELETE ON outbox FOR EACH ROW EXECUTE FUNCTION keep()");
    Event.numbered(database.admin(), "outbox_write", 1);
    assertThat(CdcRelay.deliver(database.admin())).containsExactly("1");
    database.dropSlot();

    assertThat(CdcRelay.deliverFromTable(database.admin())).isEmpty();
    assertThat(database.texts(ROWS)).containsExactly("1|f");
    assertThat(database.texts("SELECT reason FROM outbox_unsettled"))
        .singleElement()
        .asString()
        .doesNotContain("secret");

    database.run("DROP TRIGGER keep ON outbox", "SELECT outbox_cdc_tidy('outbox', 100)");
    assertThat(database.texts(ROWS)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SELECT pg_drop_replication_slot('outbox')",
        "SELECT pg_replication_slot_advance('outbox', pg_current_wal_lsn())",
        "DROP PUBLICATION outbox",
        "ALTER PUBLICATION outbox DROP TABLE outbox; ALTER PUBLICATION outbox ADD TABLE outbox"
      })
  void should_offer_the_rows_from_the_table_when_the_slot_may_have_missed_them(String fault)
      throws SQLException {
    Event.numbered(database.admin(), "outbox_write", 1);
    Event.numbered(database.admin(), "outbox_append", 2);

    database.run(fault);
    Event.numbered(database.admin(), "outbox_write", 3);

    assertThat(CdcRelay.deliverFromTable(database.admin())).containsExactly("1", "2", "3");
    assertThat(database.texts(ROWS)).containsExactly("2|t");
  }

  @Test
  void should_write_rows_that_are_marked_under_polling() throws SQLException {
    database.run("SELECT outbox_set_relay('polling')");

    for (Way way : Way.values()) {
      way.send(database.admin(), anEvent());
    }

    assertThat(database.texts("SELECT transient FROM outbox")).hasSize(5).containsOnly("null");
  }
}
