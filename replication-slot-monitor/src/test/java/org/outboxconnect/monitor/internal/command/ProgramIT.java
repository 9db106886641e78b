package org.outboxconnect.monitor.internal.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.diagnosis.Sql;
import org.outboxconnect.diagnosis.WatchedServer;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.Wait;

/** The runnable jar as a user starts it, with a real server. */
@Tag("extended")
class ProgramIT {

  private static final Path JAR =
      Path.of(
          System.getProperty("outbox.root", ".."),
          "replication-slot-monitor/target/replication-slot-monitor.jar");
  private static final Duration GENEROUS = Duration.ofSeconds(60);
  private static final Pattern SERVES = Pattern.compile("listening on 127.0.0.1, port (\\d+)");

  @RegisterExtension
  static final WatchedServer WATCHED = WatchedServer.after(Sql.MONITOR, Sql.OUTBOX, Sql.SLOT);

  @Test
  void should_serve_and_write_its_canary_and_end_in_order_when_it_is_told_to() throws Exception {
    Path history = WATCHED.work().folder("history");
    Map<String, String> more =
        Map.of(
            "OUTBOX_MONITOR_POLL_INTERVAL", "1s",
            "OUTBOX_MONITOR_HISTORY_DIRECTORY", history.toString(),
            "OUTBOX_MONITOR_SERVERS_0_CANARY_INTERVAL", "1s",
            "OUTBOX_MONITOR_SERVERS_0_CANARY_SLOTS_0", "outbox");
    try (ChildProcess program = program("serving", "0", more)) {
      int port = port(program);
      Wait.require(
          "a first look", GENEROUS, () -> get(port, "/metrics").contains("outbox_monitor_up"));
      Wait.require(
          "the canary",
          GENEROUS,
          () -> get(port, "/metrics").contains("outbox_canary_waiting_seconds{"));
      assertThat(get(port, "/health/ready")).isNotEmpty();
      assertThat(get(port, "/metrics"))
          .contains("outbox_monitor_build_info{version=\"%s\"} 1".formatted(version()));

      assertThat(program.stop(Duration.ofSeconds(10))).as(program.logTail(20)).isTrue();
    }
    assertThat(history).isDirectoryContaining(file -> file.toString().endsWith(".history"));
  }

  @Test
  void should_end_with_1_when_the_port_is_taken() throws Exception {
    try (ServerSocket taken = new ServerSocket(0, 1, java.net.InetAddress.getLoopbackAddress());
        ChildProcess program = program("taken", Integer.toString(taken.getLocalPort()), Map.of())) {
      assertThat(program.awaitExit(GENEROUS)).isTrue();
      assertThat(program.exitCode()).hasValue(1);
      assertThat(program.logTail(5)).contains("Cannot listen on [127.0.0.1:");
    }
  }

  @Test
  void should_end_with_2_when_the_histories_cannot_be_written() throws Exception {
    Path file = Files.createTempFile(WATCHED.work().path(), "no", "folder");
    try (ChildProcess program =
        program("history", "0", Map.of("OUTBOX_MONITOR_HISTORY_DIRECTORY", file.toString()))) {
      assertThat(program.awaitExit(GENEROUS)).isTrue();
      assertThat(program.exitCode()).hasValue(2);
      assertThat(program.logTail(5)).contains("Cannot write to history-directory");
    }
  }

  @Test
  void should_neither_poll_nor_save_when_the_port_is_taken() throws Exception {
    Path history = WATCHED.work().folder("history-taken");
    Map<String, String> more =
        Map.of(
            "OUTBOX_MONITOR_POLL_INTERVAL",
            "1s",
            "OUTBOX_MONITOR_HISTORY_DIRECTORY",
            history.toString());
    try (ServerSocket taken = new ServerSocket(0, 1, java.net.InetAddress.getLoopbackAddress());
        ChildProcess second = program("second", Integer.toString(taken.getLocalPort()), more)) {
      assertThat(second.awaitExit(GENEROUS)).isTrue();
      assertThat(second.exitCode()).hasValue(1);
      assertThat(second.logTail(50)).hasLineCount(1).contains("Cannot listen on");
    }
    assertThat(history).isEmptyDirectory();
  }

  @Test
  void should_refuse_the_history_folder_of_a_monitor_that_runs_and_let_checks_be()
      throws Exception {
    Path history = WATCHED.work().folder("history-shared");
    Map<String, String> more = Map.of("OUTBOX_MONITOR_HISTORY_DIRECTORY", history.toString());
    try (ChildProcess first = program("first", "0", more)) {
      port(first);
      try (ChildProcess second = program("refused", "0", more);
          ChildProcess check = program("beside", "0", more, "check", "--sample", "1s")) {
        assertThat(second.awaitExit(GENEROUS)).isTrue();
        assertThat(second.exitCode()).hasValue(2);
        assertThat(second.logTail(5)).contains("history-directory", "[Hint: ");
        assertThat(check.awaitExit(GENEROUS)).isTrue();
        assertThat(check.exitCode()).as(check.logTail(5)).hasValue(0);
      }
    }
  }

  @Test
  void should_check_a_real_server_in_one_line() {
    try (ChildProcess check = program("check", "0", Map.of(), "check", "--sample", "1s")) {
      assertThat(check.awaitExit(GENEROUS)).isTrue();
      assertThat(check.logTail(5))
          .hasLineCount(1)
          .contains("orders/outbox")
          .contains("'orders/outbox retained'=");
      assertThat(check.exitCode()).hasValue(0);
    }
  }

