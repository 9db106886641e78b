package org.outboxconnect.it.sql;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.it.cdc.TopicReader;
import org.outboxconnect.it.polling.Tools;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.FreePorts;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;
import org.outboxconnect.stack.sql.SqlDatabaseServer;
import org.outboxconnect.stack.sql.SqlProduct;
import org.outboxconnect.testing.RequiredTool;

/** The packaged outboxctl and monitor, with the driver in their folder lib. */
@Tag("extended")
@Timeout(600)
@SuppressWarnings({"try", "UnusedVariable"})
class StoreToolsIT {

  private final String type = "t" + UUID.randomUUID();
  @AutoClose private TestDatabase database;
  @AutoClose private final WorkFolder folder = WorkFolder.create();
  private String url;

  private String outboxctl(int exitCode, String arguments) throws Exception {
    return Tools.run(
        exitCode, Tools.OUTBOXCTL, arguments + " --url " + url, database.server.product());
  }

  private void useMySql() {
    database = new TestDatabase(SqlProduct.MYSQL);
    url =
        "mysql://%s:%s@127.0.0.1:%d/%s"
            .formatted(
                SqlDatabaseServer.USER,
                SqlDatabaseServer.PASSWORD,
                database.server.port(),
                database.name);
  }

  @Test
  void should_install_report_and_uninstall_on_sqlite() throws Exception {
    database = new TestDatabase(SqlProduct.SQLITE);
    url = database.url();
    assertThat(Tools.run(2, Tools.OUTBOXCTL, "status --url " + url))
        .contains("org.xerial:sqlite-jdbc", "folder lib");
    assertThat(outboxctl(2, "install --relay cdc")).contains("--relay needs PostgreSQL");
    outboxctl(0, "install --inbox --yes");
    database.write(OutboxEvent.of(type, "a", "A", "1"));
    assertThat(outboxctl(1, "status")).contains("no relay is polling the outbox");
    assertThat(outboxctl(1, "uninstall --yes")).contains("--discard-undelivered");
    outboxctl(0, "uninstall --yes --discard-undelivered");
    outboxctl(0, "uninstall --yes --inbox-only");
    assertThat(Tools.run(3, Tools.MONITOR, "check --url " + url, SqlProduct.SQLITE))
        .contains("neither an outbox nor an inbox");
    assertThat(database.texts("SELECT name FROM sqlite_master WHERE name NOT LIKE 'sqlite%'"))
        .isEmpty();
  }

  @Test
  void should_agree_on_an_idle_outbox_without_a_relay_and_keep_findings_when_a_check_fails()
      throws Exception {
    database = new TestDatabase(SqlProduct.SQLITE);
    url = database.url();
    outboxctl(0, "install --yes");

    assertThat(outboxctl(1, "status")).contains("no relay is polling the outbox");
    assertThat(outboxctl(1, "doctor")).contains("no-relay");
    assertThat(Tools.run(1, Tools.MONITOR, "check --url " + url, SqlProduct.SQLITE))
        .contains("no relay is polling the outbox");

    database.run("DROP INDEX outbox_unpublished");
    assertThat(outboxctl(1, "doctor")).contains("statement-rejected", "Not checked. The database");
  }

