package org.outboxconnect.operations.internal.install;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.fasterxml.jackson.databind.JsonNode;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.stack.process.Wait;

/** The commands that move a one-table setup to the full installation, and back. */
@Tag("extended")
class OneTableMoveIT {

  private static final String OWN_CLASS = "outbox-one-table.json";
  private static final String DEBEZIUM = "outbox-one-table-debezium.json";
  private static final String SLOTS =
      "SELECT slot_name FROM pg_replication_slots WHERE database = current_database() ORDER BY 1";
  private static final String INSERT =
      "INSERT INTO %s.outbox (id, aggregate_type, aggregate_id, event_type, payload, published_at) VALUES (gen_random_uuid(), 'order', '1', 'Placed', '%d', %s)";
  private static final String STAYING = INSERT.formatted("public", 0, "'3000-01-02'");

  @RegisterExtension final Installation shop = new Installation();

  private final Service orders = new Service("public", "outbox");
  private final Service billing = new Service("billing", "billing");

  /** A service with a one-table setup. Its connector and its topic have names of their own. */
  private final class Service {
    final String schema;
    final String slot;
    final String name;
    int written;

    Service(String schema, String slot) {
      this.schema = schema;
      this.slot = slot;
      this.name = shop.name() + "-" + schema;
    }

    void setUp(String preset) throws SQLException {
      shop.run(
          "CREATE SCHEMA IF NOT EXISTS " + schema,
          """
          CREATE TABLE %s.outbox (id uuid PRIMARY KEY, aggregate_type text NOT NULL, aggregate_id text NOT NULL,
            event_type text NOT NULL, payload jsonb NOT NULL, headers jsonb NOT NULL DEFAULT '{}',
            created_at timestamptz NOT NULL DEFAULT now(), published_at timestamptz)\
          """
              .formatted(schema),
          "CREATE PUBLICATION %s FOR TABLE %s.outbox WITH (publish = 'insert')"
              .formatted(slot, schema),
          "SELECT pg_create_logical_replication_slot('%s', 'pgoutput')".formatted(slot));
      connect(preset);
      delivers();
    }

    void connect(String preset) {
      shop.start(
          shop.connector(preset)
              .named(name)
              .with("database.user", shop.name())
              .with("topic.prefix", name)
              .with("slot.name", slot)
              .with("publication.name", slot)
              .with("transforms.outbox.route.topic.replacement", name + ".${routedByValue}"));
    }

    void write() throws SQLException {
      shop.run(
          INSERT.formatted(schema, ++written, "NULL")
              + "; DELETE FROM %s.outbox WHERE payload = '%d'".formatted(schema, written));
    }

    /** Writes an event, and checks that all events have arrived in order. */
    void delivers() throws SQLException {
      write();
      Wait.require("the event", Installation.DEADLINE, () -> arrived().contains("" + written));
      assertThat(arrived())
          .isEqualTo(Stream.iterate(1, n -> n + 1).limit(written).map(String::valueOf).toList());
    }

    private List<String> arrived() {
      return shop.records(name + ".order", 1).stream()
          .map(ConsumerRecord::value)
          .distinct()
          .toList();
    }

    Ctl.Result run(String command, String... arguments) {
      return shop.ctl()
          .storingPassword(false)
          .run(
              Stream.concat(
                      Stream.of(command, "--yes", "--adopt=" + schema + ".outbox"),
                      Stream.of(arguments))
                  .toArray(String[]::new));
    }

    String connectorClass() {
      return shop.rest().config(name).path("connector.class").asText();
    }

    void deleteConnector() {
      shop.rest().delete(name);
      shop.await(
          "SELECT NOT active FROM pg_replication_slots WHERE slot_name = '%s'".formatted(slot));
    }
  }

  @BeforeEach
  void createLogin() throws SQLException {
    shop.run(
        "CREATE ROLE %s LOGIN REPLICATION PASSWORD '%s'"
            .formatted(shop.name(), Installation.PASSWORD));
  }

