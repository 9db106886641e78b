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
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.operations.internal.server.ConnectClient;
import org.outboxconnect.stack.process.Wait;

@Tag("extended")
class RecoverIT {

  @RegisterExtension final Installation shop = new Installation();

  @BeforeEach
  void install() throws SQLException {
    shop.installSchema();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ALTER PUBLICATION outbox SET (publish = 'update')",
        "ALTER PUBLICATION outbox DROP TABLE outbox",
        "ALTER PUBLICATION outbox SET TABLE outbox (id, aggregate_type, aggregate_id, event_type, payload, headers), outbox_heartbeat",
        "DROP PUBLICATION outbox"
      })
  void should_repair_a_publication_and_lose_nothing(String fault) throws Exception {
    shop.start(shop.connector("outbox-cdc.json"));
    shop.await("SELECT count(acknowledged) > 0 FROM outbox_heartbeat");
    assertThat(recover().exits(0).out()).contains("Nothing to do");
    shop.stopConnector();
    shop.write(1, 2);
    shop.run(fault);
    shop.write(3, 3);
    assertThat(shop.texts("SELECT problem_code FROM outbox_status").get(0))
        .startsWith("publication_");

    recover("--dry-run").exits(1);
    assertThat(recover().exits(0).text()).doesNotContain("may have been lost");

    shop.write(4, 4);
    assertThat(shop.delivered(4)).containsExactly("1", "2", "3", "4");
    shop.await(
        "SELECT pending_rows = 0 AND problem IS NULL AND possible_gap IS NULL FROM outbox_status");
  }

  @Test
  void should_name_a_row_filter_that_it_cannot_remove() throws Exception {
    shop.start(shop.connector("outbox-cdc.json"));
    shop.await("SELECT count(acknowledged) > 0 FROM outbox_heartbeat");
    shop.run("ALTER PUBLICATION outbox SET TABLE outbox WHERE (id IS NULL), outbox_heartbeat");

    assertThat(recover().exits(1).text()).contains("filters the rows", "remove the WHERE clause");
  }

  @Test
  void should_not_call_a_slot_working_whose_wal_files_were_deleted() throws Exception {
    shop.start(shop.connector("outbox-cdc.json"));
    shop.await("SELECT count(acknowledged) > 0 FROM outbox_heartbeat");
    shop.stopConnector();
    shop.write(1, 2);
    shop.run("SELECT pg_switch_wal()");
    shop.run("CHECKPOINT");
    shop.ctl().withoutConnect().run("recover", "--yes").exits(0);
    String firstFile =
        "SELECT current_setting('data_directory') || '/pg_wal/' || pg_walfile_name(restart_lsn) FROM pg_replication_slots WHERE slot_name = 'outbox'";
    Files.delete(Path.of(shop.texts(firstFile).get(0)));

    assertThat(shop.ctl().withoutConnect().run("recover", "--yes").exits(1).text())
        .contains("a file of its WAL is missing")
        .doesNotContain("working slot");
    assertThat(recover().exits(0).out()).contains("now has a working slot");

    assertThat(Path.of(shop.texts(firstFile).get(0))).exists();
    assertThat(shop.delivered(2)).containsExactly("1", "2");
  }

  @Test
  void should_leave_a_missing_slot_to_the_connector_and_resume_it() throws Exception {
    shop.start(shop.connector("outbox-cdc.json"));
    shop.await("SELECT active FROM pg_replication_slots WHERE slot_name = 'outbox'");
    shop.stopConnector();
    shop.write(1, 1);
    shop.run("SELECT pg_drop_replication_slot('outbox')");

    Ctl.Result alone = shop.ctl().withoutConnect().run("recover", "--yes").exits(1);
    assertThat(alone.text()).contains("Nothing to do", "creates a new slot by itself");
    assertThat(recover().exits(0).out()).contains("Resume").doesNotContain("Create");

    assertThat(shop.delivered(1)).containsExactly("1");
    shop.await("SELECT problem IS NULL AND possible_gap IS NULL FROM outbox_status");
  }

  @Test
  void should_stop_on_the_server_when_it_is_killed(@TempDir Path folder) throws Exception {
    String waiting =
        "EXISTS (SELECT FROM pg_stat_activity WHERE datname = current_database() AND wait_event = 'transactionid')";
    shop.run(
        "SELECT outbox_cdc_register('outbox', 'outbox')",
        "SELECT outbox_give_up_slots('outbox')",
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
  void should_report_the_gap_that_the_monitor_shows() throws Exception {
    shop.start(shop.connector("outbox-cdc.json"));
    shop.await("SELECT count(acknowledged) > 0 FROM outbox_heartbeat");
    shop.stopConnector();
    shop.run("UPDATE outbox_slots SET relay_cluster = 'the previous primary'");
    shop.rest().resume(shop.name());
    shop.await("SELECT possible_gap IS NOT NULL FROM outbox_status");
    shop.rest().awaitRunning(shop.name());

    Ctl.Result result = recover("--output=json").exits(1);

    assertThat(result.err()).contains("may have been lost", "outbox_clear_gap");
    assertThat(shop.texts("SELECT possible_gap FROM outbox_status"))
        .containsExactly(result.json().at("/outboxes/0/possible_gap").asText());
    shop.run("SELECT outbox_clear_gap()");
    assertThat(recover().exits(0).text()).contains("Nothing to do").doesNotContain("lost");
  }

  @Test
  void should_refuse_a_connector_of_debeziums_class() {
    shop.start(shop.releasedDebezium());

    assertThat(recover().exits(1).err()).contains("Debezium's own class", "outboxctl install");
  }

  /** The setting is a reference, because the shared worker would not accept it at creation. */
  @Test
  void should_delete_an_exactly_once_offset_from_another_history() throws Exception {
    Path mode = Installation.connect().secretsFolder().resolve("exactly-once");
    Files.writeString(mode, "requested");
    shop.start(
        shop.connector("outbox-cdc.json")
            .with("exactly.once.support", "${dir:%s:exactly-once}".formatted(mode.getParent())));
    shop.write(1, 1);
    Wait.require(
        "an offset",
        Installation.DEADLINE,
        () -> !shop.rest().offsets(shop.name()).findValues("lsn").isEmpty());
    shop.stopConnector();
    JsonNode offsets = shop.rest().offsets(shop.name());
    ((ObjectNode) offsets.at("/offsets/0/offset"))
        .put("outbox_run", UUID.randomUUID().toString())
        .put("outbox_number", 1);
    new ConnectClient(Installation.connect().worker(0).restUrl())
        .call("PATCH", ConnectorModel.path(shop.name()) + "/offsets", offsets);
    Files.writeString(mode, "required");
    shop.write(2, 2);
    shop.rest().resume(shop.name());
    Wait.require(
        "the task to fail", Installation.DEADLINE, () -> shop.rest().status(shop.name()).failed());

    assertThat(recover().exits(1).text())
        .contains("another WAL history", "delete its offsets", "may have been lost");

    Wait.require("event 2", Installation.DEADLINE, () -> shop.delivered(2).contains("2"));
  }

  @Test
  void should_resume_only_a_confirmed_connector() {
    shop.start(shop.connector("outbox-cdc.json").with("database.hostname", "localhost"));
    shop.stopConnector();

    assertThat(recover().exits(1).err()).contains("do not show whether", "--connector");
    assertThat(recover("--connector", "another").exits(2).err()).contains("[another]");
    assertThat(shop.rest().status(shop.name()).state()).isEqualTo("STOPPED");

    recover("--connector", shop.name()).exits(0);
    shop.rest().awaitRunning(shop.name());
  }

  @ParameterizedTest
  @ValueSource(strings = {"recover", "install"})
  void should_repair_a_truncation_of_all_tables_with_one_command(String command) throws Exception {
    shop.start(shop.connector("outbox-cdc.json"));
    shop.write(1, 1);
    shop.delivered(1);
    shop.await("SELECT pending_rows = 0 FROM outbox_status");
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
    shop.write(2, 2);

    shop.ctl().run(command, "--yes").exits(0);

    shop.write(3, 3);
    assertThat(shop.delivered(3)).containsExactly("1", "2", "3");
    shop.await("SELECT relay = 'cdc' AND problem IS NULL FROM outbox_status");
  }

  @Test
  void should_replace_only_the_missing_shard() throws Exception {
    shop.run(
        "SELECT pg_drop_replication_slot('outbox')",
        "DROP PUBLICATION outbox",
        "SELECT outbox_create('public', 'outbox', shards => 2)");
    shop.ctl().withoutConnect().run("install", "--yes").exits(0);
    shop.run(
        "SELECT outbox_write('order', n::text, 'Placed', '{}') FROM generate_series(1, 20) AS n");
    String events =
        "SELECT count(*) FROM outbox_read_slot('outbox_2_0', 'outbox_2_0', pg_current_wal_flush_lsn(), current_user, ARRAY['outbox'::regclass::oid])";
    List<String> before = shop.texts(events);
    shop.run("SELECT pg_drop_replication_slot('outbox_2_1')", "DROP PUBLICATION outbox_2_1");

    assertThat(shop.ctl().withoutConnect().run("recover", "--yes").exits(0).out())
        .contains("Create what is missing");

    assertThat(shop.texts(events)).isEqualTo(before).doesNotContain("0");
    assertThat(shop.texts("SELECT outbox_relay_obstacle() IS NULL")).containsExactly("t");
  }

  private Ctl.Result recover(String... arguments) {
    return shop.ctl()
        .run(
            Stream.concat(Stream.of("recover", "--yes"), Stream.of(arguments))
                .toArray(String[]::new));
  }
}
