package org.outboxconnect.operations.internal.install;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.operations.internal.UserDatabase;
import org.outboxconnect.operations.internal.server.Sql;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.WorkFolder;

/** {@code install} and the other commands on the schema of 0.8.0, which has events in its slot. */
@Tag("extended")
class UpgradeIT {

  private static final int RELEASED = 32;
  private static final String VERSION = "SELECT outbox_installed_version()";

  @RegisterExtension final Installation shop = new Installation();

  @BeforeEach
  void installRelease() throws SQLException {
    InstallDatabaseIT.installReleased(shop, RELEASED);
    shop.createRelayUser();
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3, 4, 5, 6, 7, 8, 9})
  void should_deliver_everything_when_it_is_repeated_after_an_abort(int step) throws Exception {
    shop.start(shop.releasedDebezium());
    shop.write(1, 1);
    shop.delivered(1);
    shop.rest().pause(shop.name());
    shop.write(2, 3);

    shop.ctl().abortBeforeStep(step, "install", "--yes");
    shop.write(4, 5);
    assertThat(shop.ctl().run("install", "--yes").exits(0).text())
        .doesNotContain("may have been lost");

    shop.write(6, 6);
    assertThat(shop.delivered(6)).containsExactly("1", "2", "3", "4", "5", "6");
    shop.await("SELECT relay = 'cdc' AND pending_rows = 0 AND problem IS NULL FROM outbox_status");
  }

  @Test
  void should_refuse_while_an_unknown_connector_reads_the_slot() throws Exception {
    shop.start(shop.releasedDebezium());
    shop.await("SELECT active FROM pg_replication_slots WHERE slot_name = 'outbox'");
    Ctl alone = shop.ctl().withoutConnect();

    assertThat(alone.run("install", "--yes").exits(1).err())
        .contains("is being read", "--connect", "spec.state: stopped");
    assertThat(alone.run("install", "--print-sql").exits(0).err()).contains("Stop its connector");
    assertThat(shop.ctl().run("install", "--dry-run").exits(0).out())
        .containsSubsequence(
            "V33 to V36", "Stop connector", "drop slot outbox", "V37", "OutboxCdcSource", "Resume");
    assertThat(shop.texts(VERSION)).containsExactly("" + RELEASED);

    shop.stopConnector();
    shop.write(1, 2);
    assertThat(alone.run("install", "--yes").exits(0).out()).contains("retained");
    assertThat(shop.texts("SELECT payload FROM outbox WHERE transient ORDER BY position"))
        .containsExactly("1", "2");
  }

  @Test
  void should_convert_every_outbox_even_without_its_publication_or_owner() throws Exception {
    shop.run("SELECT outbox_create('public', 'second', 'second', 'second')");
    InstallDatabaseIT.administerReleased(shop, "second");
    shop.run("SELECT outbox_set_relay('cdc')");
    shop.write(1, 2);
    shop.run("SELECT second_write('order', 'a', 'Placed', '3')", "DROP PUBLICATION outbox");
    shop.run("ALTER TABLE second OWNER TO CURRENT_USER");

    shop.ctl().withoutConnect().run("install", "--yes").exits(0);

    assertThat(shop.texts("SELECT concat(pending_rows, problem) FROM outbox_status ORDER BY 1"))
        .containsExactly("1", "2");
  }

  @Test
  void should_save_the_events_of_a_slot_that_an_older_server_cannot_decode() throws Exception {
    try (WorkFolder folder = WorkFolder.create();
        PostgresServer server = UserDatabase.startServer(folder)) {
      UserDatabase old = UserDatabase.create(server, "old");
      for (SchemaScripts.Script script : SchemaScripts.OUTBOX.scripts().subList(0, RELEASED)) {
        old.run(script.text());
      }
      old.run(Sql.files("outbox", OutboxSetup.ROLES).toArray(String[]::new));
      old.run(
          "CREATE PUBLICATION outbox FOR TABLE outbox, outbox_heartbeat WITH (publish = 'insert')",
          "SELECT pg_create_logical_replication_slot('outbox', 'pgoutput')",
          "SELECT outbox_slot_made(), outbox_set_relay('cdc')",
          "SELECT outbox_write('order', 'a', 'Placed', '1')",
          "DROP PUBLICATION outbox");
      old.run("SELECT outbox_write('order', 'a', 'Placed', '2')");

      assertThat(old.ctl().run("install", "--yes").exits(0).err()).contains("is undecodable");

      assertThat(old.texts("SELECT payload FROM outbox WHERE transient ORDER BY position"))
          .containsExactly("1", "2");
    }
  }

  @Test
  void should_keep_the_slot_when_an_obstacle_stops_it_until_that_is_accepted() throws Exception {
    shop.run("CREATE UNIQUE INDEX once ON outbox (aggregate_id)");
    Ctl alone = shop.ctl().withoutConnect();

    assertThat(alone.run("install", "--yes").exits(1).err())
        .contains("index public.once", "outbox.keep_constraints");
    assertThat(shop.texts("SELECT outbox_relay_obstacle()")).containsOnlyNulls();

    alone.with("PGOPTIONS", "-c outbox.keep_constraints=on").run("install", "--yes").exits(0);
  }

  @Test
  void should_name_install_in_the_commands_that_need_the_conversion() throws Exception {
    for (String command :
        List.of(
            "status",
            "doctor",
            "spill --yes",
            "drop-slot --yes",
            "recover --yes",
            "uninstall --yes")) {
      assertThat(shop.ctl().withoutConnect().run(command.split(" ")).exits(1).text())
          .as(command)
          .contains(
              command.startsWith("uninstall") ? "older than V46" : "older than V37",
              "outboxctl install");
    }

    assertThat(shop.texts("SELECT 1 FROM pg_replication_slots WHERE slot_name = 'outbox'"))
        .isNotEmpty();
  }

  @Test
  void should_foresee_that_a_view_of_the_status_stops_it() throws Exception {
    Ctl alone = shop.ctl().withoutConnect();
    assertThat(alone.run("install", "--dry-run").exits(0).text()).doesNotContain("will refuse");

    shop.run("CREATE VIEW dashboard AS SELECT relay FROM outbox_status");

    assertThat(alone.run("install", "--dry-run").exits(0).text())
        .contains("V39 will refuse", "dashboard");
  }

  @Test
  void should_repair_a_truncated_registry_before_the_upgrade() throws Exception {
    shop.write(1, 1);
    shop.run("TRUNCATE outbox_registry, outbox_marks CASCADE");

    shop.ctl().withoutConnect().run("install", "--yes").exits(0);

    assertThat(shop.texts("SELECT concat(pending_rows, problem) FROM outbox_status"))
        .containsExactly("1");
  }
}
