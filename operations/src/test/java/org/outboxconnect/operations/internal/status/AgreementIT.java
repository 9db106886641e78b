package org.outboxconnect.operations.internal.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.diagnosis.internal.rules.Condition;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.stack.postgres.PgBouncer;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.testing.RequiredTool;

/** Checks that status and doctor fail for the conditions that the monitor's rules find. */
@Tag("extended")
class AgreementIT {

  @RegisterExtension final Installation db = new Installation();

  @Test
  void should_fail_for_a_recent_publish_error_unless_it_is_ignored() throws Exception {
    withSlotThatIsUpToDate();
    db.run(
        "UPDATE outbox_registry SET publish_errors = 1, publish_error = 'TimeoutException', publish_error_at = now() - interval '10 seconds'");

    for (String command : List.of("status", "doctor")) {
      assertThat(ctl().run(command).exits(1).out())
          .contains("TimeoutException", Condition.PUBLISH_ERRORS.runbook());
      assertThat(ctl().run(command, "--ignore", "publish-errors").exits(0).text())
          .doesNotContain("TimeoutException");
    }
  }

  @Test
  void should_report_a_cached_sequence_as_an_error() throws Exception {
    withSlotThatIsUpToDate();
    db.run("ALTER TABLE outbox ALTER position SET CACHE 100");

    assertThat(ctl().run("status").exits(1).out()).contains("sequence_cached", "sends no events");
    assertThat(ctl().run("doctor").exits(1).out()).containsPattern("ERROR +outbox-problem");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          sequence_restarted | INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload, position) OVERRIDING SYSTEM VALUE VALUES (gen_random_uuid(), 'order', '1', 'Placed', '{}', 500); SELECT setval('outbox_position_seq', 1)
          order_trigger_off  | ALTER TABLE outbox DISABLE TRIGGER outbox_order
          order_move_failed  | INSERT INTO outbox_unmoved VALUES ('outbox', now(), 1, 'P0001')
          """)
  void should_only_warn_of_a_fault_of_the_order(String code, String fault) throws Exception {
    withSlotThatIsUpToDate();
    db.run(fault);

    assertThat(ctl().run("status").exits(1).out())
        .contains(code, "out of order")
        .doesNotContain("outboxctl recover", "do what the problem says");
    assertThat(ctl().run("doctor").exits(1).out())
        .contains("WARNING outbox-problem", "out of order")
        .doesNotContain("outboxctl recover", "do what the problem says");
    assertThat(ctl().run("install", "--yes").exits(0).text()).contains("is installed");
  }

  @Test
  void should_only_warn_of_a_stalled_slot_while_events_are_on_time() throws Exception {
    withSlotThatIsUpToDate();
    db.run(
        "INSERT INTO outbox_slots (slot_name) VALUES ('outbox') ON CONFLICT DO NOTHING",
        "SELECT outbox_cdc_obstacle('outbox', 'it lags')");

    assertThat(ctl().run("status").exits(1).out()).contains("slot_stalled", "from the table");
    assertThat(ctl().run("doctor").exits(1).out())
        .contains("WARNING outbox-problem", "remove the obstacle")
        .doesNotContain("ERROR", "outboxctl recover");
    assertThat(ctl().run("recover", "--yes").exits(1).text())
        .contains("it lags")
        .doesNotContain("working slot");
    assertThat(ctl().run("install", "--yes").exits(0).text()).contains("is installed", "it lags");
  }

  @Test
  void should_not_blame_the_order_for_late_events() throws Exception {
    withSlotThatIsUpToDate();
    db.run(
        "ALTER TABLE outbox DISABLE TRIGGER outbox_order",
        "DELETE FROM outbox_heartbeat",
        "UPDATE outbox_registry SET relay_since = now() - interval '1 hour'");

    assertThat(ctl().run("doctor").exits(1).out())
        .contains("outbox-problem", "relay-delayed")
        .containsOnlyOnce("To repair it");
  }

  @Test
  void should_not_promise_delivery_from_the_table_when_the_connector_does_not_run()
      throws Exception {
    db.installSchema();
    db.start(db.connector("outbox-cdc.json"));
    db.await("SELECT relay = 'cdc' FROM outbox_status");
    db.stopConnector();
    db.run("SELECT pg_drop_replication_slot('outbox')");

    for (String command : List.of("status", "doctor")) {
      assertThat(db.ctl().run(command).exits(1).out())
          .contains("none is delivered until the connector runs", "connector-not-running")
          .doesNotContain("delivers from the table");
    }
  }

  @Test
  void should_keep_the_login_and_its_parameters_in_the_commands_of_advice() throws Exception {
    withSlotThatIsUpToDate();
    db.run("SELECT outbox_set_relay('cdc')", "SELECT pg_drop_replication_slot('outbox')");
    String url = db.url(db.postgres().user(), db.postgres().password()) + "?sslmode=disable";

    assertThat(ctl().run("status", "--url", url).text())
        .containsPattern(
            "`outboxctl install --url [^`]*sslmode=disable&user=%s"
                .formatted(db.postgres().user()));
  }

  @Test
  void should_add_the_options_to_its_own_command_and_not_to_one_in_a_name() throws Exception {
    withSlotThatIsUpToDate();
    String url = db.url(db.postgres().user(), db.postgres().password());

    assertThat(ctl().run("status", "--url", url, "--outbox", "\"`outboxctl drop-slot`\"").text())
        .contains("outboxctl install --url ")
        .doesNotContain("outboxctl drop-slot --url");
  }

  @Test
  void should_say_that_a_connector_sends_a_backlog_while_its_slot_is_unused() throws Exception {
    withSlotThatIsUpToDate();
    assertThat(ctl().run("status").text()).doesNotContain("sending a backlog");

    db.run("SELECT outbox_beat('outbox', clock_timestamp())");

    assertThat(ctl().run("status").exits(0).out()).contains("sending a backlog");
  }

  @Test
  void should_name_the_transaction_that_takes_a_slot_towards_its_limit() throws Exception {
    withSlotThatIsUpToDate();
    try (Connection open = db.dataSource().getConnection();
        Statement statement = open.createStatement()) {
      db.run("ALTER SYSTEM SET max_slot_wal_keep_size = '96MB'", "SELECT pg_reload_conf()");
      open.setAutoCommit(false);
      statement.execute("SET application_name = 'nightly-import `outboxctl drop-slot`'");
      statement.execute("CREATE TABLE imported AS SELECT 1");
      assertThat(ctl().run("doctor").text()).doesNotContain("nightly-import");
      for (int segment = 0; segment < 5; segment++) {
        db.run("SELECT outbox_beat('outbox')", "SELECT pg_switch_wal()");
      }
      confirmEverything();

      assertThat(ctl().run("doctor").exits(1).out())
          .contains("nightly-import", Condition.TRANSACTION_PINNED.runbook());
      String url = db.url(db.postgres().user(), db.postgres().password());
      assertThat(ctl().run("status", "--url", url).exits(1).out())
          .contains("nightly-import 'outboxctl drop-slot'");
      assertThat(ctl().run("doctor", "--ignore", "transaction-pinned").text())
          .doesNotContain("nightly-import", "no rule has that name");
    } finally {
      db.run("ALTER SYSTEM RESET max_slot_wal_keep_size", "SELECT pg_reload_conf()");
    }
  }

  @Test
  void should_diagnose_the_one_table_setup() throws Exception {
    createOneTable();
    assertThat(ctl().run("status").exits(1).out()).contains("the slot does not exist");
    assertThat(ctl().run("doctor").exits(1).out())
        .contains("the slot does not exist", "schema/one-table/repair.sql")
        .doesNotContain("not-installed");
    assertThat(ctl().run("recover", "--yes").exits(1).err())
        .contains("schema/one-table/repair.sql");

    db.run("SELECT pg_create_logical_replication_slot('outbox', 'pgoutput')");
    assertThat(ctl().run("doctor").exits(1).out()).contains("slot-inactive");

    db.run(
        "CREATE ROLE %s LOGIN REPLICATION PASSWORD '%s'"
            .formatted(db.name(), Installation.PASSWORD));
    db.start(db.connector("outbox-one-table.json").with("database.user", db.name()));
    db.await("SELECT active FROM pg_replication_slots WHERE slot_name = 'outbox'");
    assertThat(db.ctl().run("status").exits(0).out())
        .containsPattern("public.outbox +one_table +%s .RUNNING.".formatted(db.name()))
        .contains("Nothing needs attention");
    assertThat(db.ctl().run("doctor").exits(0).out()).contains("No findings", "Trends");
    assertThat(db.ctl().run("status", "--outbox", "outbox").exits(0).out())
        .containsPattern("public.outbox +one_table");
    db.ctl().run("status", "--outbox", "other").exits(2);
  }

  @Test
  void should_name_an_unlogged_partition_of_the_one_table_setup() throws Exception {
    createOneTable();
    db.run(
        "ALTER TABLE outbox RENAME TO template",
        "CREATE TABLE outbox (LIKE template INCLUDING ALL) PARTITION BY HASH (id)",
        "DROP TABLE template",
        "CREATE UNLOGGED TABLE \"All rows\" PARTITION OF outbox FOR VALUES WITH (MODULUS 1, REMAINDER 0)",
        "ALTER PUBLICATION outbox ADD TABLE outbox",
        "SELECT pg_create_logical_replication_slot('outbox', 'pgoutput')");

    for (String command : List.of("status", "doctor")) {
      assertThat(ctl().run(command).exits(1).out())
          .contains(
              "ALTER TABLE public.\"All rows\" SET LOGGED", Condition.PUBLICATION_WRONG.runbook());
    }
    db.run("ALTER TABLE \"All rows\" SET LOGGED");
    assertThat(ctl().run("status").out()).doesNotContain("unlogged");
  }

  @Test
  void should_name_the_gap_of_an_advanced_slot_until_it_is_acknowledged() throws Exception {
    startOneTable("outbox-one-table.json");
    Wait.require(
        "an offset",
        Installation.DEADLINE,
        () -> !db.rest().offsets(db.name()).path("offsets").isEmpty());
    db.rest().stop(db.name());
    Wait.require(
        "the task to end",
        Installation.DEADLINE,
        () -> db.rest().status(db.name()).tasks().isEmpty());
    db.await("SELECT NOT active FROM pg_replication_slots WHERE slot_name = 'outbox'");
    db.run("INSERT INTO outbox VALUES (gen_random_uuid(), 'order', '1', 'Skipped', '{}')");
    confirmEverything();

    db.rest().resume(db.name());

    Wait.require(
        "the gap in the offset",
        Installation.DEADLINE,
        () -> db.rest().offsets(db.name()).toString().contains("outbox_gap_until"));
    for (String command : List.of("status", "doctor")) {
      assertThat(db.ctl().run(command).exits(1).out())
          .contains("committed between", "acknowledge.sql", Condition.POSSIBLE_GAP.runbook());
    }
    db.run(
        "SET outbox.gap_until = 'now'",
        Files.readString(Installation.ROOT.resolve("schema/one-table/acknowledge.sql")));
    db.ctl().run("status").exits(0);
    db.ctl().run("doctor").exits(0);
  }

  @ParameterizedTest
  @ValueSource(strings = {"outbox-one-table.json", "outbox-one-table-debezium.json"})
  void should_count_the_rows_that_stayed_or_say_that_it_cannot(String preset) throws Exception {
    startOneTable(preset);
    db.run("CREATE ROLE %s_watch LOGIN PASSWORD 'watch' IN ROLE pg_monitor".formatted(db.name()));
    Ctl watcher = db.ctl().with("OUTBOXCTL_URL", db.url(db.name() + "_watch", "watch"));
    watcher.run("status").exits(0);
    db.run(
        "INSERT INTO outbox VALUES (gen_random_uuid(), '%s', '1', 'Placed', '{}', '{}', now(), '3000-01-02')"
            .formatted(db.name()));

    for (String command : List.of("status", "doctor")) {
      assertThat(watcher.run(command).exits(1).out()).contains("1 event stayed", "repair.sql");
    }

    db.run("REVOKE ALL ON outbox FROM pg_monitor");
    assertThat(watcher.run("status").exits(1).out()).contains("were not counted", "pg_monitor");
  }

  @Test
  void should_report_a_second_connector_whose_table_was_dropped_and_recreated() throws Exception {
    startOneTable("outbox-one-table.json");
    String create = "CREATE TABLE invoices (LIKE outbox INCLUDING ALL)";
    db.run(
        create,
        "CREATE PUBLICATION billing FOR TABLE invoices WITH (publish = 'insert')",
        "SELECT pg_create_logical_replication_slot('second', 'pgoutput')");
    db.start(
        db.connector("outbox-one-table.json")
            .named(db.name() + "_second")
            .with("database.user", db.name())
            .with("topic.prefix", "billing")
            .with("publication.name", "billing")
            .with("slot.name", "second"));
    db.await("SELECT active FROM pg_replication_slots WHERE slot_name = 'second'");
    db.ctl().run("status").exits(0);

    db.run("DROP TABLE invoices");
    for (String command : List.of("status", "doctor")) {
      assertThat(db.ctl().run(command).exits(1).out()).contains("[billing] has no table");
    }

    db.run(create);
    for (String command : List.of("status", "doctor")) {
      assertThat(db.ctl().run(command).exits(1).out())
          .contains(
              "table_name = 'public.invoices'",
              "publication_name = 'billing'",
              "slot_name = 'second'");
    }
    assertThat(ctl().run("status").exits(1).out()).contains("no publication lists public.invoices");
  }

  @Test
  void should_not_take_a_one_table_connector_for_the_relay_of_a_full_installation()
      throws Exception {
    startOneTable("outbox-one-table.json");
    db.run("DROP TABLE outbox", "DROP PUBLICATION outbox");
    db.installSchema();
    db.run("SELECT outbox_set_relay('cdc')");

    assertThat(db.ctl().run("doctor").exits(1).out())
        .containsPattern("no connector (of this cluster|for this database)");
  }

  @Test
  void should_find_the_one_table_setup_through_its_connector() throws Exception {
    createOneTable();
    db.run(
        "SELECT pg_create_logical_replication_slot('orders', 'pgoutput')",
        "CREATE ROLE %s LOGIN REPLICATION PASSWORD '%s'"
            .formatted(db.name(), Installation.PASSWORD));
    db.start(
        db.connector("outbox-one-table.json")
            .with("database.user", db.name())
            .with("slot.name", "orders"));
    db.await("SELECT active FROM pg_replication_slots WHERE slot_name = 'orders'");

    assertThat(ctl().run("status").exits(1).out()).contains("add --connect instead of installing");
    assertThat(db.ctl().run("status").exits(0).out()).containsPattern("public.outbox +one_table");
    assertThat(db.ctl().run("doctor").exits(0).text()).doesNotContain("not-installed");

    db.run("ALTER PUBLICATION outbox DROP TABLE outbox");
    for (String command : List.of("status", "doctor")) {
      assertThat(db.ctl().run(command).exits(1).out())
          .contains(Condition.PUBLICATION_WRONG.runbook());
    }
  }

  @Test
  void should_name_the_deleted_connector_and_a_missing_privilege() throws Exception {
    ctl().run("install", "--name", "billing", "--schema", "Bill_Box", "--yes").exits(0);
    db.run(
        "SELECT \"Bill_Box\".outbox_set_relay('cdc', outbox => '\"Bill_Box\".outbox')",
        "CREATE ROLE %s_guest LOGIN PASSWORD 'guest'".formatted(db.name()));

    for (String command : List.of("status", "doctor")) {
      assertThat(db.ctl().withoutKafka().run(command).exits(1).out())
          .containsPattern("`outboxctl install [^`]*--name billing`");
      assertThat(
              ctl()
                  .with("OUTBOXCTL_URL", db.url(db.name() + "_guest", "guest"))
                  .run(command)
                  .exits(1)
                  .text())
          .contains("may not use the outbox's schema");
    }
  }

  @Test
  void should_fail_for_the_one_table_setup_beside_an_inbox() throws Exception {
    createOneTable();
    ctl().run("install", "--inbox-only", "--yes").exits(0);

    assertThat(ctl().run("status").exits(1).out()).contains("the slot does not exist");
    assertThat(ctl().run("doctor").exits(1).out()).contains("the slot does not exist");
  }

  @Test
  @RequiredTool("pgbouncer")
  void should_apply_the_rules_behind_a_pooler_that_refuses_startup_options() throws Exception {
    createOneTable();
    try (PgBouncer pooler = PgBouncer.before(db.postgres(), db.name())) {
      String url = "postgres://anybody@127.0.0.1:%d/%s".formatted(pooler.port(), db.name());

      assertThat(ctl().with("OUTBOXCTL_URL", url).run("status").exits(1).out())
          .contains("the slot does not exist");
    }
  }

  @Test
  void should_apply_the_rules_when_the_first_of_several_hosts_is_down() throws Exception {
    createOneTable();
    Ctl ctl = ctl();
    String url =
        db.url(db.postgres().user(), db.postgres().password())
            .replace("@", "@127.0.0.1:%d,".formatted(closedPort()));

    assertThat(ctl.with("OUTBOXCTL_URL", url).run("status").exits(1).text())
        .contains("the slot does not exist")
        .doesNotContain("were not checked");
  }

  private static int closedPort() throws IOException {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return socket.getLocalPort();
    }
  }

  private void startOneTable(String preset) throws Exception {
    createOneTable();
    db.run(
        Files.readString(Installation.ROOT.resolve("schema/one-table/repair.sql")),
        "CREATE ROLE %s LOGIN REPLICATION PASSWORD '%s'"
            .formatted(db.name(), Installation.PASSWORD));
    db.start(db.connector(preset).with("database.user", db.name()));
    db.await("SELECT active FROM pg_replication_slots WHERE slot_name = 'outbox'");
  }

  private void createOneTable() throws Exception {
    db.run(
        Files.readString(Installation.ROOT.resolve("schema/one-table/outbox.sql"))
            .replace("my_service", "CURRENT_USER"));
  }

  private void withSlotThatIsUpToDate() throws SQLException {
    db.installSchema();
    db.run("SELECT outbox_set_relay('cdc')", "SELECT outbox_beat('outbox', clock_timestamp())");
    confirmEverything();
  }

  private void confirmEverything() throws SQLException {
    db.run("SELECT pg_replication_slot_advance('outbox', pg_current_wal_flush_lsn())");
  }

  private Ctl ctl() {
    return db.ctl().withoutConnect().withoutKafka();
  }
}
