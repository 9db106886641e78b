package org.outboxconnect.operations.internal.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;
import org.postgresql.PGConnection;

/** What the commands say about the standbys that slots and commits wait for. */
@Tag("extended")
class StandbySlotsIT {

  private static final String LIST = "synchronized_standby_slots";
  private static final String IGNORE = "--ignore=slot-inactive,possible-gap";
  private static final String SYNCED =
      "SELECT bool_or(synced AND NOT temporary) FROM pg_replication_slots";
  private static final String LEVEL =
      "SELECT count(catalog_xmin) = 2 AND max(age(catalog_xmin)) = 0 FROM pg_replication_slots";

  private final WorkFolder folder = WorkFolder.create();
  private PostgresServer primary;

  @AfterEach
  void close() {
    primary.close();
    folder.close();
  }

  @Test
  void should_name_each_entry_and_not_the_brokers_when_the_slot_waits() throws Exception {
    install(17);
    run(
        primary,
        "SELECT pg_create_physical_replication_slot('lost', true)",
        "SELECT pg_create_physical_replication_slot('down')",
        "SELECT pg_create_physical_replication_slot('gone')");
    invalidatePhysicalSlot();
    primary.set(LIST, "Down, \"gone\",lost, outbox");
    run(
        primary,
        "SELECT pg_drop_replication_slot('gone')",
        "SELECT outbox_set_relay('cdc')",
        "UPDATE outbox_registry SET relay_since = now() - interval '1 hour'",
        "CREATE ROLE plain LOGIN PASSWORD 'plain' IN ROLE outbox_monitor");
    String[] entries = {
      "[down] in " + LIST + ", which has no standby connected",
      "[gone] in " + LIST + ", which does not exist",
      "[lost] in " + LIST + ", which is invalidated",
      "[outbox] in " + LIST + ", which is not a physical slot",
      "remove gone from " + LIST
    };

    try (Connection reader = read(primary)) {
      awaitWaiting(reader);
      for (String command : List.of("status", "doctor")) {
        assertThat(ctl(primary, "plain", "plain").run(command).exits(1).out())
            .contains(entries)
            .contains("not been published for up to 60 min")
            .doesNotContain("brokers");
      }
      assertThat(ctl(primary).run("recover", "--yes").exits(1).text())
          .contains(entries)
          .doesNotContain("has a working slot");
    }
  }

  @Test
  void should_name_a_standby_when_it_is_connected_but_confirms_nothing() throws Exception {
    install(19);
    run(primary, "SELECT pg_create_physical_replication_slot('frozen', true)");
    primary.set(LIST, "frozen");
    try (Connection frozen = replicate(primary, "true")) {
      frozen
          .unwrap(PGConnection.class)
          .getCopyAPI()
          .copyDual(
              "START_REPLICATION SLOT frozen PHYSICAL "
                  + ask(primary, "SELECT pg_current_wal_flush_lsn()"));
      try (Connection reader = read(primary)) {
        awaitWaiting(reader);

        assertThat(ctl(primary).run("status").exits(1).out())
            .contains("[frozen]", "connected but confirms no WAL");
      }
    }
  }

  @Test
  void should_say_that_commits_wait_until_the_synchronous_standby_connects() throws Exception {
    install(19);
    run(primary, "CREATE ROLE plain LOGIN PASSWORD 'plain' IN ROLE outbox_monitor");
    Ctl plain = ctl(primary, "plain", "plain");
    primary.set("synchronous_standby_names", "inherited");
    FutureTask<Void> writer =
        new FutureTask<>(() -> {
          // The checkpointer puts the setting into effect, so the first commits can pass.
          await(
              primary,
              "SELECT EXISTS (SELECT FROM pg_stat_replication), pg_logical_emit_message(true, 'other', '')");
          return null;
        });
    new Thread(writer).start();
    await(primary, "SELECT true FROM pg_stat_activity WHERE wait_event = 'SyncRep'");

    String cause = "synchronous_standby_names is '";
    assertThat(plain.run("status").exits(1).out()).contains(cause);

    try (Connection idle = replicate(primary, "true&ApplicationName=inherited")) {
      assertThat(idle.getClientInfo("ApplicationName")).isEqualTo("inherited");
      assertThat(ctl(primary).run("recover", "--yes").exits(1).err()).contains(cause);
    }

    primary.startStandby();
    await(primary, "SELECT state = 'streaming' FROM pg_stat_replication");
    assertThat(plain.run("status").exits(1).out()).contains(cause);
    primary.set(
        "synchronous_standby_names",
        ask(primary, "SELECT application_name FROM pg_stat_replication"));
    writer.get(Installation.DEADLINE.toSeconds(), TimeUnit.SECONDS);
    assertThat(plain.run("status").text()).doesNotContain(cause);
    ctl(primary).run("recover", "--yes").exits(0);
  }

