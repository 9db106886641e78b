package org.outboxconnect.it.monitor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.CONNECTOR;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;
import static org.outboxconnect.it.cdc.CdcPipeline.RELAY;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.it.cdc.TopicReader;
import org.outboxconnect.it.polling.Tools;
import org.outboxconnect.stack.EmbeddedStack;
import org.outboxconnect.stack.EmbeddedStackExtension;
import org.outboxconnect.stack.connect.ConnectRest;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.testing.RequiredTool;

/**
 * The monitor beside the one-table setup, in real time: the packaged preset, a worker that flushes
 * offsets once a minute, default thresholds and the shipped Prometheus rules. Each test continues
 * from the state that the previous one has left.
 *
 * <p>One monitor has only {@code pg_monitor}, and asks Kafka Connect. A second one is a superuser,
 * and has nothing but the database's URL.
 */
@Tag("extended")
@RequiredTool("prometheus")
@Timeout(420)
@TestMethodOrder(OrderAnnotation.class)
class OneTableMonitorIT {

  private static final String DATABASE = "shop";
  private static final String TOO_OLD = "oldest_unpublished_too_old";
  private static final String REPAIR = "schema/one-table/repair.sql";
  private static final String SLOT = " FROM pg_replication_slots WHERE slot_name = 'outbox'";
  private static final String FULL_INSTALLATION =
      "outboxctl|outbox_(status|heartbeat|beat)|safety cop|[Ff]allback row|schema/(admin|recovery)|OutboxCdcSource";
  private static final Duration MINUTES = Duration.ofMinutes(4);
  private static final Pattern FINDING =
      Pattern.compile("(?m)^outbox_finding_severity\\{.*finding=\"(\\w+)\"");

  @RegisterExtension
  static final EmbeddedStackExtension SERVERS =
      new EmbeddedStackExtension(
          CdcPipeline.defaults().workerSetting("offset.flush.interval.ms", "60000"));

  private static Receiver webhook;
  private static Receiver superusersWebhook;
  private static MonitorProgram monitor;
  private static MonitorProgram superusersMonitor;
  private static Prometheus prometheus;

  @BeforeAll
  static void start() throws Exception {
    postgres().createDatabase(DATABASE);
    postgres().createDatabase("other");
    run(
        "CREATE ROLE my_service",
        "CREATE ROLE %s LOGIN REPLICATION PASSWORD 'secret'".formatted(RELAY),
        "CREATE ROLE watcher LOGIN PASSWORD 'watcher' IN ROLE pg_monitor",
        script("outbox.sql"),
        script("repair.sql"));
    rest().create(preset());
    rest().awaitRunning(CONNECTOR);
    webhook = new Receiver();
    superusersWebhook = new Receiver();
    // The preset's placeholders hide its database, so the monitor needs the connector's offset.
    Wait.require(
        "the first offset flush",
        MINUTES,
        () -> !rest().offsets(CONNECTOR).path("offsets").isEmpty());
    monitor =
        MonitorProgram.start(
            stack().workFolder(),
            server("watcher", "watcher")
                + "connect-clusters: [{name: main, urls: ['%s']}]\n".formatted(worker())
                + webhook.settings());
    superusersMonitor =
        MonitorProgram.start(
            stack().workFolder(),
            server(postgres().user(), postgres().password()) + superusersWebhook.settings());
    prometheus = new Prometheus(stack().workFolder(), monitor);
  }

  @AfterAll
  static void stop() throws Exception {
    for (AutoCloseable part :
        new AutoCloseable[] {prometheus, monitor, superusersMonitor, webhook, superusersWebhook}) {
      if (part != null) {
        part.close();
      }
    }
  }

