package org.outboxconnect.monitor.internal.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import java.net.URI;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.diagnosis.Sql;
import org.outboxconnect.diagnosis.WatchedServer;
import org.outboxconnect.diagnosis.internal.forecast.Limits;
import org.outboxconnect.diagnosis.internal.rules.Condition;
import org.outboxconnect.diagnosis.internal.rules.Severity;
import org.outboxconnect.diagnosis.internal.rules.Thresholds;
import org.outboxconnect.diagnosis.internal.status.Finding;
import org.outboxconnect.diagnosis.internal.status.Incident;
import org.outboxconnect.diagnosis.internal.status.MonitorStatus;
import org.outboxconnect.diagnosis.internal.status.ServerOutbox;
import org.outboxconnect.diagnosis.internal.watch.ServerAccess;
import org.outboxconnect.monitor.internal.config.MonitorConfig;
import org.outboxconnect.monitor.internal.config.Selections;
import org.outboxconnect.monitor.internal.config.ServerConfig;
import org.outboxconnect.monitor.internal.run.Monitor;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.process.Wait;
import org.postgresql.PGConnection;
import org.postgresql.replication.LogSequenceNumber;
import org.postgresql.replication.PGReplicationStream;

/** A monitor that is given only a database. Heartbeats are written and confirmed in SQL. */
@Tag("extended")
class DiscoveryIT {

  @RegisterExtension static final WatchedServer DATABASE = WatchedServer.after(Sql.MONITOR);

  private static final String EVENT = "00000000-0000-0000-0000-000000000042";

  /** Removes the pending rows, as only a relay may. */
  private static final String DELIVER =
      "BEGIN; SET LOCAL outbox.marking = on; DELETE FROM outbox; COMMIT";

  private static final String APPEND =
      "SELECT outbox_append('order', '%s', 'OrderPlaced', '{}', '{}', %s::uuid)";

  @BeforeAll
  static void migrateTemplate() throws SQLException {
    sql("CREATE DATABASE migrated");
    try (Connection admin = DATABASE.server().dataSource("migrated").getConnection()) {
      SchemaScripts.OUTBOX.apply(admin);
    }
    sql("ALTER DATABASE migrated IS_TEMPLATE true ALLOW_CONNECTIONS false");
  }

  @BeforeEach
  void install() throws Exception {
    try (Connection outside = DATABASE.server().dataSource("template1").getConnection()) {
      Sql.run(
          outside,
          "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots",
          "DROP DATABASE postgres WITH (FORCE)",
          "CREATE DATABASE postgres TEMPLATE migrated STRATEGY file_copy");
    }
    try (Connection admin = DATABASE.server().connect()) {
      SchemaScripts.ADMIN.apply(admin);
    }
    sql("GRANT outbox_monitor TO monitor");
  }

  @ParameterizedTest
  @ValueSource(strings = {"outbox_write", "outbox_append"})
  void should_know_at_the_first_poll_how_long_the_relay_has_been_stopped(String function)
      throws Exception {
    sql("SELECT outbox_set_relay('cdc')");
    beat();
    assertThat(check(poll()).state()).isEqualTo(CheckState.OK);

    sql("SELECT %s('order', 'o-1', 'OrderPlaced', '{}')".formatted(function));
    stopped8MinutesAgo();

    MonitorStatus status = poll();
    assertThat(status.outboxes().get(0).outbox().oldestUnpublished())
        .isBetween(Duration.ofMinutes(8), Duration.ofMinutes(9));
    assertThat(kinds(status))
        .containsExactly(Condition.OLDEST_UNPUBLISHED_TOO_OLD, Condition.NO_CONSUMER);
    assertThat(check(status).state()).isEqualTo(CheckState.CRITICAL);
  }

  @Test
  void should_read_the_table_without_heartbeats_and_be_unknown_without_privilege()
      throws Exception {
    assertThat(check(pollWithoutLag()).line()).startsWith("OK").contains("No event is waiting");
    sql(
        APPEND.formatted("o-1", "NULL"),
        "UPDATE outbox SET created_at = now() - interval '11 minutes'");
    assertThat(kinds(poll())).contains(Condition.OLDEST_UNPUBLISHED_TOO_OLD);
    assertThat(poll().outboxes().get(0).outbox().sample().status().problemCode())
        .isEqualTo("relay_unknown");
    sql(DELIVER);

    sql("REVOKE outbox_monitor FROM monitor");
    assertThat(check(poll()).line())
        .startsWith("UNKNOWN")
        .contains("missing privilege: outbox_monitor");

    for (String missing : List.of("outbox_installed_version", "outbox_read_status")) {
      sql("DROP FUNCTION %s CASCADE".formatted(missing));
      assertThat(check(poll()).line())
          .startsWith("WARNING")
          .contains("is older than V37", "outboxctl install");
      assertThat(kinds(poll())).contains(Condition.SCHEMA_OUTDATED);
    }
  }

