package org.outboxconnect.operations.internal.spill;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.postgresql.internal.replication.PgOutput;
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
  private static final String RETAINED = "SELECT pg_current_wal_lsn() - restart_lsn" + OWN;
  private static final String SESSION = "'00000000-0000-0000-0000-00000000000a'";
  private static final int MB = 1 << 20;

  private final WorkFolder folder = WorkFolder.create();
  private PostgresServer server;

  @BeforeEach
  void install() throws SQLException {
    server =
        PostgresServer.builder()
            .major(18)
            .setting("logical_decoding_work_mem", "1MB")
            .setting("autovacuum", "off")
            .setting("checkpoint_timeout", "1h")
            .setting("max_wal_size", "4GB")
            .start(folder);
    admin().run("install", "--yes", "--relay=cdc", "--schema=public", "--shared-roles").exits(0);
    run(
        "CREATE TABLE ballast (filler text)",
        "CREATE ROLE spiller LOGIN REPLICATION PASSWORD 'spiller' IN ROLE outbox_relay, pg_signal_backend");
    startSession();
  }

  @AfterEach
  void close() {
    server.close();
    folder.close();
  }

  @Test
  void should_copy_each_event_once_and_move_nothing_while_a_listed_standby_is_down()
      throws Exception {
    run("SELECT pg_create_physical_replication_slot('down', true)");
    server.set("synchronized_standby_slots", "down");
    run(write("write", 1), write("emit", 2), write("append", 0));
    String confirmed = text("SELECT confirmed_flush_lsn" + OWN);

    try (Connection connector = replicate()) {
      stream(connector);
      assertThat(outcome(spill(0))).isEqualTo("copied 2");
      run(write("write", 3)); // the writers copy from now on
      assertThat(outcome(spill(0))).isEqualTo("copied 0");

      assertThat(text("SELECT active_pid" + OWN)).isEqualTo(pidOf(connector));
    }
    assertThat(text("SELECT confirmed_flush_lsn" + OWN)).isEqualTo(confirmed);
    assertThat(text("SELECT count(*) FROM outbox_held")).isEqualTo("0");
    assertThat(admin().run("status", "--output=json").json().path("safety_copies")).hasSize(1);

    server.set("synchronized_standby_slots", "");
    loseSlot();
    run("DELETE FROM outbox");
    assertThat(admin().run("recover", "--yes").text()).doesNotContain("may have lost");
    assertThat(texts("SELECT payload FROM outbox JOIN outbox_fallback USING (id) ORDER BY lsn"))
        .containsExactly("1", "2", "3");
  }

  @Test
  void should_keep_the_gap_for_a_writer_whose_snapshot_is_older_than_the_copies() throws Exception {
    run("SELECT pg_create_physical_replication_slot('down', true)");
    server.set("synchronized_standby_slots", "down");
    try (Connection old = server.connect()) {
      run(old, "BEGIN ISOLATION LEVEL REPEATABLE READ", "SELECT 1");
      assertThat(outcome(spill(0))).isEqualTo("copied 0");
      run(old, write("write", 1), "COMMIT");
    }
    assertThat(text("SELECT count(*) FROM outbox_copies")).isEqualTo("0");

    server.set("synchronized_standby_slots", "");
    loseSlot();

    assertThat(admin().run("recover", "--yes").text()).contains("may have lost");
  }

  @Test
  void should_stream_a_large_transaction_and_store_only_its_committed_events() throws Exception {
    run(
        "BEGIN",
        write("write", 1),
        "SAVEPOINT undone",
        write("write", -1),
        ballast(8),
        "ROLLBACK TO undone",
        ballast(10),
        write("write", 2),
        "COMMIT",
        "BEGIN",
        write("write", -2),
        ballast(8),
        "ROLLBACK",
        write("emit", 3));

    assertThat(outcome(spill(0))).isEqualTo("spilled 3");

    assertThat(spilledPayloads()).containsExactly("1", "2", "3");
    assertThat(
            text(
                "SELECT spill_bytes || ' ' || (stream_bytes > 8e6) FROM pg_stat_replication_slots"))
        .isEqualTo("0 true");
  }

  /** PostgreSQL reports no abort for a large subtransaction that it has first written to disk. */
  @ParameterizedTest
  @ValueSource(strings = {"write", "emit"})
  void should_omit_the_events_of_a_rolled_back_savepoint_that_was_open_during_an_earlier_spill(
      String mode) throws Exception {
    try (Connection open = server.connect()) {
      run(open, "BEGIN", write(mode, 1), "SAVEPOINT undone", write(mode, -1), ballast(20));
      assertThat(outcome(spill(0))).isEqualTo("spilled 0");
      run(open, "SAVEPOINT deeper", ballast(4), "ROLLBACK TO undone", write(mode, 2), "COMMIT");
    }

    assertThat(outcome(spill(0))).isEqualTo("spilled 2");

    assertThat(spilledPayloads()).containsExactly("1", "2");
  }

  @Test
  void should_stay_below_the_limit_and_pass_its_own_wal() throws Exception {
    server.set("max_slot_wal_keep_size", "32MB");
    int events = 0;
    try (Connection open = server.connect()) {
      run(open, "BEGIN", ballast(0), "SELECT pg_current_xact_id()"); // nothing can be released
      while (number(RETAINED) < 22 * MB) {
        run(
            "SELECT outbox_write(array_fill(NULL::uuid, '{500}'), ones, ones, ones, ones, array_fill(NULL::text, '{500}')) FROM (SELECT array_fill('1'::text, '{500}')) AS given (ones)");
        events += 500;
      }

      Ctl.Result stopped = spill(1);

      assertThat(outcome(stopped)).startsWith("stopped");
      assertThat(stopped.text()).contains("raise that limit");
      assertThat(number(RETAINED)).isLessThan(32 * MB);
    }
    run("CHECKPOINT");
    server.set("max_slot_wal_keep_size", "128MB");
    long before = number(RETAINED);

    JsonNode result = spill(0).json().path("slots").get(0);

    assertThat(number(RETAINED)).isLessThan(2 * MB); // first, because reading rows can write WAL
    assertThat(spilledPayloads()).hasSize(events);
    assertThat(result.path("released_bytes").asLong()).isBetween(before - 2 * MB, before + MB);
  }

  @Test
  void should_take_the_slot_of_a_connector_that_moves_but_falls_behind() throws Exception {
    run(ballast(20));
    try (Connection connector = replicate()) {
      PGReplicationStream stream = stream(connector);

      Ctl.Result result =
          spillWhile(
              "--above=16MB --wait=4s",
              () -> {
                run("INSERT INTO ballast SELECT repeat('x', 1000) FROM generate_series(1, 100)");
                confirm(stream, number("SELECT confirmed_flush_lsn - '0/0'" + OWN) + 1_000);
              });

      assertThat(outcome(result)).startsWith("spilled");
      connector.abort(Runnable::run); // the spill has ended its session, so closing it can fail
    }
  }

  @Test
  void should_name_an_open_transaction_and_leave_a_healthy_connector_alone() throws Exception {
    server.set("max_slot_wal_keep_size", "32MB");
    try (Connection open = server.connect();
        Connection connector = replicate()) {
      run(open, "BEGIN", ballast(26));
      PGReplicationStream stream = stream(connector);
      Step confirmAll =
          () -> {
            run(write("write", 1));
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

      assertThat(outcome(result)).isEqualTo("catching_up 0");
      assertThat(result.text()).contains("of process " + pidOf(open));
      assertThat(text("SELECT active_pid" + OWN)).isEqualTo(pidOf(connector));
    }
  }

  @Test
  void should_hold_no_lock_while_it_waits_for_a_synchronous_standby(@TempDir Path logs)
      throws Exception {
    run(write("write", 1));
    run("ALTER ROLE %s SET synchronous_commit = local".formatted(server.user()));
    server.set("synchronous_standby_names", "down");
    Process killed = spiller().start(logs.resolve("spill.log"), "spill", "--yes");
    try {
      await("SELECT count(*) > 0 FROM pg_stat_activity WHERE wait_event = 'SyncRep'");
    } finally {
      killed.destroyForcibly().waitFor();
    }

    startSession();

    await("SELECT count(*) = 0 FROM pg_locks WHERE locktype = 'advisory'");
    Ctl.Result result = spill(0);
    assertThat(outcome(result)).isEqualTo("copied 1");
    assertThat(result.text()).contains("synchronous_standby_names");
  }

  @Test
  void should_begin_the_gap_of_a_lost_slot_at_the_last_spill() throws Exception {
    admin().run("install", "--yes", "--copy-after=never").exits(0);
    run("UPDATE outbox_heartbeat SET acknowledged = now() - interval '1 hour'", write("write", 1));
    String before = text("SELECT clock_timestamp()");
    spill(0);

    loseSlot();
    admin().run("recover", "--yes");

    assertThat(text("SELECT since > '%s' FROM outbox_gap_starts".formatted(before))).isEqualTo("t");
  }

  @Test
  void should_neither_strand_nor_miss_spilled_events_when_the_slot_is_retired() throws Exception {
    run(write("append", 1));
    spill(0);
    run(
        Files.readString(Installation.ROOT.resolve("schema/recovery/retire_slot.sql"))
            .split("(?<=\\$function\\$;)"));

    for (String relay : List.of("polling", "switching")) {
      assertThatThrownBy(() -> run("SELECT outbox_set_relay('%s')".formatted(relay)))
          .hasMessageContaining("held or spilled events");
    }
    admin().run("recover", "--yes");
    startSession();
    run("SELECT outbox_cdc_spilled_delete('outbox', -9223372036854775807, -1)");

    assertThat(
            text(
                "SELECT concat(problem_code, (SELECT count(*) FROM outbox_held)) FROM outbox_status"))
        .isEqualTo("0");
  }

  @Test
  void should_refuse_a_slot_that_decodes_prepared_transactions() throws Exception {
    run(
        "SELECT pg_drop_replication_slot('outbox')",
        "SELECT pg_create_logical_replication_slot('outbox', 'pgoutput', false, true)");
    startSession();

    assertThat(spill(1).text()).contains("two_phase");
    assertThat(text("SELECT outbox_spill_obstacle('outbox')")).contains("two_phase");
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

  private void startSession() throws SQLException {
    run(
        "SET lock_timeout = '5s'",
        "SELECT outbox_cdc_register('outbox', 'outbox', true)",
        "SELECT outbox_cdc_spill_reader('outbox', %s, NULL, 0)".formatted(SESSION),
        "SELECT outbox_beat('outbox', now()) FROM set_config('outbox.parks', 'true', true) AS parks, set_config('outbox.healthy_age', '1 hour', true) AS age");
  }

  private void confirm(PGReplicationStream stream, long lsn) throws SQLException {
    run("SELECT outbox_cdc_confirm('outbox', '%s')".formatted(PgOutput.lsnText(lsn)));
    while (stream.readPending() != null) {}
    stream.setFlushedLSN(LogSequenceNumber.valueOf(lsn));
    stream.forceUpdateStatus();
  }

  private void loseSlot() throws SQLException {
    await("SELECT NOT active" + OWN);
    run("SELECT pg_drop_replication_slot('outbox')");
  }

  /** As a connector of any release reads them. */
  private List<String> spilledPayloads() throws SQLException {
    List<String> payloads = new ArrayList<>();
    for (String hex :
        texts(
            "SELECT encode(change, 'hex') FROM outbox_held WHERE outbox_table = 'outbox'::regclass ORDER BY place")) {
      PgOutput.Message message = PgOutput.parse(ByteBuffer.wrap(HexFormat.of().parseHex(hex)));
      payloads.add(
          message instanceof PgOutput.Emitted emitted
              ? UTF_8.decode(emitted.content()).toString().replaceAll(".*:|}", "")
              : ((PgOutput.Insert) message).values()[4]);
    }
    return payloads;
  }

  private static String write(String mode, int payload) {
    return "SELECT outbox_%s('o', 'a', 'E', '%d')".formatted(mode, payload);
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
    JsonNode slot = result.json().path("slots").get(0);
    return slot.path("outcome").asText() + " " + slot.path("events").asLong();
  }

  private Ctl admin() {
    return ctl(server.user(), server.password());
  }

  private Ctl spiller() {
    return ctl("spiller", "spiller");
  }

  private Ctl ctl(String user, String password) {
    return Ctl.PLAIN.with(
        "OUTBOXCTL_URL",
        "postgres://%s:%s@%s:%d/postgres".formatted(user, password, server.host(), server.port()));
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

  private void await(String query) {
    Wait.require(query, Installation.DEADLINE, () -> "t".equals(text(query)));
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
      for (String sql : statements) {
        statement.execute(sql);
      }
    }
  }
}