  @Test
  void should_ignore_the_synchronous_standbys_of_a_server_without_replication() throws Exception {
    install(19);
    run(
        primary,
        "ALTER SYSTEM SET max_wal_senders = 0",
        "ALTER SYSTEM SET synchronous_standby_names = 'leftover'");
    primary.stop();
    primary.start();

    assertThat(ask(primary, "SHOW max_wal_senders")).isEqualTo("0");
    assertThat(ctl(primary).run("status").text())
        .contains("public.outbox")
        .doesNotContain("leftover");
  }

  /** The extension is not installed, so its settings are placeholders that hold nothing back. */
  @Test
  void should_read_only_the_setting_of_the_extension_when_the_slot_lacks_the_flag()
      throws Exception {
    install(19);
    run(primary, "SELECT pg_create_physical_replication_slot('down')");
    primary.set(LIST, "down");
    try (Connection connection = replicate(primary, "database");
        Statement statement = connection.createStatement()) {
      statement.execute("ALTER_REPLICATION_SLOT outbox (FAILOVER false)");
    }
    ctl(primary).run("recover", "--yes").exits(0);

    primary.set("pg_failover_slots.standby_slot_names", "down");
    primary.set("pg_failover_slots.standby_slots_min_confirmed", "-1");
    assertThat(ctl(primary).run("recover", "--yes").exits(1).err())
        .contains("[down] in pg_failover_slots.standby_slot_names");
  }

  @Test
  void should_report_the_old_primary_until_its_own_slots_are_dropped() throws Exception {
    install(19);
    PostgresServer promoted = primary.startStandby();
    advanceUntil(primary, promoted, SYNCED);
    settle(primary);
    switchOver(promoted);
    advanceUntil(
        promoted,
        promoted,
        "SELECT age(old.catalog_xmin) > age(own.catalog_xmin) AND age(old.xmin) > age(own.catalog_xmin) FROM pg_replication_slots AS old, pg_replication_slots AS own WHERE old.slot_name = 'old' AND own.slot_name = 'outbox'");
    assertThat(ask(primary, SYNCED)).isEqualTo("f");

    run(promoted, "CREATE ROLE plain LOGIN PASSWORD 'plain' IN ROLE outbox_monitor");
    assertThat(ctl(promoted, "plain", "plain").run("doctor", IGNORE).exits(0).out())
        .as("without pg_monitor, the standby could be replaying late")
        .contains("Not checked. Whether standby [old]");
    assertThat(ctl(promoted).run("doctor", IGNORE).exits(1).out())
        .contains("WARNING standby-unsynced", "[old]", "does not advance", "Findings: 1.");

    run(primary, "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots");
    advanceUntil(promoted, primary, SYNCED);
    settle(promoted);
    assertThat(ctl(promoted).run("doctor", IGNORE).exits(0).out())
        .as("a slot that nothing reads proves nothing")
        .contains("Not checked. Whether standby [old]");
    try (Connection reader = read(promoted)) {
      assertThat(ctl(promoted).run("doctor", IGNORE).exits(0).out()).doesNotContain("[old]");
      assertThat(reader.isClosed()).isFalse();
    }
  }

  private void install(int major) {
    primary =
        PostgresServer.builder()
            .major(major)
            .setting("wal_receiver_status_interval", "1s")
            .setting("wal_retrieve_retry_interval", "200ms")
            .start(folder);
    ctl(primary).run("install", "--yes", "--relay=cdc", "--schema=public").exits(0);
  }

  private void invalidatePhysicalSlot() throws SQLException {
    run(primary, "SELECT pg_switch_wal()");
    advanceUntil(
        primary,
        primary,
        "SELECT pg_walfile_name(restart_lsn + 1) = pg_walfile_name(pg_current_wal_lsn()) FROM pg_replication_slots WHERE slot_name = 'outbox'");
    primary.set("max_slot_wal_keep_size", "0");
    run(primary, "CHECKPOINT");
    await(primary, "SELECT wal_status = 'lost' FROM pg_replication_slots WHERE slot_name = 'lost'");
    primary.set("max_slot_wal_keep_size", "-1");
  }