  @Test
  void should_refuse_while_the_connector_keeps_running_and_then_move_it() throws Exception {
    orders.setUp(OWN_CLASS);
    JsonNode before = shop.rest().config(orders.name);

    assertRefusesTheMove("keeps its name", "--name=other");
    assertRefusesTheMove("config provider [file]", "--db-password-ref=${file:/nonexistent:key}");
    assertRefusesTheMove("snapshot.mode", "--set=snapshot.mode=initial");
    shop.run(
        "ALTER PUBLICATION outbox SET (publish = '')",
        STAYING,
        "ALTER PUBLICATION outbox SET (publish = 'insert')");
    assertRefusesTheMove("schema/one-table/repair.sql");
    shop.run("DELETE FROM outbox", "CREATE TABLE second (LIKE outbox)");
    shop.run("ALTER PUBLICATION outbox ADD TABLE second");
    assertRefusesTheMove("also relays public.second");
    shop.run("DROP TABLE second", "ALTER PUBLICATION outbox DROP TABLE outbox");
    assertRefusesTheMove("schema/one-table/repair.sql");
    shop.run("ALTER PUBLICATION outbox ADD TABLE outbox");

    shop.rest().stop(orders.name);
    shop.await("SELECT NOT active FROM pg_replication_slots WHERE slot_name = 'outbox'");
    shop.run(
        INSERT.formatted("public", 0, "NULL"),
        "SELECT pg_replication_slot_advance('outbox', pg_current_wal_lsn())");
    assertThat(orders.run("install").exits(1).err()).contains("is STOPPED");
    shop.rest().resume(orders.name);
    Wait.require(
        "the gap",
        Installation.DEADLINE,
        () ->
            shop.rest().get("/connectors/" + orders.name + "/offsets").toString().contains("gap"));
    assertRefusesTheMove("schema/one-table/acknowledge.sql");
    shop.run(
        "COMMENT ON PUBLICATION outbox IS 'Outbox Connect: gaps acknowledged until %s'"
            .formatted(Instant.now()));

    orders.run("install").exits(0);

    orders.delivers();
    JsonNode after = shop.rest().config(orders.name);
    assertThat(orders.connectorClass()).endsWith("OutboxCdcSource");
    assertThat(after.path("database.password")).isEqualTo(before.path("database.password"));
    assertThat(after.path("transforms.guard.on.violation").asText()).isEqualTo("park");
    assertHealthy();
    orders.run("install").exits(0);
    assertThat(shop.rest().config(orders.name)).isEqualTo(after);
  }

  private void assertRefusesTheMove(String reason, String... arguments) throws SQLException {
    String reader = "SELECT active_pid FROM pg_replication_slots WHERE slot_name = 'outbox'";
    List<String> process = shop.texts(reader);
    Ctl.Result result = orders.run("install", arguments);
    assertThat(result.code()).as(result.text()).isPositive();
    assertThat(result.text()).contains(reason).doesNotContain("Step 1");
    assertThat(shop.texts(reader)).doesNotContainNull().isEqualTo(process);
  }

  @Test
  void should_refuse_a_row_that_stays_after_the_checks_and_resume_the_connector() throws Exception {
    orders.setUp(OWN_CLASS);
    try (Connection gate = shop.dataSource().getConnection();
        Statement gating = gate.createStatement()) {
      // This grant blocks the command's own, which comes after the rehearsal.
      shop.run("REVOKE CONNECT ON DATABASE %s FROM PUBLIC".formatted(shop.name()));
      gating.execute("BEGIN; GRANT CONNECT ON DATABASE %1$s TO %1$s".formatted(shop.name()));
      CompletableFuture<Ctl.Result> move =
          CompletableFuture.supplyAsync(() -> orders.run("install"));
      shop.await(
          "SELECT true FROM pg_stat_activity WHERE query LIKE 'GRANT CONNECT%' AND wait_event_type = 'Lock'");
      shop.run(
          "ALTER PUBLICATION outbox SET (publish = '')",
          STAYING,
          "ALTER PUBLICATION outbox SET (publish = 'insert')");
      gating.execute("ROLLBACK");

      assertThat(move.get().exits(1).text())
          .contains("did not finish: Stop connector", "repair.sql");
    }
    orders.delivers();
    assertThat(orders.connectorClass()).endsWith("OneTableOutboxSource");

    orders.deleteConnector();
    String adopt =
        "CALL outbox_adopt('public.outbox', outbox => 'outbox_connect.outbox', slot_name => 'outbox')";
    shop.run("DELETE FROM public.outbox");
    try (Connection writer = shop.dataSource().getConnection();
        Statement statement = writer.createStatement()) {
      statement.execute("BEGIN; " + STAYING);
      CompletableFuture<Throwable> call =
          CompletableFuture.supplyAsync(() -> catchThrowable(() -> shop.run(adopt)));
      shop.await(
          "SELECT true FROM pg_locks WHERE relation = 'public.outbox'::regclass AND NOT granted");
      statement.execute("COMMIT");
      assertThat(call.get()).hasMessageContaining("1 of its rows have stayed");
    }
    shop.run(
        "DELETE FROM public.outbox",
        "COMMENT ON PUBLICATION outbox IS 'Outbox Connect: possible gap until 2027-01-05T02:10:00.123456Z'");
    assertThatThrownBy(() -> shop.run(adopt)).hasMessageContaining("acknowledge.sql");
  }