  @Test
  void should_end_with_2_when_nobody_polls_a_real_outbox() throws Exception {
    Sql.run(
        WATCHED.server(),
        "CREATE SCHEMA polled; CREATE TABLE polled.events (LIKE public.outbox INCLUDING ALL)",
        "GRANT USAGE ON SCHEMA polled TO monitor; GRANT SELECT ON polled.events TO monitor",
        "INSERT INTO polled.events (created_at) VALUES (now() - interval '1 hour')");
    Map<String, String> polled =
        Map.of(
            "OUTBOX_MONITOR_SERVERS_0_OUTBOXES_0_SCHEMA", "polled",
            "OUTBOX_MONITOR_SERVERS_0_OUTBOXES_0_TABLE", "events",
            "OUTBOX_MONITOR_SERVERS_0_OUTBOXES_0_MODE", "polling");
    try (ChildProcess check = program("polled", "0", polled, "check", "--sample", "1s")) {
      assertThat(check.awaitExit(GENEROUS)).isTrue();
      assertThat(check.logTail(5))
          .startsWith("CRITICAL - orders/polled.events oldest_unpublished_too_old: ")
          .containsPattern("'orders/polled.events oldest_unpublished'=36\\d\\d");
      assertThat(check.exitCode()).hasValue(2);
    }
  }

  @Test
  void should_show_a_real_server_once() {
    try (ChildProcess watch = program("watch", "0", Map.of(), "watch", "--once")) {
      assertThat(watch.awaitExit(GENEROUS)).isTrue();
      assertThat(watch.logTail(20)).contains("SERVER", "orders  outbox").doesNotContain("\u001b");
      assertThat(watch.exitCode()).hasValue(0);
    }
  }

  @Test
  void should_need_only_a_url_and_a_password_file() throws Exception {
    Path home = WATCHED.work().folder("home");
    Map<String, String> environment = Map.of("HOME", home.toString());
    String address = WATCHED.server().jdbcUrl().replaceFirst("jdbc:postgresql://([^?]*).*", "$1");
    String[] arguments = {"check", "--sample", "1s", "--url", "postgres://monitor@" + address};

    try (ChildProcess check =
        JarProcess.start("none", JAR, environment, WATCHED.work(), arguments)) {
      assertThat(check.awaitExit(GENEROUS)).isTrue();
      assertThat(check.logTail(5)).startsWith("CRITICAL").contains("28P01", "PGPASSWORD");
    }
    Files.writeString(home.resolve(".pgpass"), "*:*:*:monitor:monitor\r\n");
    try (ChildProcess check =
        JarProcess.start("file", JAR, environment, WATCHED.work(), arguments)) {
      assertThat(check.awaitExit(GENEROUS)).isTrue();
      assertThat(check.logTail(5)).contains("'" + address + "/outbox retained'=");
    }
  }

  @Test
  void should_log_in_from_pg_variables_without_a_password() throws Exception {
    Sql.run(WATCHED.server(), "CREATE ROLE trusted_login LOGIN IN ROLE pg_monitor");
    Path rules = Path.of(Sql.ask(WATCHED.server(), "SHOW hba_file"));
    Files.writeString(
        rules, "host all trusted_login 127.0.0.1/32 trust\n" + Files.readString(rules));
    Sql.run(WATCHED.server(), "SELECT pg_reload_conf()");
    URI url = URI.create(WATCHED.server().jdbcUrl().substring("jdbc:".length()));
    Map<String, String> environment =
        Map.of(
            "HOME", WATCHED.work().folder("empty-home").toString(),
            "PGHOST", url.getHost(),
            "PGPORT", Integer.toString(url.getPort()),
            "PGDATABASE", url.getPath().substring(1),
            "PGUSER", "trusted_login");

    try (ChildProcess check =
        JarProcess.start("trust", JAR, environment, WATCHED.work(), "check", "--sample", "1s")) {
      assertThat(check.awaitExit(GENEROUS)).isTrue();
      assertThat(check.logTail(5)).contains("/outbox retained'=");
    }
  }

  private static String version() {
    return System.getProperty("outbox.version");
  }

  private static int port(ChildProcess program) {
    Wait.require("the port", GENEROUS, () -> SERVES.matcher(program.logTail(50)).find());
    Matcher serves = SERVES.matcher(program.logTail(50));
    assertThat(serves.find()).isTrue();
    return Integer.parseInt(serves.group(1));
  }

  private static String get(int port, String path) throws IOException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:%d%s".formatted(port, path)))
            .timeout(Duration.ofSeconds(10))
            .build();
    return HttpClient.newHttpClient().send(request, BodyHandlers.ofString()).body();
  }

  private static ChildProcess program(
      String name, String port, Map<String, String> more, String... arguments) {
    Map<String, String> environment = new HashMap<>(more);
    environment.put("OUTBOX_MONITOR_LISTEN", "127.0.0.1:" + port);
    environment.put("OUTBOX_MONITOR_SERVERS_0_NAME", "orders");
    environment.put("OUTBOX_MONITOR_SERVERS_0_URL", WATCHED.server().jdbcUrl());
    environment.put("OUTBOX_MONITOR_SERVERS_0_USER", "monitor");
    environment.put("OUTBOX_MONITOR_SERVERS_0_PASSWORD", "monitor");
    environment.put("OUTBOX_MONITOR_SERVERS_0_SLOTS_EXPECTED_0", "outbox");
    return JarProcess.start(name, JAR, environment, WATCHED.work(), arguments);
  }
}
