package org.outboxconnect.operations.internal.spill;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.operations.internal.UserDatabase;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;
import org.postgresql.PGConnection;
import org.postgresql.replication.LogSequenceNumber;
import org.postgresql.replication.PGReplicationStream;

/** A spill during an incident makes nothing worse. The test makes the connector's calls. */
@Tag("extended")
class HarmlessSpillIT {

  private static final String OWN = " FROM pg_replication_slots WHERE slot_name = 'outbox'";
  private static final int MB = 1 << 20;

  private final WorkFolder folder = WorkFolder.create();
  private PostgresServer server;

  @BeforeEach
  void install() throws SQLException {
    server =
        PostgresServer.builder()
            .major(19)
            .setting("logical_decoding_work_mem", "1MB")
            .setting("autovacuum", "off")
            .setting("checkpoint_timeout", "1h")
            .setting("max_wal_size", "4GB")
            .start(folder);
    admin().run("install", "--yes", "--relay=cdc", "--schema=public", "--shared-roles").exits(0);
    run(
        "CREATE TABLE ballast (filler text)",
        "CREATE ROLE spiller LOGIN REPLICATION PASSWORD 'spiller' IN ROLE outbox_relay, pg_signal_backend");
    run("SELECT outbox_cdc_register('outbox', 'outbox')");
  }

  @AfterEach
  void close() {
    server.close();
    folder.close();
  }

  @Test
  void should_release_the_wal_and_keep_the_events() throws Exception {
    run(write(1), ballast(20));
    assertThat(outcome(spill(0, "--above=1GB"))).isEqualTo("below_threshold");
    spill(0, "--dry-run");

    JsonNode result = spill(0, "--above=16MB").json().path("slots").get(0);

    assertThat(result.path("outcome").asText()).isEqualTo("dropped");
    assertThat(result.path("released_bytes").asLong()).isGreaterThan(16 * MB);
    assertThat(text("SELECT concat(pending_rows, problem_code, possible_gap) FROM outbox_status"))
        .isEqualTo("1slot_missing");
    assertThat(outcome(spill(0))).isEqualTo("no_slot");
  }

  @Test
  void should_refuse_while_something_else_keeps_the_same_wal() throws Exception {
    run("SELECT pg_create_physical_replication_slot('down', true)", ballast(20));
    assertRefused("would free no WAL", "physical slot down");

    run("SELECT pg_drop_replication_slot('down')");
    server.set("wal_keep_size", "1GB");
    assertRefused("would free no WAL", "wal_keep_size");

    server.set("wal_keep_size", "0");
    run("SELECT pg_switch_wal()", "SELECT pg_create_logical_replication_slot('new', 'pgoutput')");
    assertThat(outcome(spill(0))).isEqualTo("dropped");
  }

  @Test
  void should_drop_the_older_slot_first_when_the_outboxes_of_two_databases_stall()
      throws Exception {
    server.createDatabase("other");
    Ctl other = ctl(server.user(), server.password(), "other");
    other.run("install", "--yes", "--name=other", "--schema=public").exits(0);
    new UserDatabase(server, "other").run("SELECT outbox_cdc_register('other', 'other')");
    run(ballast(20));

    assertThat(other.run("spill", "--yes").exits(1).err()).contains("logical slot outbox");
    assertThat(outcome(spill(0))).isEqualTo("dropped");
    assertThat(other.run("spill", "--yes").exits(0).out()).contains("Dropped slot other");
  }

  @Test
  void should_refuse_a_slot_whose_events_may_have_no_row() throws Exception {
    run(
        "INSERT INTO outbox_slots (slot_name, rowless_until) VALUES ('outbox', '0/1') ON CONFLICT (slot_name) DO UPDATE SET rowless_until = '0/1'");
    assertRefused("from before the upgrade");

    run(
        "UPDATE outbox_slots SET rowless_until = NULL",
        "CREATE TABLE own (id uuid, aggregate_id text, payload jsonb)",
        "ALTER PUBLICATION outbox ADD TABLE own");
    assertRefused("it carries own", "one-table");

    run("DROP TABLE own", "SELECT outbox_set_relay('unknown')");
    assertRefused("OutboxCdcSource");
  }

  @Test
  void should_refuse_a_slot_that_an_unconverted_installation_shares() throws Exception {
    run(
        Stream.concat(
                Stream.of("CREATE SCHEMA old", "SET search_path = old"),
                SchemaScripts.OUTBOX.scripts().stream().limit(32).map(SchemaScripts.Script::text))
            .toArray(String[]::new));
    run("ALTER PUBLICATION outbox ADD TABLE old.outbox, old.outbox_heartbeat");

    assertRefused("schema old is older than V46", "outboxctl install");
  }

  @Test
  void should_name_the_missing_privilege() throws Exception {
    run("ALTER ROLE spiller NOREPLICATION");
    assertThat(spill(1).err()).contains("lacks REPLICATION");

    run("ALTER ROLE spiller REPLICATION", "REVOKE outbox_relay FROM spiller");
    run("GRANT outbox_monitor TO spiller");
    assertThat(spill(1).err()).contains("may not spill", "outbox_relay");
  }

  private void assertRefused(String... reasons) throws SQLException {
    Ctl.Result result = spill(1);
    assertThat(outcome(result)).isEqualTo("refused");
    assertThat(result.err()).contains(reasons);
    assertThat(text("SELECT count(*)" + OWN)).isEqualTo("1");
  }

