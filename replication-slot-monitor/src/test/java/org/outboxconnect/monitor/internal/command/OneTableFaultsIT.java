package org.outboxconnect.monitor.internal.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.diagnosis.Sql;
import org.outboxconnect.diagnosis.WatchedServer;
import org.outboxconnect.diagnosis.internal.forecast.Limits;
import org.outboxconnect.diagnosis.internal.history.ServerHistory;
import org.outboxconnect.diagnosis.internal.observe.ServerPoller;
import org.outboxconnect.diagnosis.internal.rules.Condition;
import org.outboxconnect.diagnosis.internal.rules.Thresholds;
import org.outboxconnect.diagnosis.internal.sample.WaitingRows;
import org.outboxconnect.diagnosis.internal.status.Finding;
import org.outboxconnect.diagnosis.internal.status.MonitorStatus;
import org.outboxconnect.diagnosis.internal.status.ProbeResult;
import org.outboxconnect.diagnosis.internal.watch.ServerAccess;
import org.outboxconnect.monitor.internal.config.MonitorConfig;
import org.outboxconnect.monitor.internal.config.Selections;
import org.outboxconnect.monitor.internal.config.ServerConfig;
import org.outboxconnect.monitor.internal.run.Monitor;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;
import org.outboxconnect.testing.RequiredTool;

/**
 * A monitor that starts after a fault of the one-table setup, with only {@code pg_monitor} and the
 * database's URL. The tests paste the commands of its advice into a shell.
 */
@Tag("extended")
@RequiredTool("psql")
class OneTableFaultsIT {

  @RegisterExtension static final WatchedServer DATABASE = WatchedServer.after(Sql.MONITOR);

  private static final Path ROOT = Path.of(System.getProperty("outbox.root"));
  private static final Duration GENEROUS = Duration.ofSeconds(60);
  private static final String ROWS =
      "INSERT INTO outbox SELECT lpad(to_hex(n), 32, '0')::uuid, 'order', 'o-1', 'Placed', '{}', '{}', now(), %s FROM generate_series(%d, %d) AS n";
  private static final String STAYED_ROW = ROWS.formatted("'3000-01-02'", 0, 0);
  private static final String SECOND = "CREATE TABLE \"Bill's\" (LIKE outbox INCLUDING ALL)";

  private PostgresServer server;

  @BeforeEach
  void install() throws Exception {
    server = DATABASE.server();
    try (Connection outside = server.dataSource("template1").getConnection()) {
      Sql.run(
          outside,
          "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots",
          "DROP DATABASE postgres WITH (FORCE)",
          "CREATE DATABASE postgres");
    }
    createTable();
    sql(script("repair.sql"));
  }

  @Test
  void should_name_a_lost_slot_and_then_its_gap_until_that_is_acknowledged() throws Exception {
    assertThat(faults()).isEmpty();
    sql("SELECT pg_drop_replication_slot('outbox')", STAYED_ROW);
    assertThat(faults())
        .extracting(Finding::kind)
        .containsExactly(Condition.SLOT_MISSING, Condition.FALLBACK_ROWS);

    paste(faults().get(0), "repair.sql");

    assertThat(only(Condition.POSSIBLE_GAP).cause()).containsPattern("committed before 20\\d\\d-");
    paste(only(Condition.POSSIBLE_GAP), "acknowledge.sql");
    assertThat(faults()).isEmpty();
  }

