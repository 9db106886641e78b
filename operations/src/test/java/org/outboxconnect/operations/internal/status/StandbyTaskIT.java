package org.outboxconnect.operations.internal.status;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.sql.Connection;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.operations.internal.cli.Json;
import org.outboxconnect.operations.internal.render.Presets;
import org.outboxconnect.operations.internal.render.Relay;

/**
 * The commands on a connector with two tasks. Real workers cannot be made to place tasks, so a stub
 * gives their answers.
 */
@Tag("extended")
class StandbyTaskIT {

  private static final String ON_A = "\"state\":\"RUNNING\",\"worker_id\":\"a:8083\"";
  private static final String ON_B = "\"state\":\"RUNNING\",\"worker_id\":\"b:8083\"";
  private static final String GONE = "\"state\":\"UNASSIGNED\",\"worker_id\":\"a:8083\"";

  @RegisterExtension final Installation db = new Installation();

  private final Map<String, String> config = Presets.of(Relay.CDC, List.of());
  private volatile String status;
  private HttpServer worker;
  private Ctl ctl;

  @BeforeEach
  void start() throws Exception {
    db.installSchema();
    config.put("database.hostname", db.postgres().host());
    config.put("database.port", String.valueOf(db.postgres().port()));
    config.put("database.dbname", db.name());
    config.put("database.user", Installation.RELAY_USER);
    worker = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    worker.createContext(
        "/",
        exchange -> {
          String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
          exchange.sendResponseHeaders(200, 0);
          exchange
              .getResponseBody()
              .write(answer(exchange.getRequestURI().getPath(), body).getBytes(UTF_8));
          exchange.close();
        });
    worker.start();
    String url = "http://127.0.0.1:" + worker.getAddress().getPort();
    ctl = db.ctl().withoutKafka().with("OUTBOXCTL_CONNECT", url);
  }

  @AfterEach
  void stop() {
    worker.stop(0);
  }

  @Test
  void should_show_the_reader_and_accept_that_the_other_worker_is_gone() throws Exception {
    db.run("CREATE ROLE %s_watch LOGIN PASSWORD 'pw' IN ROLE outbox_monitor".formatted(db.name()));
    Ctl watcher = ctl.with("OUTBOXCTL_URL", db.url(db.name() + "_watch", "pw"));
    try (Connection reader = db.dataSource().getConnection();
        Connection standby = db.dataSource().getConnection()) {
      reader.setClientInfo("ApplicationName", "outbox-reader 1 outbox");
      standby.setClientInfo("ApplicationName", "outbox-standby 0 outbox");
      assertThat(watcher.withoutConnect().run("status").out())
          .containsSubsequence("task 0 (standby)", "task 1 (reader)");

      standby.setClientInfo("ApplicationName", "other");
      place(GONE, GONE, ON_B);
      assertThat(watcher.run("status").text())
          .contains("outbox (RUNNING)", "task 1 (reader)")
          .doesNotContain("task 0", "connector-not-running");
      assertThat(ctl.run("doctor").text())
          .contains("Task 1 of connector outbox reads", "The standby task is not connected")
          .doesNotContain("connector-not-running");
      ctl.run("recover", "--yes").exits(0);
      assertThat(
              ctl.run("uninstall", "--yes", "--discard-undelivered", "--timeout=1s").exits(1).err())
          .contains("was not stopped, because it is UNASSIGNED");

      place(GONE, GONE, GONE);
      assertThat(ctl.run("doctor").exits(1).text()).contains("connector-not-running");
      assertThat(ctl.run("recover", "--yes").exits(1).err()).contains("is UNASSIGNED");
    }
  }

  @Test
  void should_fail_for_tasks_on_one_worker_only_if_there_is_another() {
    Ctl connectOnly = ctl.with("OUTBOXCTL_URL", "");

    place(ON_A, ON_A, ON_B);
    assertThat(connectOnly.run("doctor").exits(0).err()).isEmpty();

    place(ON_A, ON_A, ON_A);
    assertThat(connectOnly.run("doctor").exits(0).err()).contains("start a second worker");

    place(ON_B, ON_A, ON_A);
    assertThat(connectOnly.run("doctor").exits(1).out())
        .contains("tasks-on-one-worker", "[a:8083]", "/connectors/outbox/stop");
  }

  @Test
  void should_give_an_existing_connector_a_standby_unless_its_key_was_removed() {
    place(ON_A, ON_A, ON_B);
    config.put("tasks.max", "1");
    assertThat(ctl.run("install", "--dry-run").exits(0).out())
        .contains("Change tasks.max of connector outbox", "gets a standby task");

    config.remove("tasks.max");
    assertThat(ctl.run("install", "--dry-run").exits(0).out()).contains("keeps its settings");
  }

  private void place(String connector, String first, String second) {
    status =
        "{\"connector\":{%s},\"tasks\":[{\"id\":0,%s},{\"id\":1,%s}]}"
            .formatted(connector, first, second);
  }

  private String answer(String path, String body) {
    return switch (path) {
      case "/connectors" ->
          "{\"outbox\":{\"info\":{\"config\":%s},\"status\":%s}}"
              .formatted(Json.text(config), status);
      case "/connectors/outbox/config" -> Json.text(config);
      case "/connectors/outbox/status" -> status;
      case "/connector-plugins/org.outboxconnect.connect.OutboxCdcSource/config/validate" ->
          body.contains("required")
              ? "{\"configs\":[{\"value\":{\"name\":\"exactly.once.support\",\"errors\":[\"off\"]}}]}"
              : "{}";
      default -> "{}";
    };
  }
}