  @Test
  @RequiredTool("mysqld")
  void should_relay_and_monitor_on_mysql() throws Exception {
    useMySql();
    database.run(outboxctl(0, "install --inbox --print-sql").strip().split(";\\s*"));
    assertThat(outboxctl(0, "install")).contains("Nothing to do");
    OutboxEvent invalid = OutboxEvent.of(type, "a", "A", "\"private\"");
    database.write(invalid, OutboxEvent.of(type, "a", "A", "2"));
    database.run(
        "UPDATE outbox SET headers = '[' WHERE position = 1",
        "UPDATE outbox SET created_at = created_at - 61000000",
        "INSERT INTO inbox_parked (consumer, topic, partition_number, record_offset, reason, attempts) VALUES ('shipping', 't', 0, 7, 'unreadable', 0)");
    try (ChildProcess relay =
            start(
                Tools.OUTBOXCTL,
                "relay --instance one --bootstrap-server "
                    + TestDatabase.broker().bootstrapServers(),
                Map.of());
        TopicReader reader =
            new TopicReader(TestDatabase.broker().bootstrapServers(), type + ".events")) {
      Wait.require(
          "the error",
          TestDatabase.PATIENCE,
          () -> database.admin.outbox("outbox").status().errors().count() > 0);
      Wait.require(
          "the parked event",
          TestDatabase.PATIENCE,
          () -> database.admin.outbox("outbox").status().parked().count() > 0);
      assertThat(outboxctl(1, "status"))
          .contains(
              "one (64 of 64 buckets)", "parked in all", "dead-lettered", "--url mysql://tester@")
          .doesNotContain(SqlDatabaseServer.PASSWORD);
      assertThat(outboxctl(1, "doctor")).contains("relay-delayed");
      int port = FreePorts.next();
      try (ChildProcess monitor = startMonitor(port)) {
        Wait.require(
            "the first poll",
            TestDatabase.PATIENCE,
            () -> get(port, "/metrics").contains("finding=\"events_parked\""));
        assertThat(get(port, "/metrics"))
            .contains("finding=\"oldest_unpublished_too_old\"", "consumer=\"shipping\"")
            .doesNotContain("wal_written_bytes_total{");
        assertThat(get(port, "/")).contains("outboxctl parked retry " + invalid.id());
      }
      database.run("UPDATE outbox SET headers = '{\"k\": \"v\"}' WHERE position = 1");
      outboxctl(0, "parked retry --all --yes");
      assertThat(reader.await(2))
          .extracting(TopicReader::value)
          .containsExactly("\"private\"", "2");

      awaitPublished();
      outboxctl(
          0,
          "replay --yes --not-compacted --for-consumer shipping --follow-ups publish --id "
              + invalid.id());
      assertThat(reader.await(3).get(2))
          .extracting(
              record -> TopicReader.header(record, "outboxReplayFor"),
              record -> TopicReader.header(record, "k"))
          .containsExactly("shipping", "v");
      awaitPublished();
    }
    assertThat(outboxctl(2, "recover")).contains("needs PostgreSQL");
  }

  /** With the monitor's default thresholds and interval. */
  @Test
  @Tag("soak")
  @RequiredTool("mysqld")
  void should_alert_within_80_seconds_after_the_relay_stops() throws Exception {
    useMySql();
    database.installed();
    int port = FreePorts.next();
    try (ChildProcess monitor = startMonitor(port)) {
      try (OutboxRelay relay = database.relay().start()) {
        database.write(OutboxEvent.of(type, "a", "A", "1"));
        awaitPublished();
        Wait.require(
            "the first poll",
            TestDatabase.PATIENCE,
            () -> get(port, "/metrics").contains("table=\"outbox\""));
      }
      long stopped = System.nanoTime();
      database.write(OutboxEvent.of(type, "a", "A", "2"));
      Wait.require(
          "the alert",
          Duration.ofSeconds(80),
          () -> get(port, "/metrics").contains("finding=\"oldest_unpublished_too_old\""));
      System.out.printf(
          "Alert after %d s%n", Duration.ofNanos(System.nanoTime() - stopped).toSeconds());
      assertThat(get(port, "/")).contains("no relay is polling the outbox");
    }
  }

  private void awaitPublished() {
    Wait.require(
        "the marks",
        TestDatabase.PATIENCE,
        () -> database.admin.outbox("outbox").status().waiting() == 0);
  }

  private ChildProcess startMonitor(int port) throws IOException {
    return start(Tools.MONITOR, "run", Map.of("OUTBOX_MONITOR_LISTEN", "127.0.0.1:" + port));
  }

  private ChildProcess start(String jar, String arguments, Map<String, String> environment)
      throws IOException {
    return ChildProcess.start(
        jar,
        Tools.command(Tools.withDriver(jar, SqlProduct.MYSQL), arguments + " --url " + url),
        environment,
        folder.path(),
        folder.log("tool"));
  }

  private static String get(int port, String path) throws IOException {
    try (InputStream body = URI.create("http://127.0.0.1:" + port + path).toURL().openStream()) {
      return new String(body.readAllBytes(), UTF_8);
    }
  }
}