  @Test
  void should_keep_queued_events_if_the_table_has_left_the_publication() throws Exception {
    orders.setUp(OWN_CLASS);
    orders.run("install").exits(0);
    // This is the state of a move that was interrupted after it had created the trigger.
    shop.run(
        "UPDATE outbox_adoptions SET state = 'queueing'",
        "SELECT outbox_save_adoption(adoption) FROM outbox_adoptions AS adoption",
        "ALTER PUBLICATION outbox DROP TABLE public.outbox");
    orders.write();

    shop.run("SELECT outbox_end_adoption('public.outbox')");

    Wait.require("the queued event", Installation.DEADLINE, () -> orders.arrived().contains("2"));
  }

  @Test
  void should_finish_a_move_that_was_interrupted_before_the_connector_changed() throws Exception {
    orders.setUp(OWN_CLASS);
    shop.rest().stop(orders.name);
    shop.await("SELECT NOT active FROM pg_replication_slots WHERE slot_name = 'outbox'");
    shop.ctl()
        .withoutConnect()
        .run(
            "install",
            "--yes",
            "--db-user=" + shop.name(),
            "--adopt=public.outbox",
            "--adopt-arg=slot_name=outbox")
        .exits(0);
    orders.write();

    orders.run("install").exits(0);

    orders.delivers();
    assertHealthy();
  }

  @Test
  void should_move_each_of_two_services_to_an_outbox_of_its_own() throws Exception {
    orders.setUp(DEBEZIUM);
    billing.setUp(OWN_CLASS);

    billing.run("install").exits(0);
    orders.delivers();
    billing.delivers();
    assertThat(orders.connectorClass()).endsWith("PostgresConnector");
    assertThat(orders.run("install", "--outbox=outbox_connect.outbox").exits(1).err())
        .contains("has another relay");
    orders.run("install").exits(0);

    orders.delivers();
    billing.delivers();
    assertThat(List.of(orders.connectorClass(), billing.connectorClass()))
        .allMatch(name -> name.endsWith("OutboxCdcSource"));
    assertThat(shop.texts("SELECT outbox_table || ' ' || slot_name FROM outbox_registry"))
        .containsExactlyInAnyOrder("outbox_connect.outbox billing", "public_outbox outbox");
    assertHealthy();
    assertThat(shop.ctl().run("install", "--yes", "--name=third").exits(1).err())
        .contains("--name third would have no effect");

    orders.run("uninstall", "--to-one-table").exits(0);
    orders.delivers();
    billing.delivers();
  }

  @Test
  void should_keep_watching_a_service_that_has_not_moved() throws Exception {
    orders.setUp(OWN_CLASS);
    billing.setUp(OWN_CLASS);
    orders.run("install").exits(0);
    assertThat(shop.ctl().run("status").exits(0).out())
        .containsPattern("billing.outbox +one_table")
        .contains("outbox_connect.outbox")
        .doesNotContain("public.outbox");

    shop.run(
        "ALTER TABLE billing.outbox RENAME TO old",
        "CREATE TABLE billing.outbox (LIKE billing.old INCLUDING ALL)",
        "DROP TABLE billing.old");

    for (String command : List.of("status", "doctor")) {
      assertThat(shop.ctl().run(command).exits(1).out())
          .contains("table_name = 'billing.outbox'", "publication_name = 'billing'");
    }
  }

  @Test
  void should_give_a_named_second_service_its_own_connector_after_its_deletion() throws Exception {
    orders.setUp(OWN_CLASS);
    billing.setUp(OWN_CLASS);
    orders.run("install").exits(0);
    billing.deleteConnector();
    billing.write();

    shop.ctl()
        .with(Login.VARIABLE, Installation.PASSWORD)
        .run(
            "install",
            "--yes",
            "--adopt=billing.outbox",
            "--adopt-arg=slot_name=billing",
            "--name=" + billing.name,
            "--db-user=" + shop.name(),
            "--topic-pattern=" + billing.name + ".${aggregate_type}")
        .exits(0);

    orders.delivers();
    billing.delivers();
    assertThat(shop.rest().config(billing.name).path("slot.name").asText()).isEqualTo("billing");
    assertHealthy();
  }