  @Test
  @Order(1)
  void should_follow_other_wal_and_raise_no_finding_in_either_write_mode() throws Exception {
    Set<String> seen = new TreeSet<>();
    writeTransient("transient");
    run(insert(UUID.randomUUID(), "retained"));
    try (TopicReader reader =
        new TopicReader(stack().broker().bootstrapServers(), "order.events")) {
      assertThat(reader.await(2))
          .extracting(TopicReader::key)
          .containsExactlyInAnyOrder("transient", "retained");
    }
    Instant idleSince = Instant.now();
    String before = text("SELECT pg_current_wal_lsn()");
    writeOtherWal(100);
    String after = text("SELECT pg_current_wal_lsn()");
    assertThat(text("SELECT '%s'::pg_lsn - '%s' >= 100 * 2^20".formatted(after, before)))
        .isEqualTo("t");

    await(
        "two idle minutes, and the slot to release the other database's WAL",
        () -> {
          seen.addAll(findings(monitor));
          seen.addAll(findings(superusersMonitor));
          return secondsSince(idleSince) >= 120
              && text("SELECT restart_lsn >= '%s'".formatted(after) + SLOT).equals("t");
        });

    report("the slot has released the WAL", idleSince);
    assertThat(seen).isEmpty();
    assertThat(webhook.alerts()).isEmpty();
    assertThat(superusersWebhook.alerts()).isEmpty();
    assertThat(prometheus.query("outbox_connector_state")).isNotEmpty();
    assertThat(prometheus.query("max_over_time(ALERTS{alertstate='firing'}[1h])")).isEmpty();
    assertThat(text("SELECT count(*) FROM outbox WHERE published_at IS NULL")).isEqualTo("1");
    for (MonitorProgram each : List.of(monitor, superusersMonitor)) {
      JsonNode status = Receiver.JSON.readTree(each.get("/api/v1/slots"));
      assertThat(status.findValuesAsText("mode")).containsExactly("one_table");
      assertThat(status.findValue("kept_rows").asInt(-1)).isZero();
      assertThat(status.findValue("oldest_unpublished_age_seconds").asDouble(-1)).isZero();
    }
    assertThat(Files.readAllLines(stack().connect().worker(0).logFile()))
        .anyMatch(line -> line.contains("offset.flush.interval.ms = 60000"))
        .noneMatch(line -> line.matches(".*\\bERROR\\b.*"));
  }

  @Test
  @Order(2)
  void should_alert_on_a_stopped_connector_and_after_a_minute_on_late_events() throws Exception {
    Instant stopped = Instant.now();
    stopConnector();
    writeTransient("late");

    Map<String, Instant> times =
        awaitAlerts(
            stopped,
            Map.of(
                "connector_stopped",
                "OutboxConnectorStopped",
                TOO_OLD,
                "OutboxOldestUnpublishedTooOld"));

    assertThat(times.get(TOO_OLD)).isBetween(stopped.plusSeconds(60), stopped.plusSeconds(100));
    awaitMessage(superusersWebhook, TOO_OLD);
  }

  @Test
  @Order(3)
  void should_name_the_gap_of_a_slot_that_was_advanced_before_the_monitor_started()
      throws Exception {
    stopConnector();
    writeTransient("skipped");
    run("SELECT pg_replication_slot_advance('outbox', pg_current_wal_flush_lsn())");
    rest().resume(CONNECTOR);
    awaitGapInOffset();

    assertThat(checkWithNewMonitor(2)).contains("possible_gap", "committed between");
    awaitAlerts(Instant.now(), Map.of("possible_gap", "OutboxPossibleGap"));

    run("SET outbox.gap_until = 'now';" + script("acknowledge.sql"));
    await("the findings to end", () -> findings(monitor).isEmpty());
    checkWithNewMonitor(0);
  }

  @Test
  @Order(4)
  void should_alert_on_a_paused_and_on_a_failed_connector() throws Exception {
    PostgresServer server = postgres();
    rest()
        .put(
            preset()
                .with("database.hostname", server.host())
                .with("database.port", String.valueOf(server.port()))
                .with("database.dbname", DATABASE));
    rest().pause(CONNECTOR);
    await("the pause", () -> rest().status(CONNECTOR).state().equals("PAUSED"));
    assertThat(checkWithNewMonitor(1)).contains("connector [outbox] is PAUSED");

    rest().resume(CONNECTOR);
    run("ALTER TABLE outbox DROP CONSTRAINT outbox_aggregate_type_topic_name");
    run(insert(UUID.randomUUID(), "invalid").replace("'order'", "'no topic name'"));
    run("DELETE FROM outbox WHERE aggregate_id = 'invalid'"); // or the adoption would refuse it
    await("the task to fail", () -> rest().status(CONNECTOR).failed());

    awaitAlerts(Instant.now(), Map.of("task_failed", "OutboxTaskFailed"));
    assertThat(checkWithNewMonitor(2)).contains("connector [outbox] has failed");
  }