  @Test
  void should_drop_the_slot_of_a_connector_that_moves_but_falls_behind() throws Exception {
    run(ballast(20));
    try (Connection connector = replicate()) {
      PGReplicationStream stream = stream(connector);

      Ctl.Result result =
          spillWhile(
              "--above=16MB --wait=4s",
              () -> {
                run("INSERT INTO ballast SELECT repeat('x', 1000) FROM generate_series(1, 100)");
                String confirmed = "SELECT coalesce(max(confirmed_flush_lsn - '0/0'), 0)" + OWN;
                confirm(stream, number(confirmed) + 1_000);
              });

      assertThat(outcome(result)).isEqualTo("dropped");
      connector.abort(Runnable::run); // the spill has ended its session, so closing it can fail
    }
  }

  @Test
  void should_leave_a_healthy_connector_alone_beside_an_open_transaction() throws Exception {
    server.set("max_slot_wal_keep_size", "32MB");
    try (Connection open = server.connect();
        Connection connector = replicate()) {
      run(open, "BEGIN", ballast(26));
      PGReplicationStream stream = stream(connector);
      Step confirmAll =
          () -> {
            run(write(1));
            confirm(stream, number("SELECT pg_current_wal_flush_lsn() - '0/0'"));
          };
      Wait.require(
          "the connector to catch up",
          Installation.DEADLINE,
          () -> {
            confirmAll.run();
            return number("SELECT pg_current_wal_lsn() - confirmed_flush_lsn" + OWN) < MB;
          });

      Ctl.Result result = spillWhile("--above=auto", confirmAll);

      assertThat(outcome(result)).isEqualTo("catching_up");
      assertThat(text("SELECT active_pid" + OWN)).isEqualTo(pidOf(connector));
    }
  }

  @Test
  void should_not_wait_for_a_synchronous_standby() throws Exception {
    run("ALTER ROLE %s SET synchronous_commit = local".formatted(server.user()));
    server.set("synchronous_standby_names", "down");

    Ctl.Result result = CompletableFuture.supplyAsync(() -> spill(0)).get(1, TimeUnit.MINUTES);

    assertThat(outcome(result)).isEqualTo("dropped");
  }

  private interface Step {
    void run() throws SQLException;
  }

  /** Repeats a connector's step until the command ends, or has taken its slot. */
  private Ctl.Result spillWhile(String options, Step step) {
    CompletableFuture<Ctl.Result> running =
        CompletableFuture.supplyAsync(() -> spill(0, options.split(" ", -1)));
    Wait.require(
        "the spill to end",
        Installation.DEADLINE,
        () -> {
          try {
            step.run();
          } catch (SQLException disconnected) {
            return true;
          }
          return running.isDone();
        });
    return running.join();
  }

  private static void confirm(PGReplicationStream stream, long lsn) throws SQLException {
    while (stream.readPending() != null) {}
    stream.setFlushedLSN(LogSequenceNumber.valueOf(lsn));
    stream.forceUpdateStatus();
  }

  private static String write(int payload) {
    return "SELECT outbox_write('o', 'a', 'E', '%d')".formatted(payload);
  }

  private static String ballast(int megabytes) {
    return "INSERT INTO ballast SELECT repeat('x', 1000) FROM generate_series(1, %d)"
        .formatted(megabytes * 1_000);
  }

  private Ctl.Result spill(int exitCode, String... options) {
    return spiller()
        .run(
            Stream.concat(Stream.of("spill", "--yes", "--output=json"), Stream.of(options))
                .toArray(String[]::new))
        .exits(exitCode);
  }

  private static String outcome(Ctl.Result result) {
    return result.json().at("/slots/0/outcome").asText();
  }

  private Ctl admin() {
    return ctl(server.user(), server.password(), "postgres");
  }

  private Ctl spiller() {
    return ctl("spiller", "spiller", "postgres");
  }

  private Ctl ctl(String user, String password, String database) {
    return Ctl.PLAIN.with(
        "OUTBOXCTL_URL",
        "postgres://%s:%s@%s:%d/%s"
            .formatted(user, password, server.host(), server.port(), database));
  }

  private Connection replicate() throws SQLException {
    return DriverManager.getConnection(
        "jdbc:postgresql://%s:%d/postgres?replication=database&preferQueryMode=simple&assumeMinServerVersion=14"
            .formatted(server.host(), server.port()),
        "spiller",
        "spiller");
  }

  private static PGReplicationStream stream(Connection replication) throws SQLException {
    return replication
        .unwrap(PGConnection.class)
        .getReplicationAPI()
        .replicationStream()
        .logical()
        .withSlotName("outbox")
        .withSlotOption("proto_version", 1)
        .withSlotOption("publication_names", "outbox")
        .withAutomaticFlush(false)
        .start();
  }

  private static String pidOf(Connection connection) throws SQLException {
    return Integer.toString(connection.unwrap(PGConnection.class).getBackendPID());
  }

  private long number(String query) throws SQLException {
    return Long.parseLong(text(query));
  }

  private String text(String query) throws SQLException {
    return texts(query).get(0);
  }

  private List<String> texts(String query) throws SQLException {
    try (Connection connection = server.connect();
        Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery(query)) {
      List<String> texts = new ArrayList<>();
      while (rows.next()) {
        texts.add(rows.getString(1));
      }
      return texts;
    }
  }

  private void run(String... statements) throws SQLException {
    try (Connection connection = server.connect()) {
      run(connection, statements);
    }
  }

  private static void run(Connection connection, String... statements) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.setEscapeProcessing(false);
      for (String sql : statements) {
        statement.execute(sql);
      }
    }
  }
}