  @Test
  void should_be_unknown_when_it_is_pointed_at_the_wrong_database() throws Exception {
    sql("DROP SCHEMA public CASCADE", "CREATE SCHEMA public", "CREATE DATABASE orders");
    try (Connection orders = DATABASE.server().dataSource("orders").getConnection()) {
      Sql.run(orders, "SELECT pg_drop_replication_slot('outbox')", Sql.SLOT);
    }

    assertThat(check(poll()).line()).startsWith("UNKNOWN").contains("database [orders]");
  }

  @Test
  void should_not_take_the_slot_of_another_database_for_its_own() throws Exception {
    sql(
        "SELECT outbox_set_relay('cdc')",
        "SELECT pg_drop_replication_slot('outbox')",
        "CREATE DATABASE billing");
    try (Connection billing = DATABASE.server().dataSource("billing").getConnection()) {
      Sql.run(billing, Sql.SLOT);
    }
    ServerAccess own = DATABASE.access();
    ServerAccess billing =
        new ServerAccess(
            own.url().replaceFirst("/postgres\\b", "/billing"), own.user(), own.password());

    try (Monitor monitor =
        start(Duration.ofHours(1), server("db", own), server("billing", billing))) {
      Wait.require(
          "both polls",
          Duration.ofSeconds(30),
          () -> monitor.board().get().servers().stream().allMatch(each -> each.isUp()));
      MonitorStatus status = monitor.board().get();

      assertThat(status.slots()).extracting(slot -> slot.server()).containsExactly("billing");
      assertThat(status.servers().get(0).look().sample().outboxesOf("outbox")).isEmpty();
      assertThat(kinds(status)).contains(Condition.NEEDS_REPAIR);
    }
    assertThat(poll().slots()).extracting(slot -> slot.otherDatabase()).containsExactly("billing");
  }

  @Test
  void should_keep_a_finding_while_the_table_is_locked() throws Exception {
    beat();
    stopped8MinutesAgo();
    try (Monitor monitor = start(Duration.ofMillis(100));
        Connection locking = DATABASE.server().connect()) {
      await(monitor, Condition.OLDEST_UNPUBLISHED_TOO_OLD);
      locking.setAutoCommit(false);
      Sql.run(locking, "LOCK TABLE outbox");

      MonitorStatus locked = await(monitor, Condition.STATUS_UNKNOWN);
      assertThat(kinds(locked)).contains(Condition.OLDEST_UNPUBLISHED_TOO_OLD);
      assertThat(locked.outboxes().get(0).outbox().oldestUnpublished()).isNull();
    }
  }

  @Test
  void should_only_warn_of_a_missing_slot_until_it_is_back() throws Exception {
    sql("SELECT outbox_set_relay('cdc')", "SELECT pg_drop_replication_slot('outbox')");
    sql("SELECT outbox_beat('outbox', clock_timestamp())");

    MonitorStatus status = poll();

    assertThat(kinds(status)).containsExactly(Condition.SLOT_MISSING);
    assertThat(check(status).line()).startsWith("WARNING").contains("No event is lost");

    sql("SELECT pg_create_logical_replication_slot('outbox', 'pgoutput')");
    beat();
    assertThat(poll().findings()).isEmpty();
  }

  @Test
  void should_not_blame_a_missing_slot_for_a_stopped_connector() throws Exception {
    sql(
        "SELECT outbox_set_relay('cdc'), outbox_beat('outbox')",
        "SELECT pg_drop_replication_slot('outbox')");
    stopped8MinutesAgo();

    assertThat(Incident.of(poll()))
        .extracting(incident -> incident.cause().kind(), incident -> incident.cause().severity())
        .containsExactly(
            tuple(Condition.OLDEST_UNPUBLISHED_TOO_OLD, Severity.CRITICAL),
            tuple(Condition.SLOT_MISSING, Severity.WARNING));
  }

  @Test
  void should_say_that_a_slot_was_dropped_for_good() throws Exception {
    sql(
        "SELECT outbox_set_relay('cdc')",
        "SELECT pg_drop_replication_slot(slot) FROM unnest(ARRAY(SELECT outbox_give_up_slots('outbox'))) AS slot");

    assertThat(check(poll()).line()).startsWith("WARNING").contains("dropped the slot for good");
  }