  @Test
  @Order(5)
  void should_alert_on_a_lost_slot() throws Exception {
    stopConnector();
    postgres().set("max_slot_wal_keep_size", "1MB");
    await(
        "the slot to be invalidated",
        () -> {
          writeOtherWal(20);
          run("CHECKPOINT");
          return text("SELECT wal_status" + SLOT).equals("lost");
        });
    postgres().set("max_slot_wal_keep_size", "-1");

    awaitAlerts(Instant.now(), Map.of("slot_lost", "OutboxSlotLost"));

    assertAdvisesNewSlot("slot_lost");
    assertThat(checkWithNewMonitor(2)).contains("can never be read again");
  }

  @Test
  @Order(6)
  void should_alert_on_a_missing_slot() throws Exception {
    run("SELECT pg_drop_replication_slot('outbox')");

    awaitAlerts(Instant.now(), Map.of("slot_missing", "OutboxSlotMissing"));

    assertAdvisesNewSlot("slot_missing");
    assertThat(checkWithNewMonitor(2)).contains("the slot does not exist");
    assertThat(Tools.run(2, Tools.MONITOR, "check --sample 1s --url " + url("watcher", "watcher")))
        .contains("the slot does not exist");
  }

  @Test
  @Order(7)
  void should_follow_the_move_to_the_full_installation() throws Exception {
    rest().resume(CONNECTOR);
    run(script("repair.sql"));
    awaitGapInOffset();
    run("SET outbox.gap_until = 'now';" + script("acknowledge.sql"));
    await(
        "the findings to end",
        () -> findings(monitor).isEmpty() && findings(superusersMonitor).isEmpty());
    Instant healthy = Instant.now();

    stopConnector();
    rest().delete(CONNECTOR);
    Tools.run(
        0,
        Tools.OUTBOXCTL,
        "install --yes --store-password --shared-roles --db-user new_connector --adopt public.outbox --adopt-arg slot_name=outbox --writer my_service --url %s --connect %s --bootstrap-server %s"
            .formatted(
                url(postgres().user(), postgres().password()),
                worker(),
                stack().broker().bootstrapServers()));
    run("GRANT outbox_monitor TO watcher");

    for (MonitorProgram each : List.of(monitor, superusersMonitor)) {
      await(
          "only the new outbox, without a finding",
          () ->
              Receiver.JSON
                      .readTree(each.get("/api/v1/slots"))
                      .findValuesAsText("mode")
                      .equals(List.of("cdc"))
                  && findings(each).isEmpty());
    }
    // The connector really was stopped and deleted for a moment.
    for (Receiver receiver : List.of(webhook, superusersWebhook)) {
      assertThat(receiver.alerts())
          .filteredOn(alert -> alert.isFiring() && alert.at().isAfter(healthy))
          .extracting(alert -> alert.text("/finding"))
          .isSubsetOf("connector_stopped", "connector_missing");
    }
  }

  /**
   * Waits until the webhook has each finding, and Prometheus fires its alert.
   *
   * @param alerts the name of the Prometheus alert, by finding
   * @return when the webhook received each finding
   */
  private static Map<String, Instant> awaitAlerts(Instant fault, Map<String, String> alerts)
      throws IOException {
    Set<String> firing = new TreeSet<>();
    await(
        "Prometheus to fire " + alerts.values(),
        () -> {
          for (JsonNode labels : prometheus.query("ALERTS{alertstate='firing'}")) {
            String name = labels.path("alertname").asText();
            if (alerts.containsValue(name) && firing.add(name)) {
              report("Prometheus fires " + name, fault);
            }
          }
          return firing.size() == alerts.size();
        });
    Map<String, Instant> times = new HashMap<>();
    for (String finding : alerts.keySet()) {
      Instant at = awaitMessage(webhook, finding).at();
      times.put(finding, at);
      System.out.printf(
          "[alerts] webhook has %s after %d s%n", finding, Duration.between(fault, at).toSeconds());
    }
    for (MonitorProgram each : List.of(monitor, superusersMonitor)) {
      assertThat(each.get("/")).doesNotContainPattern(FULL_INSTALLATION);
      assertThat(Receiver.JSON.readTree(each.get("/api/v1/slots")).get("findings").toString())
          .doesNotContainPattern(FULL_INSTALLATION);
    }
    return times;
  }

  /** Waits until an offset flush has stored a new possible gap. */
  private static void awaitGapInOffset() {
    long before = rest().offsets(CONNECTOR).findPath("outbox_gap_until").asLong();
    await(
        "the gap in the offset",
        () -> rest().offsets(CONNECTOR).findPath("outbox_gap_until").asLong() > before);
  }