  /** The old primary returns as a standby with its files, as after a clean shutdown. */
  private void switchOver(PostgresServer promoted) throws Exception {
    primary.set(
        "primary_conninfo",
        "host=%s port=%d user=%s password=%s dbname=postgres"
            .formatted(promoted.host(), promoted.port(), promoted.user(), promoted.password()));
    primary.set("primary_slot_name", "old");
    primary.set("hot_standby_feedback", "on");
    primary.set("sync_replication_slots", "on");
    primary.stop();
    promoted.promote();
    run(promoted, "SELECT pg_create_physical_replication_slot('old', true)");
    promoted.set(LIST, "old");
    Path files = primary.copyFiles(true);
    Files.createFile(files.resolve("standby.signal"));
    primary.restoreFiles(files);
    primary.start();
    await(promoted, "SELECT active FROM pg_replication_slots WHERE slot_name = 'old'");
  }

  /** Moves the slot as a connector's heartbeats do. */
  private static void advanceUntil(PostgresServer source, PostgresServer asked, String query) {
    Wait.require(
        query,
        Installation.DEADLINE,
        () -> {
          if ("t".equals(ask(asked, query))) {
            return true;
          }
          run(
              source,
              "SELECT pg_log_standby_snapshot()",
              "SELECT pg_logical_emit_message(true, 'other', '')",
              "SELECT pg_replication_slot_advance('outbox', pg_current_wal_flush_lsn())");
          return false;
        });
  }

  /**
   * Advances the slot and its copy to the newest catalog_xmin, and uses no transaction ID.
   * Otherwise a new reader can raise that value, which the standby may report only after the next
   * confirmation. Unlike a connector, this test's reader never confirms.
   */
  private static void settle(PostgresServer source) {
    Wait.require(
        LEVEL,
        Installation.DEADLINE,
        () -> {
          run(
              source,
              "SELECT pg_log_standby_snapshot()",
              "SELECT pg_replication_slot_advance('outbox', pg_current_wal_flush_lsn())");
          return "t".equals(ask(source, LEVEL));
        });
  }

  private void awaitWaiting(Connection reader) throws SQLException {
    run(primary, "SELECT pg_logical_emit_message(true, 'other', '')");
    await(
        primary,
        "SELECT wait_event = 'WaitForStandbyConfirmation' FROM pg_stat_activity WHERE pid = "
            + reader.unwrap(PGConnection.class).getBackendPID());
  }

  private static Connection read(PostgresServer server) throws SQLException {
    Connection connection = replicate(server, "database");
    connection
        .unwrap(PGConnection.class)
        .getCopyAPI()
        .copyDual(
            "START_REPLICATION SLOT outbox LOGICAL 0/0 (proto_version '1', publication_names 'outbox')");
    return connection;
  }

  private static Connection replicate(PostgresServer server, String kind) throws SQLException {
    return DriverManager.getConnection(
        "jdbc:postgresql://%s:%d/postgres?replication=%s&preferQueryMode=simple&assumeMinServerVersion=14"
            .formatted(server.host(), server.port(), kind),
        server.user(),
        server.password());
  }

  private static Ctl ctl(PostgresServer server) {
    return ctl(server, server.user(), server.password());
  }

  private static Ctl ctl(PostgresServer server, String user, String password) {
    return Ctl.PLAIN.with(
        "OUTBOXCTL_URL",
        "postgres://%s:%s@%s:%d/postgres".formatted(user, password, server.host(), server.port()));
  }

  private static void await(PostgresServer server, String query) {
    Wait.require(query, Installation.DEADLINE, () -> "t".equals(ask(server, query)));
  }

  private static String ask(PostgresServer server, String query) throws SQLException {
    try (Connection connection = server.dataSource("postgres").getConnection();
        Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery(query)) {
      return row.next() ? row.getString(1) : null;
    }
  }

  private static void run(PostgresServer server, String... statements) throws SQLException {
    try (Connection connection = server.dataSource("postgres").getConnection();
        Statement statement = connection.createStatement()) {
      for (String sql : statements) {
        statement.execute(sql);
      }
    }
  }
}