  @Test
  void should_go_back_and_uninstall_without_the_slot_and_move_again() throws Exception {
    orders.setUp(OWN_CLASS);
    orders.run("install", "--test-event").exits(0);
    assertThat(orders.run("uninstall").exits(1).err()).contains("--to-one-table");
    shop.rest().stop(orders.name);
    shop.await("SELECT NOT active FROM pg_replication_slots WHERE slot_name = 'outbox'");
    shop.run(
        "SELECT outbox_connect.outbox_append('order', '1', 'Placed', '%d')"
            .formatted(++orders.written));
    assertThat(orders.run("uninstall", "--to-one-table").exits(1).err())
        .contains("1 undelivered event(s) are in outbox_connect.outbox");
    shop.rest().resume(orders.name);
    shop.rest().awaitRunning(orders.name);
    orders.delivers();

    orders.run("uninstall", "--to-one-table").exits(0);
    orders.delivers();
    assertThat(orders.run("uninstall", "--to-one-table").exits(0).out()).contains("Nothing to do");
    orders.run("install").exits(0);
    orders.delivers();
    assertHealthy();
    orders.run("uninstall", "--to-one-table").exits(0);

    assertThat(shop.ctl().run("uninstall", "--yes").exits(0).out())
        .containsPattern("These roles stay: .*%s \\(with REPLICATION\\)".formatted(shop.name()));
    orders.delivers();
    assertThat(orders.connectorClass()).endsWith("OneTableOutboxSource");
    assertThat(shop.texts(InstallIT.LEFTOVERS))
        .containsExactlyInAnyOrder("outbox", "outbox_pkey", "outbox", "outbox");
    assertThat(shop.rest().get("/connectors/" + orders.name + "/offsets").toString())
        .doesNotContain("gap");
  }

  @Test
  void should_keep_the_slot_that_debezium_reads_again() throws Exception {
    orders.setUp(DEBEZIUM);
    orders.run("install").exits(0);
    orders.delivers();
    orders.deleteConnector();
    orders.connect(DEBEZIUM);
    orders.delivers();

    assertThat(shop.ctl().run("uninstall", "--yes").exits(1).text())
        .contains("uninstall --adopt")
        .doesNotContain("Step 1");
    orders.run("uninstall").exits(0);
    orders.write();
    // Debezium has delivered an event whose row in the outbox is still pending.
    assertThat(shop.ctl().run("uninstall", "--yes").exits(1).text())
        .contains("1 event(s) are undelivered");
    assertThat(shop.ctl().run("uninstall", "--yes", "--discard-undelivered").exits(0).out())
        .contains("Slot outbox and its connector stay");

    orders.delivers();
    assertThat(shop.texts(SLOTS)).containsExactly("outbox");
  }

  @Test
  void should_keep_the_slot_if_an_event_commits_after_the_connector_has_stopped() throws Exception {
    orders.setUp(OWN_CLASS);
    orders.run("install").exits(0);
    try (Connection writer = shop.dataSource().getConnection();
        Statement statement = writer.createStatement()) {
      CompletableFuture<Boolean> hasStopped = new CompletableFuture<>();
      CompletableFuture<Boolean> hasInserted = new CompletableFuture<>();
      Runnable pause =
          () -> {
            hasStopped.complete(true);
            hasInserted.join();
          };
      CompletableFuture<Ctl.Result> uninstall =
          CompletableFuture.supplyAsync(
              () -> shop.ctl().runBeforeStep(4, pause, "uninstall", "--yes"));
      Wait.require("the last step", Installation.DEADLINE, hasStopped::isDone);
      statement.execute("BEGIN; " + INSERT.formatted("public", ++orders.written, "NULL"));
      hasInserted.complete(true);
      shop.await(
          "SELECT true FROM pg_stat_activity WHERE application_name = 'outboxctl' AND (wait_event_type = 'Lock' OR wait_event = 'PgSleep')");
      statement.execute("COMMIT");

      assertThat(uninstall.get().exits(1).err()).contains("1 event(s) are undelivered");
    }
    assertThat(shop.texts(SLOTS)).containsExactly("outbox");
    orders.delivers();
  }

  private void assertHealthy() throws SQLException {
    assertThat(
            shop.texts("SELECT DISTINCT concat(relay, problem, possible_gap) FROM outbox_status"))
        .containsExactly("cdc");
  }
}
