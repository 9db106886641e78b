package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the registry remembers, and how housekeeping and outbox_status use it. */
@Tag("extended")
class RegistryIT {

  private static final String UNPUBLISHED = "SELECT payload FROM outbox WHERE published_at IS NULL";
  private static final String HOURS =
      "SELECT floor(extract(epoch FROM max_event_age) / 3600) FROM outbox_status";

  private TestDatabase database;
  private Connection admin;

  @BeforeEach
  void create() throws SQLException {
    database = TestDatabase.withOutbox(19);
    admin = database.admin();
  }

  @AfterEach
  void drop() throws SQLException {
    database.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"outbox_create", "outbox_create_partitioned"})
  void should_keep_the_arguments_that_a_later_call_omits(String function) throws SQLException {
    String call = "SELECT " + function + "('public', 'events'%s)";
    database.run(
        call.formatted(", slot_name => 's', publication_name => 'p', shards => 3"),
        call.formatted(", shards => 2"),
        call.formatted(""),
        "SET outbox.table_name = events");

    SchemaScripts.ADMIN.apply(admin);

    Event.numbered(admin, "events_append", 1);
    assertThat(database.texts("SELECT slot_name FROM pg_replication_slots ORDER BY 1"))
        .containsExactly("s_2_0", "s_2_1");
    assertThat(database.texts("SELECT pubname FROM pg_publication ORDER BY 1"))
        .containsExactly("p_2_0", "p_2_1");
  }

  @Test
  void should_not_let_a_slot_settle_the_rows_of_a_polled_outbox() throws SQLException {
    SchemaScripts.ADMIN.apply(admin);
    database.run("SELECT outbox_polling_register('outbox')");
    Event.numbered(admin, "outbox_write", 1);

    assertThat(CdcRelay.deliver(admin)).containsExactly("1");

    assertThat(database.texts(UNPUBLISHED)).containsExactly("1");
  }

  @Test
  void should_keep_every_row_from_the_second_kind_of_relay_until_the_switch_ends()
      throws SQLException {
    SchemaScripts.ADMIN.apply(admin);
    CdcRelay.register(admin);
    database.run("SELECT outbox_polling_register('outbox')");
    CdcRelay.register(admin);
    Event.numbered(admin, "outbox_write", 1);
    assertThat(database.texts("SELECT relay, problem FROM outbox_status").get(0))
        .startsWith("switching|")
        .contains("outbox_set_relay");

    database.run("SELECT outbox_set_relay('cdc')");
    Event.numbered(admin, "outbox_write", 2);

    assertThat(database.texts(UNPUBLISHED)).containsExactly("1", "2");
    assertThat(CdcRelay.deliver(admin)).containsExactly("1", "2");
    assertThat(database.texts(UNPUBLISHED)).isEmpty();
  }

  @Test
  void should_report_the_age_of_the_confirmed_heartbeat_of_the_slowest_shard() throws SQLException {
    database.run(Shards.create(2));
    SchemaScripts.ADMIN.apply(admin);
    assertThat(database.texts(HOURS)).containsExactly("null");

    database.run(
        "SELECT outbox_cdc_register('outbox_2_0', 'outbox_2_0')",
        "UPDATE outbox_registry SET relay_since = now() - interval '5 hours'");
    assertThat(database.texts(HOURS)).containsExactly("5");

    beatAndConfirm("outbox_2_0", "outbox_2_1");
    database.run(
        "UPDATE outbox_heartbeat SET beat_at = beat_at - interval '2 hours'",
        "SELECT outbox_beat('outbox_2_1')");
    beatAndConfirm("outbox_2_0");
    assertThat(database.texts(HOURS)).containsExactly("2");

    beatAndConfirm("outbox_2_1", "outbox_2_1");
    assertThat(database.texts(HOURS)).containsExactly("0");
    assertThat(database.texts("SELECT 1 FROM outbox_heartbeat WHERE slot_name = 'outbox_2_1'"))
        .hasSize(2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"unknown", "polling"})
  void should_report_the_age_of_a_row_that_is_waiting(String relay) throws SQLException {
    database.run("SELECT outbox_set_relay('%s')".formatted(relay));
    Event.numbered(admin, "outbox_write", 1);
    database.run("UPDATE outbox SET created_at = now() - interval '3 hours'");
    assertThat(database.texts(HOURS)).containsExactly("3");

    database.run("UPDATE outbox SET published_at = now()");
    assertThat(database.texts(HOURS)).containsExactly(relay.equals("unknown") ? "null" : "0");
  }

  @Test
  void should_take_the_age_from_an_acknowledged_heartbeat_and_prune_the_older_ones()
      throws SQLException {
    database.run(Shards.create(2));
    SchemaScripts.ADMIN.apply(admin);
    String hours =
        "SELECT slots, extract(hour FROM relay_delay), extract(hour FROM heartbeat_age)"
            + " FROM outbox_status";
    database.run("SELECT outbox_beat('outbox_2_0')");
    assertThat(database.texts(hours)).containsExactly("{outbox_2_0,outbox_2_1}|null|null");

    database.run(
        "SELECT outbox_beat('outbox_2_1')",
        "UPDATE outbox_heartbeat SET beat_at = beat_at - interval '5 hours'",
        "SELECT outbox_beat('outbox_2_0', now())");
    assertThat(database.texts(hours).get(0)).endsWith("|5|5");

    database.run(
        "SELECT outbox_beat('outbox_2_1', now() - interval '2 hours')",
        "SELECT outbox_beat('outbox_2_1', now() + interval '1 hour')");
    assertThat(database.texts(hours).get(0)).endsWith("|2|0");
    assertThat(database.texts("SELECT 1 FROM outbox_heartbeat")).hasSize(3);
  }

  @Test
  void should_count_what_waits_behind_a_parked_event_towards_the_delay() throws SQLException {
    String insert =
        "INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload, created_at)"
            + " SELECT gen_random_uuid(), 'order', '%s', 'x', '{}', now() - interval '%d hours'"
            + " FROM generate_series(1, %d)";
    String status =
        "SELECT extract(hour FROM max_event_age), extract(hour FROM relay_delay), parked_events,"
            + " parked_reason, parked_event_id = (SELECT event_id FROM outbox_parked)"
            + " FROM outbox_status";
    database.run("SELECT outbox_set_relay('polling')", insert.formatted("a", 5, 1));
    assertThat(database.texts(status)).containsExactly("5|5|0|null|null");

    database.run(
        "INSERT INTO outbox_parked (event_id, aggregate_type, aggregate_id, reason, state)"
            + " SELECT id, 'order', 'a', 'refused', 'parked' FROM outbox ORDER BY position LIMIT 1");
    assertThat(database.texts(status)).containsExactly("5|0|1|refused|t");

    database.run(insert.formatted("a", 2, 1), "SET default_transaction_read_only = on");
    assertThat(database.texts(status)).containsExactly("5|2|1|refused|t");
    database.run("RESET default_transaction_read_only");
  }

  @Test
  void should_report_the_pending_rows_and_the_size_of_the_table() throws SQLException {
    database.run("SELECT outbox_set_relay('cdc')", Backlog.write("outbox_write", 12_000));

    assertThat(
            database.texts(
                "SELECT pending_rows, table_bytes = pg_total_relation_size('outbox') FROM outbox_status"))
        .containsExactly("12000|t");
  }

  @Test
  void should_report_rows_that_wait_beside_a_slot_without_a_registered_relay() throws SQLException {
    SchemaScripts.ADMIN.apply(admin);
    Event.numbered(admin, "outbox_write", 1);
    assertThat(database.texts("SELECT problem_code FROM outbox_status")).containsExactly("null");

    database.run("UPDATE outbox SET created_at = now() - interval '11 minutes'");

    assertThat(database.texts("SELECT problem_code FROM outbox_status"))
        .containsExactly("relay_unknown");
  }

  @Test
  void should_add_up_reports_and_clear_only_the_quarantine() throws SQLException {
    String status =
        "SELECT publish_errors, last_publish_error, last_publish_error_at IS NULL,"
            + " quarantined_events FROM outbox_status";
    SchemaScripts.ADMIN.apply(admin);
    database.run(
        "SELECT outbox_set_relay('cdc')",
        "SET ROLE outbox_relay",
        "SELECT outbox_relay_report(NULL, 'outbox', 2, 'rejected', 0)",
        "SELECT outbox_relay_report(NULL, 'other', 1, 'of another slot', 0)",
        "SET ROLE outbox_poller",
        "SELECT outbox_relay_report('outbox', NULL, -1, NULL, 3)",
        "SET ROLE outbox_housekeeper");
    assertThat(database.texts(status)).containsExactly("2|rejected|f|3");

    assertThat(database.texts("SELECT outbox_clear_quarantine(), outbox_clear_quarantine()"))
        .containsExactly("t|f");
    assertThat(database.texts(status)).containsExactly("2|rejected|f|0");
    database.run("RESET ROLE");
  }

  private void beatAndConfirm(String... slots) throws SQLException {
    for (String slot : slots) {
      database.run("SELECT outbox_beat('%s')".formatted(slot));
      DecodedInserts.next(admin, slot, slot);
    }
  }
}
