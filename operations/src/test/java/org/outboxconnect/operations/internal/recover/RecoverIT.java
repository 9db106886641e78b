package org.outboxconnect.operations.internal.recover;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.operations.internal.cli.Json;
import org.outboxconnect.operations.internal.server.ConnectClient;
import org.outboxconnect.stack.process.Wait;

@Tag("extended")
class RecoverIT {

  private static final String RELEASED =
      "SELECT NOT bool_or(active) FROM pg_replication_slots WHERE database = current_database()";

  @RegisterExtension final Installation shop = new Installation();

  @BeforeEach
  void install() throws SQLException {
    shop.installSchema();
  }

  @Test
  void should_keep_a_slot_with_events_and_report_a_dropped_one() throws Exception {
    shop.start(shop.connector("outbox-cdc.json"));
    shop.await("SELECT count(acknowledged) > 0 FROM outbox_heartbeat");
    assertThat(recover().exits(0).out()).contains("Nothing to do");

    stop();
    write(1, 2);
    shop.run("ALTER PUBLICATION outbox SET (publish = 'update')");
    write(3, 3);
    recover("--dry-run").exits(1);
    recover().exits(0);
    assertThat(delivered(3)).containsExactlyInAnyOrder("1", "2", "3");

    shop.await("SELECT fallback_rows = 0 FROM outbox_status");
    stop();
    shop.run("SELECT outbox_clear_gap()", "SELECT pg_drop_replication_slot('outbox')");
    write(4, 4);
    shop.run("SELECT outbox_append('%s', 'a', 'Placed', '5')".formatted(shop.name()));
    JsonNode result = recover("--output=json").exits(0).json().at("/outboxes/0");
    shop.await(
        "SELECT max(acknowledged) > min(possible_gap_at) FROM outbox_heartbeat, outbox_registry");
    String period = "(between %s and 20".formatted(result.path("delivered_until").asText());
    assertThat(recover().exits(0).err()).contains(period);
    assertThat(shop.ctl().run("status").exits(1).out()).contains(period);

    assertThat(result.path("possible_gap").asText()).contains("slot \"outbox\"");
    assertThat(Instant.parse(result.path("delivered_until").asText())).isBefore(Instant.now());
    assertThat(delivered(5)).endsWith("4", "5");
  }

  @Test
  void should_stop_on_the_server_when_it_is_killed(@TempDir Path folder) throws Exception {
    String waiting =
        "EXISTS (SELECT FROM pg_stat_activity WHERE datname = current_database() AND wait_event = 'transactionid')";
    shop.run(
        "SELECT outbox_cdc_register('outbox', 'outbox', true)",
        "SELECT pg_drop_replication_slot('outbox')");
    try (Connection open = shop.dataSource().getConnection();
        Statement statement = open.createStatement()) {
      statement.execute("BEGIN; SELECT pg_current_xact_id()");
      Process recover =
          shop.ctl().withoutConnect().start(folder.resolve("log"), "recover", "--yes");
      shop.await("SELECT " + waiting);

      recover.destroyForcibly().waitFor();

      shop.await(
          "SELECT NOT %s AND NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = 'outbox')"
              .formatted(waiting));
    }
    assertThat(shop.ctl().withoutConnect().run("recover", "--yes").exits(0).out())
        .contains("Create what is missing");
  }