  @Test
  void should_find_one_row_that_stayed_among_retained_ones_without_counting_at_each_poll()
      throws Exception {
    sql(ROWS.formatted("NULL", 1, 500_000));
    assertThat(faults()).isEmpty();
    sql(STAYED_ROW);

    assertThat(only(Condition.FALLBACK_ROWS).cause()).contains("1 event stayed");
    try (ServerPoller poller = new ServerPoller(access(), List.of(), InstantSource.system())) {
      assertThat(stayed(poller)).as("a new count has a greater age").isEqualTo(stayed(poller));
    }
    paste(only(Condition.FALLBACK_ROWS), "repair.sql");
    assertThat(faults()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "REVOKE ALL ON outbox FROM pg_monitor",
        "ALTER TABLE outbox ENABLE ROW LEVEL SECURITY"
      })
  void should_neither_alert_nor_claim_that_no_row_stayed_after(String change) throws Exception {
    sql(STAYED_ROW, change);

    MonitorStatus status = poll();

    assertThat(faults()).isEmpty();
    assertThat(status.outboxes().get(0).outbox().sample().kept()).isEmpty();
    assertThat(ProbeResult.of(status.servers().get(0).look()))
        .extracting(ProbeResult::success)
        .doesNotContain(false);
  }

  @ParameterizedTest
  @ValueSource(strings = {"outbox", "billing"})
  void should_report_a_second_table_that_was_recreated_in_publication(String publication)
      throws Exception {
    sql(SECOND);
    addSecondTable(publication);
    sql("CREATE TABLE outbox_copy AS TABLE outbox");
    assertThat(faults()).isEmpty();
    assertThat(poll().outboxes()).hasSize(2);

    sql("DROP TABLE \"Bill's\"", SECOND);

    Finding finding = only(Condition.PUBLICATION_WRONG);
    assertThat(finding.cause()).contains("publication [%s]".formatted(publication), "Bill's");
    paste(finding, "repair.sql");
    assertThat(faults()).isEmpty();
    assertThat(
            Sql.ask(
                server, "SELECT pubname FROM pg_publication_tables WHERE tablename <> 'outbox'"))
        .isEqualTo(publication);
  }

  @ParameterizedTest
  @ValueSource(strings = {"outbox", "billing"})
  void should_report_a_table_that_its_publication_excludes(String name) throws Exception {
    sql(
        "SELECT pg_drop_replication_slot('outbox')",
        "ALTER PUBLICATION outbox RENAME TO renamed",
        "ALTER PUBLICATION renamed RENAME TO " + name,
        "SELECT pg_create_logical_replication_slot('%s', 'pgoutput')".formatted(name),
        "SET outbox.publication_name = " + name,
        "SET outbox.gap_until = 'now'",
        script("acknowledge.sql"));
    assertThat(faults()).isEmpty();

    sql(
        "ALTER PUBLICATION %s DROP TABLE outbox".formatted(name),
        "ALTER PUBLICATION %s SET ALL TABLES EXCEPT (TABLE outbox)".formatted(name));

    assertThat(only(Condition.PUBLICATION_WRONG).cause())
        .contains("publication [%s] does not contain the outbox".formatted(name));
  }

  @Test
  void should_not_take_a_replica_that_excludes_the_table_for_its_relay() throws Exception {
    sql(
        "SELECT pg_drop_replication_slot('outbox')",
        "DROP PUBLICATION outbox",
        "CREATE PUBLICATION replica FOR ALL TABLES EXCEPT (TABLE outbox)",
        "SELECT pg_create_logical_replication_slot('replica', 'pgoutput')");

    assertThat(poll().outboxes()).isEmpty();
  }

  @Test
  void should_not_guess_the_publication_of_a_table_beside_two_others() throws Exception {
    sql(SECOND);
    addSecondTable("billing");

    sql("CREATE TABLE third (LIKE outbox INCLUDING ALL)");

    Finding finding = only(Condition.PUBLICATION_WRONG);
    assertThat(finding.cause()).contains("no publication lists public.third");
    assertThat(finding.actions().toString()).doesNotContain("SET outbox.");
  }