  @Test
  void should_name_the_transaction_that_makes_the_outbox_grow() throws Exception {
    try (Connection report = DATABASE.server().connect()) {
      Sql.run(report, "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1");
      sql(
          "SELECT count(outbox_write('order', 'o-1', 'OrderPlaced', '{}')) FROM generate_series(1, 12000)",
          DELIVER,
          "VACUUM outbox");
      int process = report.unwrap(PGConnection.class).getBackendPID();

      assertThat(poll().findings())
          .filteredOn(finding -> finding.kind() == Condition.VACUUM_BLOCKED)
          .flatMap(Finding::actions)
          .anyMatch(action -> action.contains("pg_terminate_backend(%d)".formatted(process)));

      Sql.run(report, "COMMIT");
      assertThat(kinds(poll())).doesNotContain(Condition.VACUUM_BLOCKED);
    }
  }

  @Test
  void should_name_a_parked_event_and_still_notice_a_stall() throws Exception {
    park();

    assertThat(kinds(poll())).containsExactly(Condition.EVENTS_PARKED, Condition.NO_RELAY);
    Finding parked = poll().findings().get(0);
    assertThat(parked.cause()).contains(EVENT, "size");

    sql(
        APPEND.formatted("o-1", "NULL"),
        "UPDATE outbox SET created_at = now() - interval '2 minutes'");
    MonitorStatus held = poll();
    assertThat(kinds(held))
        .containsExactly(
            Condition.OLDEST_UNPUBLISHED_TOO_OLD, Condition.EVENTS_PARKED, Condition.NO_RELAY);
    assertThat(held.findings().get(0).cause()).contains("behind parked event " + EVENT);
    assertThat(held.findings().get(0).actions()).isEqualTo(parked.actions());

    assertThat(parked.actions().getFirst()).contains("outboxctl parked retry " + EVENT);
    sql("SELECT outbox_release()");
    MonitorStatus stalled = poll();
    assertThat(kinds(stalled))
        .containsExactly(Condition.OLDEST_UNPUBLISHED_TOO_OLD, Condition.NO_RELAY);
    assertThat(stalled.findings().get(0).cause()).doesNotContain("parked");
  }

  @Test
  void should_give_the_relay_one_poll_to_publish_a_released_event() throws Exception {
    park();
    try (Monitor monitor = start(Duration.ofMillis(100))) {
      List<List<Condition>> polls = new CopyOnWriteArrayList<>();
      // At this interval, one slow poll also makes the server count as unreachable.
      monitor.onStatus(status ->
          polls.add(
              kinds(status).stream()
                  .filter(kind -> kind != Condition.SERVER_UNREACHABLE)
                  .filter(kind -> kind != Condition.NO_RELAY)
                  .toList()));
      Wait.require("a poll", Duration.ofSeconds(30), () -> !polls.isEmpty());
      sql("SELECT outbox_release()");
      await(monitor, Condition.OLDEST_UNPUBLISHED_TOO_OLD);

      assertThat(polls).containsSequence(List.of(Condition.EVENTS_PARKED), List.of());
    }
  }

  @Test
  void should_report_a_gap_until_it_is_acknowledged() throws Exception {
    sql("SELECT outbox_note_gap('outbox', 'the slot was recreated')");
    beat();
    assertThat(kinds(poll())).containsExactly(Condition.POSSIBLE_GAP);

    follow(poll().findings().get(0));
    assertThat(poll().findings()).isEmpty();
  }

  @Test
  void should_name_the_roles_of_the_installation() throws Exception {
    sql(
        "SELECT pg_drop_replication_slot('outbox')",
        "DROP PUBLICATION outbox",
        "DROP SCHEMA public CASCADE",
        "CREATE SCHEMA public");
    try (Connection admin = DATABASE.server().connect()) {
      Sql.run(admin, "SET outbox.role_suffix = 'billing'");
      SchemaScripts.OUTBOX.apply(admin);
      SchemaScripts.ADMIN.apply(admin);
    }
    assertThat(poll().findings().get(0).actions().get(0)).contains("outbox_monitor_billing");

    sql(
        "GRANT outbox_monitor_billing TO monitor",
        "SELECT outbox_note_gap('outbox', 'the slot was recreated')");
    assertThat(poll().findings().get(0).actions())
        .last()
        .asString()
        .contains("outbox_housekeeper_billing", "outbox_clear_gap");
  }