  @Test
  void should_report_the_restored_copies_and_mark_their_number_as_an_estimate() throws Exception {
    String beat =
        "SELECT outbox_beat('outbox', now()) FROM set_config('outbox.healthy_age', '25 s', true)";
    shop.run(
        "SELECT outbox_cdc_register('outbox', 'outbox', true)",
        "SELECT outbox_set_copy_after('0s')",
        beat);
    shop.run(
        "SELECT count(outbox_write('order', 'a', 'Placed', '1')) FROM generate_series(1, 10500)",
        "SELECT pg_drop_replication_slot('outbox')");
    Ctl ctl = shop.ctl().withoutConnect();

    JsonNode recovered = ctl.run("recover", "--yes", "--output=json").exits(0).json();

    assertThat(recovered.path("restored_copies").asLong()).isEqualTo(10_500);
    assertThat(ctl.run("status").out())
        .containsPattern("UNFINISHED.CHECK\\s+public.outbox +fallback +rows_missed");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "true | DROP PUBLICATION outbox",
        "false | ALTER PUBLICATION outbox DROP TABLE outbox; ALTER PUBLICATION outbox ADD TABLE outbox",
        "true | UPDATE outbox_slots SET relay_cluster = 'the previous primary'"
      })
  void should_report_the_gap_that_the_monitor_will_show(boolean hasPeriod, String fault)
      throws Exception {
    shop.start(shop.connector("outbox-cdc.json"));
    shop.await("SELECT count(acknowledged) > 0 FROM outbox_heartbeat");
    stop();
    shop.run(fault);
    write(1, 1);

    Ctl.Result result = recover("--output=json").exits(0);

    delivered(1);
    String shown = shop.texts("SELECT possible_gap FROM outbox_status").get(0);
    JsonNode reported = result.json().at("/outboxes/0");
    assertThat(shown).isNotNull();
    assertThat(result.err()).contains("may have lost").doesNotContain("No loss");
    // After a promotion, the period ends when the connector registers again.
    assertThat(shown)
        .startsWith(reported.path("possible_gap").asText().replaceFirst("Z and .*", ""));
    assertThat(shown.contains("between " + reported.path("delivered_until").asText()))
        .isEqualTo(hasPeriod);
    assertThat(reported.hasNonNull("delivered_until")).isEqualTo(hasPeriod);
    shop.run("SELECT outbox_clear_gap()");
    assertThat(recover().exits(0).text()).contains("Nothing to do").doesNotContain("lost");
  }

  @Test
  @Tag("soak")
  void should_report_the_gap_while_the_table_is_outside_the_publication() throws Exception {
    should_report_the_gap_that_the_monitor_will_show(
        false, "ALTER PUBLICATION outbox DROP TABLE outbox");
  }

  @Test
  void should_reset_Debezium_when_its_slot_was_recreated_or_its_offset_is_beyond_the_WAL()
      throws Exception {
    shop.start(shop.connector("outbox-debezium.json"));
    write(1, 1);
    Wait.require(
        "an offset",
        Installation.DEADLINE,
        () -> !shop.rest().offsets(shop.name()).findValues("lsn").isEmpty());
    assertThat(recover().exits(0).out()).contains("Nothing to do");
    stop();
    shop.run("SELECT pg_drop_replication_slot('outbox')");
    write(2, 2);
    shop.run("SELECT pg_create_logical_replication_slot('outbox', 'pgoutput')");
    write(3, 3);
    shop.rest().resume(shop.name());
    Wait.require(
        "the task to fail", Installation.DEADLINE, () -> shop.rest().status(shop.name()).failed());

    assertThat(recover("--delete-resent").exits(0).err()).contains("may have lost");

    assertThat(delivered(3)).containsExactlyInAnyOrder("1", "2", "3");
    assertThat(shop.texts("SELECT id FROM outbox")).isEmpty();
    stop();
    String offset =
        "{\"offsets\": [{\"partition\": {\"server\": \"outbox\"}, \"offset\": {\"lsn\": 999999999999}}]}";
    new ConnectClient(Installation.connect().worker(0).restUrl())
        .call("PATCH", ConnectorModel.path(shop.name()) + "/offsets", Json.MAPPER.readTree(offset));
    write(4, 4);
    assertThat(recover().exits(0).out()).contains("beyond the end of the WAL");
    assertThat(delivered(4)).endsWith("4");
  }

  /** The setting is a reference, because the shared worker would not accept it at creation. */
  @Test
  void should_delete_an_exactly_once_offset_from_another_history() throws Exception {
    Path mode = Installation.connect().secretsFolder().resolve("exactly-once");
    Files.writeString(mode, "requested");
    shop.start(
        shop.connector("outbox-cdc.json")
            .with("exactly.once.support", "${dir:%s:exactly-once}".formatted(mode.getParent())));
    write(1, 1);
    Wait.require(
        "an offset",
        Installation.DEADLINE,
        () -> !shop.rest().offsets(shop.name()).findValues("lsn").isEmpty());
    stop();
    JsonNode offsets = shop.rest().offsets(shop.name());
    ((ObjectNode) offsets.at("/offsets/0/offset"))
        .put("ts_usec", 1)
        .put("lsn", 999_999_999_999L)
        .put("lsn_commit", 999_999_999_999L);
    new ConnectClient(Installation.connect().worker(0).restUrl())
        .call("PATCH", ConnectorModel.path(shop.name()) + "/offsets", offsets);
    Files.writeString(mode, "required");
    write(2, 2);
    shop.rest().resume(shop.name());
    Wait.require(
        "the task to fail", Installation.DEADLINE, () -> shop.rest().status(shop.name()).failed());

    assertThat(recover().exits(0).out()).contains("another WAL history", "delete its offsets");

    Wait.require("event 2", Installation.DEADLINE, () -> delivered(2).contains("2"));
  }

  @Test
  void should_need_a_confirmed_connector_and_notice_an_operator_that_restarts_it()
      throws Exception {
    shop.start(shop.connector("outbox-debezium.json").with("database.hostname", "localhost"));
    stop();
    shop.run("SELECT pg_drop_replication_slot('outbox')");
    assertThat(recover().exits(1).err()).contains("do not show whether", "--connector");
    assertThat(shop.texts("SELECT 1 FROM pg_replication_slots WHERE database = current_database()"))
        .isEmpty();

    CompletableFuture<Ctl.Result> running;
    try (Connection open = shop.dataSource().getConnection();
        Statement statement = open.createStatement()) {
      statement.execute("BEGIN; SELECT txid_current()"); // holds up the creation of the slot
      running = CompletableFuture.supplyAsync(() -> recover("--connector", shop.name()));
      shop.await(
          "SELECT confirmed_flush_lsn IS NULL FROM pg_replication_slots WHERE database = current_database()");
      shop.rest().resume(shop.name());
      Wait.require(
          "the restart",
          Installation.DEADLINE,
          () ->
              shop.rest()
                  .get("/connectors/" + shop.name() + "/status")
                  .at("/connector/state")
                  .asText()
                  .equals("RUNNING"));
    }

    assertThat(running.get().exits(1).err())
        .contains("does not stay stopped", "spec.state: stopped");
    shop.await("SELECT active FROM pg_replication_slots WHERE database = current_database()");
    recover("--connector", shop.name()).exits(0);
  }

  @Test
  void should_announce_how_many_retained_rows_it_resends_and_the_risk() throws Exception {
    shop.run("SELECT outbox_set_relay('cdc')");
    shop.append(1, 290, 3);
    shop.run("SELECT pg_drop_replication_slot('outbox')");

    Ctl.Result plan = recover("--dry-run").exits(1);

    assertThat(plan.out()).contains("up to 290");
    assertThat(plan.err()).contains("arrive twice", "stop the writers");
    assertThat(recover().exits(0).out()).contains("Resent 290 row(s)");
  }

  @ParameterizedTest
  @ValueSource(strings = {"recover", "install"})
  void should_repair_a_truncation_of_all_tables_with_one_command(String command) throws Exception {
    shop.start(shop.connector("outbox-cdc.json"));
    write(1, 1);
    delivered(1);
    String truncate =
        "TRUNCATE "
            + shop.texts(
                    "SELECT string_agg(tablename, ', ') FROM pg_tables WHERE schemaname = 'public'")
                .get(0);
    // The connector's heartbeat locks these tables in another order. Give way instead of
    // deadlocking.
    Wait.require(
        "the truncation",
        Duration.ofSeconds(60),
        () -> {
          try {
            shop.run("BEGIN; SET LOCAL lock_timeout = '100ms'; " + truncate + "; COMMIT");
            return true;
          } catch (SQLException e) {
            assertThat(e.getSQLState()).isEqualTo("55P03");
            return false;
          }
        });
    write(2, 2);

    shop.ctl().run(command, "--yes").exits(0);

    write(3, 3);
    assertThat(delivered(3)).containsExactly("1", "2", "3");
    shop.await("SELECT relay = 'cdc' AND problem IS NULL FROM outbox_status");
  }

  @Test
  void should_replace_only_the_missing_shard() throws Exception {
    shop.run(
        "SELECT pg_drop_replication_slot('outbox')",
        "DROP PUBLICATION outbox",
        "SELECT outbox_create('public', 'outbox', shards => 2)",
        "DELETE FROM outbox_marks");
    shop.ctl().withoutConnect().run("install", "--yes").exits(0);
    shop.run(
        "SELECT outbox_write('order', n::text, 'Placed', '{}') FROM generate_series(1, 20) AS n");
    String events =
        "SELECT count(*) FROM outbox_read_slot('outbox_2_0', 'outbox_2_0', pg_current_wal_flush_lsn(), current_user, ARRAY['outbox'::regclass::oid])";
    List<String> before = shop.texts(events);
    shop.run("SELECT pg_drop_replication_slot('outbox_2_1')");

    assertThat(recover("--no-connector").exits(0).err()).contains("outbox_2_1");

    assertThat(shop.texts(events)).isEqualTo(before).doesNotContain("0");
    assertThat(shop.texts("SELECT outbox_relay_obstacle() IS NULL")).containsExactly("t");
  }

  private Ctl.Result recover(String... arguments) {
    return shop.ctl()
        .run(
            Stream.concat(Stream.of("recover", "--yes"), Stream.of(arguments))
                .toArray(String[]::new));
  }

  private void stop() {
    shop.rest().stop(shop.name());
    Wait.require(
        "the stop", Installation.DEADLINE, () -> shop.rest().status(shop.name()).tasks().isEmpty());
    shop.await(RELEASED);
  }

  private void write(int from, int to) throws SQLException {
    for (int n = from; n <= to; n++) {
      shop.run("SELECT outbox_write('%s', 'a', 'Placed', '%d')".formatted(shop.name(), n));
    }
  }

  private List<String> delivered(int count) {
    Supplier<List<String>> values =
        () ->
            shop.records(shop.topic(), count).stream()
                .map(ConsumerRecord::value)
                .distinct()
                .toList();
    Wait.require(count + " events", Installation.DEADLINE, () -> values.get().size() >= count);
    return values.get();
  }
}