  private static String script(String name) throws IOException {
    return Files.readString(CdcPipeline.root().resolve("schema/one-table").resolve(name));
  }

  private static Receiver.Alert awaitMessage(Receiver receiver, String finding) {
    return receiver.await(
        finding, GENEROUS, alert -> alert.isFiring() && alert.text("/finding").equals(finding));
  }

  private static void assertAdvisesNewSlot(String finding) {
    for (Receiver receiver : List.of(webhook, superusersWebhook)) {
      assertThat(awaitMessage(receiver, finding).body().toString())
          .contains(REPAIR)
          .doesNotContainPattern(FULL_INSTALLATION);
    }
  }

  /** Runs a monitor that starts after the fault, with one option beside the URL. */
  private static String checkWithNewMonitor(int exitCode) throws Exception {
    return Tools.run(
        exitCode,
        Tools.MONITOR,
        "check --sample 1s --url %s --connect %s".formatted(url("watcher", "watcher"), worker()));
  }

  private static List<String> findings(MonitorProgram program) throws IOException {
    return FINDING.matcher(program.scrape()).results().map(found -> found.group(1)).toList();
  }

  private static void stopConnector() {
    rest().stop(CONNECTOR);
    await(
        "the connector to leave the slot",
        () ->
            rest().status(CONNECTOR).state().equals("STOPPED")
                && rest().status(CONNECTOR).tasks().isEmpty()
                && text("SELECT active" + SLOT).equals("f"));
  }

  private static void writeTransient(String key) throws SQLException {
    UUID id = UUID.randomUUID();
    run("%s; DELETE FROM outbox WHERE id = '%s'".formatted(insert(id, key), id));
  }

  /** The row is a day old, so a monitor that took it for a backlog would alert at once. */
  private static String insert(UUID id, String key) {
    return "INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload, created_at)"
        + " VALUES ('%s', 'order', '%s', 'OrderPlaced', '{}', now() - interval '1 day')"
            .formatted(id, key);
  }

  private static void writeOtherWal(int megabytes) throws SQLException {
    try (Connection other = postgres().dataSource("other").getConnection();
        Statement statement = other.createStatement()) {
      statement.execute("CREATE TABLE IF NOT EXISTS filler (line text)");
      statement.execute(
          "INSERT INTO filler SELECT repeat('x', 1024) FROM generate_series(1, %d)"
              .formatted(megabytes * 1024));
    }
  }

  /** Checks once a second, because most of these waits take minutes. */
  private static void await(String what, Callable<Boolean> condition) {
    Instant[] next = {Instant.MIN};
    Wait.require(
        what,
        Duration.ofMinutes(6),
        () -> {
          if (Instant.now().isBefore(next[0])) {
            return false;
          }
          next[0] = Instant.now().plusSeconds(1);
          return condition.call();
        });
  }

  private static void report(String what, Instant since) {
    System.out.printf("[alerts] %s after %d s%n", what, secondsSince(since));
  }

  private static long secondsSince(Instant start) {
    return Duration.between(start, Instant.now()).toSeconds();
  }

  private static void run(String... statements) throws SQLException {
    try (Connection superuser = postgres().dataSource(DATABASE).getConnection();
        Statement statement = superuser.createStatement()) {
      for (String sql : statements) {
        statement.execute(sql);
      }
    }
  }

  private static String text(String query) throws SQLException {
    try (Connection superuser = postgres().dataSource(DATABASE).getConnection();
        Statement statement = superuser.createStatement();
        ResultSet row = statement.executeQuery(query)) {
      row.next();
      return row.getString(1);
    }
  }

  private static ConnectorFile preset() {
    return ConnectorFile.read(CdcPipeline.root().resolve("connector-configs/outbox-one-table.json"))
        .secretsFolder(stack().secretsFolder());
  }

  private static String server(String user, String password) {
    return "servers: [{name: shop, url: '%s'}]\n".formatted(url(user, password));
  }

  private static String url(String user, String password) {
    return "postgres://%s:%s@%s:%d/%s"
        .formatted(user, password, postgres().host(), postgres().port(), DATABASE);
  }

  private static String worker() {
    return stack().connect().worker(0).restUrl();
  }

  private static ConnectRest rest() {
    return stack().connect().rest();
  }

  private static PostgresServer postgres() {
    return stack().postgres();
  }

  private static EmbeddedStack stack() {
    return SERVERS.stack();
  }
}