  @Test
  void should_report_a_connector_that_can_be_or_is_a_synchronous_standby() throws Exception {
    beat();
    try {
      setSynchronousStandbys("standby1");
      assertThat(kinds(poll())).containsExactly(Condition.STANDBY_BLOCKS_COMMITS);

      setSynchronousStandbys("FIRST 1 (standby1, *)");
      assertThat(kinds(poll()))
          .containsExactly(Condition.STANDBY_BLOCKS_COMMITS, Condition.SYNCHRONOUS_STANDBY);

      Properties login = new Properties();
      login.setProperty("user", DATABASE.server().user());
      login.setProperty("password", DATABASE.server().password());
      login.setProperty("replication", "database");
      login.setProperty("preferQueryMode", "simple");
      login.setProperty("assumeMinServerVersion", "9.4");
      try (Connection reader = DriverManager.getConnection(DATABASE.server().jdbcUrl(), login);
          Connection admin = DATABASE.server().connect()) {
        PGReplicationStream stream =
            reader
                .unwrap(PGConnection.class)
                .getReplicationAPI()
                .replicationStream()
                .logical()
                .withSlotName("outbox")
                .withSlotOption("proto_version", 1)
                .withSlotOption("publication_names", "outbox")
                .start();
        stream.setFlushedLSN(
            LogSequenceNumber.valueOf(Sql.ask(admin, "SELECT pg_current_wal_lsn()")));
        stream.forceUpdateStatus();
        Wait.require(
            "a synchronous reader",
            Duration.ofSeconds(30),
            () -> "sync".equals(Sql.ask(admin, "SELECT max(sync_state) FROM pg_stat_replication")));

        assertThat(check(poll()).line())
            .startsWith("CRITICAL")
            .contains("synchronous_standby_names", "[outbox]");
        assertThat(kinds(poll())).doesNotContain(Condition.STANDBY_BLOCKS_COMMITS);
      }
    } finally {
      setSynchronousStandbys("");
      await("SELECT NOT bool_or(active) FROM pg_replication_slots");
    }
  }

  @Test
  void should_report_a_waiting_commit_when_the_monitors_own_commits_would_not_wait()
      throws Exception {
    beat();
    sql("ALTER ROLE monitor SET synchronous_commit = local");
    ExecutorService service = Executors.newSingleThreadExecutor();
    try (Connection connection = DATABASE.server().connect()) {
      connection.setAutoCommit(false);
      Sql.ask(connection, "SELECT pg_logical_emit_message(true, 'test', 'x')");
      setSynchronousStandbys("standby1");
      try {
        assertThat(kinds(poll())).doesNotContain(Condition.STANDBY_BLOCKS_COMMITS);
        Future<?> commit =
            service.submit(() -> {
              connection.commit();
              return null;
            });
        await(
            "SELECT bool_or(wait_event = 'SyncRep' AND query_start < now() - interval '10 seconds') FROM pg_stat_activity");

        assertThat(kinds(poll())).contains(Condition.STANDBY_BLOCKS_COMMITS);
        assertThat(commit).isNotDone();
      } finally {
        setSynchronousStandbys("");
      }
    } finally {
      service.shutdown();
      sql("ALTER ROLE monitor RESET synchronous_commit");
    }
  }

  private static void setSynchronousStandbys(String value) throws SQLException {
    sql(
        "ALTER SYSTEM SET synchronous_standby_names = '%s'".formatted(value),
        "SELECT pg_reload_conf()");
    await("SELECT current_setting('synchronous_standby_names') = '%s'".formatted(value));
  }

  private static void await(String query) throws SQLException {
    try (Connection admin = DATABASE.server().connect()) {
      Wait.require(query, Duration.ofSeconds(30), () -> "t".equals(Sql.ask(admin, query)));
    }
  }

  @Test
  void should_report_a_disabled_adoption_and_dead_letters() throws Exception {
    try (Connection admin = DATABASE.server().connect()) {
      SchemaScripts.INBOX.apply(admin);
    }
    sql(
        "CREATE TABLE events (id uuid PRIMARY KEY, aggregate_type text, aggregate_id text, event_type text, payload jsonb)",
        "CALL outbox_adopt('events', send_unpublished => false)",
        "ALTER TABLE events DISABLE TRIGGER USER",
        "INSERT INTO inbox_parked (consumer, topic, partition, record_offset, reason, attempts) SELECT 'shipping', 't', 0, n, 'failed', 1 FROM generate_series(1, 3) AS n");
    beat();

    MonitorStatus status = poll();
    assertThat(kinds(status)).containsExactly(Condition.NEEDS_REPAIR, Condition.DEAD_LETTERS);
    assertThat(status.outboxes().get(0).outbox().sample().status().problemCode())
        .isEqualTo("adoption_trigger_missing");
    assertThat(check(status).line())
        .startsWith("CRITICAL")
        .contains("outbox_adopt", "[shipping]", "3 events");
  }