  @ParameterizedTest
  @ValueSource(ints = {14, 17, 19})
  void should_report_a_slot_that_the_standby_cannot_synchronize_on(int major) throws Exception {
    try (WorkFolder work = WorkFolder.create();
        PostgresServer primary = PostgresServer.builder().major(major).start(work)) {
      server = primary;
      createTable();
      sql(Sql.MONITOR, Sql.SLOT);
      assertThat(faults()).isEmpty();
      assertThat(poll().outboxes().get(0).outbox().sample().kept()).contains(WaitingRows.NONE);
      String position = "SELECT confirmed_flush_lsn FROM pg_replication_slots WHERE plugin <> ''";
      String before = Sql.ask(primary, position);

      primary.startStandby();
      Wait.require(
          "the standby",
          GENEROUS,
          () -> Sql.ask(primary, "SELECT count(replay_lsn) FROM pg_stat_replication").equals("1"));

      if (major >= 17) {
        paste(only(Condition.SLOT_ORPHANED), "ALTER_REPLICATION_SLOT");
      }
      assertThat(faults()).isEmpty();
      assertThat(Sql.ask(primary, position)).isEqualTo(before);
    }
  }

  private void createTable() throws Exception {
    sql("SET outbox.service_role = '%s'".formatted(server.user()), script("outbox.sql"));
  }

  private void addSecondTable(String publication) throws Exception {
    sql(
        "SET outbox.table_name = '\"Bill''s\"'",
        "SET outbox.publication_name = '%s'".formatted(publication),
        script("repair.sql"),
        "SET outbox.gap_until = 'now'",
        script("acknowledge.sql"));
  }

  private static String script(String name) throws Exception {
    return Files.readString(ROOT.resolve("schema/one-table").resolve(name));
  }

  private static WaitingRows stayed(ServerPoller poller) {
    return poller
        .poll(new ServerHistory())
        .value()
        .flatMap(sample -> sample.discovery().standaloneTables().get(0).stayed().value())
        .orElseThrow();
  }

  /** Runs the command of the first action that contains the text. */
  private void paste(Finding finding, String text) throws Exception {
    String action =
        finding.actions().stream().filter(each -> each.contains(text)).findFirst().orElseThrow();
    ProcessBuilder shell =
        new ProcessBuilder("bash", "-ec", action.split("`", -1)[1])
            .directory(ROOT.toFile())
            .redirectErrorStream(true);
    shell
        .environment()
        .putAll(Map.of("PGUSER", server.user(), "PGPASSWORD", server.password(), "PSQLRC", "none"));
    Process process = shell.start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as("%s%n%s", action, output).isZero();
  }

  private Finding only(Condition kind) {
    List<Finding> faults = faults();
    assertThat(faults).extracting(Finding::kind).containsExactly(kind);
    return faults.get(0);
  }

  /** The findings, without those that only say that these tests run no connector. */
  private List<Finding> faults() {
    List<Condition> unread =
        List.of(
            Condition.STATUS_UNKNOWN, Condition.NO_CONSUMER, Condition.OLDEST_UNPUBLISHED_TOO_OLD);
    return poll().findings().stream().filter(each -> !unread.contains(each.kind())).toList();
  }

  /** The first poll of a new monitor, which has no history. */
  private MonitorStatus poll() {
    ServerConfig watched =
        new ServerConfig("db", access(), Selections.ALL, List.of(), Limits.UNKNOWN, GENEROUS, null);
    MonitorConfig config =
        new MonitorConfig(
            new MonitorConfig.Listen("127.0.0.1", 0),
            Duration.ofHours(1),
            null,
            Thresholds.DEFAULTS,
            List.of(watched),
            List.of(),
            List.of(),
            URI.create("http://monitor"));
    try (Monitor monitor = Monitor.start(config, InstantSource.system())) {
      Wait.require("a poll", GENEROUS, () -> monitor.board().get().servers().get(0).isUp());
      return monitor.board().get();
    }
  }

  private ServerAccess access() {
    return new ServerAccess(server.jdbcUrl(), "monitor", () -> "monitor");
  }

  private void sql(String... statements) throws SQLException {
    Sql.run(server, statements);
  }
}
