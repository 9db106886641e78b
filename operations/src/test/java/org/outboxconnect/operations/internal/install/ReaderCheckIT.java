package org.outboxconnect.operations.internal.install;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.operations.internal.cli.Json;
import org.outboxconnect.operations.internal.server.Sql;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.process.Wait;

/** {@code install} on the schema of 0.10.0. */
@Tag("extended")
class ReaderCheckIT {

  private static final String VERSION = "SELECT outbox_installed_version()";

  @RegisterExtension final Installation shop = new Installation();

  private void installReleased() throws SQLException {
    InstallDatabaseIT.apply(shop, SchemaScripts.OUTBOX.scripts().subList(0, 42));
    shop.run(
        Sql.files("outbox", OutboxSetup.ROLES, "admin/2_publication.sql").toArray(String[]::new));
    shop.run(
        "SELECT pg_create_logical_replication_slot('outbox', 'pgoutput')",
        "SELECT outbox_start_baselines('outbox'), outbox_cdc_register('outbox', 'outbox')");
    shop.createRelayUser();
  }

  @Test
  void should_name_all_obstacles_before_its_first_change() throws SQLException {
    installReleased();
    shop.run(
        "CREATE TABLE orders (id text PRIMARY KEY)",
        "ALTER TABLE outbox ADD CONSTRAINT of_order FOREIGN KEY (aggregate_id) REFERENCES orders ON DELETE CASCADE",
        "ALTER SEQUENCE outbox_position_seq CACHE 20",
        "ALTER TABLE outbox ENABLE ROW LEVEL SECURITY",
        "CREATE FUNCTION audits() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END'",
        "CREATE TRIGGER audit AFTER INSERT ON outbox FOR EACH ROW EXECUTE FUNCTION audits()",
        "CREATE PUBLICATION reporting FOR ALL TABLES",
        "CREATE TABLE own (LIKE outbox); ALTER PUBLICATION outbox ADD TABLE own",
        "SELECT pg_create_logical_replication_slot('second', 'pgoutput')",
        """
        SELECT outbox_cdc_held_begin('second', md5('')::uuid), outbox_cdc_hold('second', md5('')::uuid, jsonb_build_array(jsonb_build_object(
          'id', gen_random_uuid(), 'table_name', 'public.outbox', 'lsn', '0/1', 'hash', 1, 'topic', 't', 'state', 'parked',
          'names', ARRAY['payload'], 'types', ARRAY['JSON'], 'texts', ARRAY['1'])))
        """);
    Ctl alone = shop.ctl().withoutConnect().withoutKafka();

    assertThat(alone.run("install", "--yes").exits(1).err())
        .contains(
            "foreign key of_order",
            "ALTER SEQUENCE outbox_position_seq CACHE 1",
            "Role [test_relay] may not read every row",
            "also has the outbox own",
            "trigger audit of public.outbox",
            "V45__restored_rows.sql`",
            "Slot [second] has held events",
            "slot [second] can no longer park",
            "Events wait until the workers have the plugin of this release");
    assertThat(shop.texts(VERSION)).containsExactly("42");

    alone.run("parked", "discard", "--all", "--yes").exits(0);
    shop.run(
        "ALTER TABLE outbox DROP CONSTRAINT of_order, DISABLE ROW LEVEL SECURITY",
        "ALTER SEQUENCE outbox_position_seq CACHE 1",
        "DROP PUBLICATION reporting",
        "ALTER PUBLICATION outbox DROP TABLE own");
    assertThat(alone.run("install", "--yes").exits(0).text())
        .contains("is installed")
        .doesNotContain("may not read");
  }

  @Test
  void should_keep_the_slot_until_the_upgrade() throws SQLException {
    installReleased();
    for (String command : List.of("spill", "drop-slot", "uninstall")) {
      assertThat(shop.ctl().withoutConnect().run(command, "--yes").exits(1).err())
          .contains("older than V46", "outboxctl install");
    }
    assertThat(shop.texts("SELECT slot_name FROM pg_replication_slots")).contains("outbox");
  }

  @Test
  void should_refuse_a_worker_with_the_earlier_plugin() throws Exception {
    installReleased();
    HttpServer worker =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    worker.createContext(
        "/",
        exchange -> {
          exchange.sendResponseHeaders(200, 0);
          Json.MAPPER.writeValue(
              exchange.getResponseBody(),
              exchange.getRequestURI().getPath().equals("/connector-plugins")
                  ? List.of(Map.of("class", Deployment.CDC_SOURCE, "version", "0.10.0"))
                  : Map.of());
          exchange.close();
        });
    worker.start();
    try {
      String url = "http://127.0.0.1:" + worker.getAddress().getPort();

      assertThat(
              shop.ctl()
                  .withoutKafka()
                  .with("OUTBOXCTL_CONNECT", url)
                  .run("install", "--yes")
                  .exits(1)
                  .err())
          .contains("plugin of release 0.10.0", "replace the plugin");
    } finally {
      worker.stop(0);
    }
    assertThat(shop.texts(VERSION)).containsExactly("42");
  }

  @Test
  void should_restart_the_new_connector_that_has_failed_on_the_earlier_schema()
      throws SQLException {
    // The worker accepts a connector only for a current schema.
    shop.installSchema();
    shop.start(shop.connector("outbox-cdc.json"));
    shop.stopConnector();
    shop.rest().deleteOffsets(shop.name());
    shop.run(
        "SELECT pg_drop_replication_slot('outbox')",
        "DROP PUBLICATION outbox; DROP SCHEMA public CASCADE; CREATE SCHEMA public");
    installReleased();
    shop.write(1, 2);
    shop.rest().resume(shop.name());
    Wait.require(
        "the task to fail", Installation.DEADLINE, () -> shop.rest().status(shop.name()).failed());

    shop.run("ALTER TABLE outbox ENABLE ROW LEVEL SECURITY");
    assertThat(shop.ctl().run("install", "--yes").exits(1).err())
        .contains("BYPASSRLS", "Nothing was changed");
    shop.run("ALTER TABLE outbox DISABLE ROW LEVEL SECURITY");

    assertThat(shop.ctl().run("install", "--yes", "--test-event").exits(0).out())
        .contains("was delivered");
    assertThat(shop.delivered(2)).containsExactly("1", "2");
  }
}