  @Test
  void should_find_a_sharded_outbox_with_quoted_names_and_skip_the_unused_default()
      throws Exception {
    sql(
        "SELECT pg_drop_replication_slot('outbox')",
        "DROP PUBLICATION outbox",
        "SELECT outbox_create('public', 'It''s.Mine', 'mine', 'mine', 2)",
        "SELECT outbox_set_relay('cdc', outbox => '\"It''s.Mine\"')");

    MonitorStatus status = poll();
    assertThat(status.outboxes())
        .extracting(ServerOutbox::name)
        .containsExactly("public.It's.Mine");
    assertThat(status.slots())
        .extracting(slot -> slot.assessment().slot())
        .containsExactly("mine_2_0", "mine_2_1");
  }

  private static void park() throws SQLException {
    sql(
        "SELECT pg_drop_replication_slot('outbox')",
        "SELECT outbox_create_polling()",
        "SELECT outbox_set_relay('polling')",
        APPEND.formatted("o-1", "'" + EVENT + "'"),
        "UPDATE outbox SET created_at = now() - interval '2 minutes'",
        "INSERT INTO outbox_parked (event_id, aggregate_type, aggregate_id, reason, state) VALUES ('%s', 'order', 'o-1', 'size', 'parked')"
            .formatted(EVENT));
  }

  /** Runs the command of a finding's last action. */
  private static void follow(Finding finding) throws SQLException {
    sql(finding.actions().getLast().split("`", -1)[1]);
  }

  private static void beat() throws SQLException {
    sql(
        "SELECT outbox_beat('outbox')",
        "CHECKPOINT",
        "SELECT pg_replication_slot_advance('outbox', pg_current_wal_lsn())");
  }

  private static void stopped8MinutesAgo() throws SQLException {
    sql("UPDATE outbox_heartbeat SET beat_at = beat_at - interval '8 minutes'");
  }

  private static List<Condition> kinds(MonitorStatus status) {
    return status.findings().stream().map(Finding::kind).toList();
  }

  private static CheckReport check(MonitorStatus status) {
    return CheckReport.of(status, Thresholds.DEFAULTS, null);
  }

  /** The first poll of a new monitor, which has no history. */
  private static MonitorStatus poll() {
    try (Monitor monitor = start(Duration.ofHours(1))) {
      Wait.require(
          "a poll", Duration.ofSeconds(30), () -> monitor.board().get().servers().get(0).isUp());
      return monitor.board().get();
    }
  }

  /**
   * A first poll that has found the slot at the end of the WAL. The server writes WAL by itself,
   * and without heartbeats, a monitor cannot tell whether unconfirmed WAL contains events.
   */
  private static MonitorStatus pollWithoutLag() {
    AtomicReference<MonitorStatus> status = new AtomicReference<>();
    Wait.require(
        "a slot without lag",
        Duration.ofSeconds(30),
        () -> {
          sql("CHECKPOINT", "SELECT pg_replication_slot_advance('outbox', pg_current_wal_lsn())");
          status.set(poll());
          return Duration.ZERO.equals(status.get().slots().getFirst().assessment().lag());
        });
    return status.get();
  }

  private static MonitorStatus await(Monitor monitor, Condition kind) {
    Wait.require(
        kind.label(), Duration.ofSeconds(30), () -> kinds(monitor.board().get()).contains(kind));
    return monitor.board().get();
  }

  private static Monitor start(Duration interval) {
    return start(interval, server("db", DATABASE.access()));
  }

  private static ServerConfig server(String name, ServerAccess access) {
    return new ServerConfig(
        name, access, Selections.ALL, List.of(), Limits.UNKNOWN, Duration.ofMinutes(1), null);
  }

  private static Monitor start(Duration interval, ServerConfig... servers) {
    return Monitor.start(
        new MonitorConfig(
            new MonitorConfig.Listen("127.0.0.1", 0),
            interval,
            null,
            Thresholds.DEFAULTS,
            List.of(servers),
            List.of(),
            List.of(),
            URI.create("http://monitor")),
        InstantSource.system());
  }

  private static void sql(String... statements) throws SQLException {
    Sql.run(DATABASE.server(), statements);
  }
}
