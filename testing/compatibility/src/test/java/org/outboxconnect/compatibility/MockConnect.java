package org.outboxconnect.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.stack.connect.ConnectorFile;

/**
 * The REST API of a worker that has at most one connector, in any state. It also accepts the
 * monitor's webhook.
 */
final class MockConnect implements AutoCloseable {

  static final String CONNECTOR = "outbox";
  static final String WEBHOOK = "/webhook";

  private static final String TRACE =
      "org.apache.kafka.connect.errors.ConnectException: The broker refused the record";

  private final HttpServer server =
      HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
  private volatile @Nullable ConnectorFile connector;
  private volatile String connectorState = "RUNNING";
  private volatile String taskState = "RUNNING";
  private volatile boolean answers = true;

  MockConnect() throws IOException {
    server.createContext("/", this::handle);
    server.start();
  }

  String url() {
    return "http://" + address();
  }

  void create(ConnectorFile file) {
    connector = file;
  }

  void delete() {
    connector = null;
  }

  void setStates(String ofConnector, String ofTask) {
    connectorState = ofConnector;
    taskState = ofTask;
  }

  /** Closes each connection without a response. It keeps its port, which another could take. */
  void stopAnswering() {
    answers = false;
  }

  private void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      exchange.getRequestBody().readAllBytes();
      String path = exchange.getRequestURI().getPath();
      if (answers || path.equals(WEBHOOK)) {
        String found = resource(path);
        byte[] body =
            (found == null ? "{\"error_code\": 404, \"message\": \"Not found\"}" : found)
                .getBytes(UTF_8);
        exchange.getResponseHeaders().set("Content-Type", "application/json");
        exchange.sendResponseHeaders(found == null ? 404 : 200, body.length);
        exchange.getResponseBody().write(body);
      }
    }
  }

  private @Nullable String resource(String path) {
    ConnectorFile file = connector;
    if (path.equals("/") || path.equals(WEBHOOK)) {
      return "{}";
    } else if (path.endsWith("/config/validate")) {
      return "{\"error_count\": 0, \"configs\": []}";
    } else if (file == null) {
      return path.equals("/connectors") ? "{}" : null;
    }
    return switch (path.replace("/connectors/" + CONNECTOR, "")) {
      case "/connectors" ->
          "{\"%s\": {\"info\": %s, \"status\": %s}}".formatted(CONNECTOR, file.json(), status());
      case "/config" -> file.configJson();
      case "/status" -> status();
      case "/offsets" -> "{\"offsets\": []}";
      case "/topics" -> "{\"%s\": {\"topics\": []}}".formatted(CONNECTOR);
      default -> null;
    };
  }

  private String status() {
    String trace = taskState.equals("FAILED") ? ", \"trace\": \"%s\"".formatted(TRACE) : "";
    return """
    {"name": "%s", "type": "source", "connector": {"state": "%s", "worker_id": "%s"},
     "tasks": [{"id": 0, "state": "%s", "worker_id": "%s"%s}]}
    """
        .formatted(CONNECTOR, connectorState, address(), taskState, address(), trace);
  }

  private String address() {
    return "127.0.0.1:" + server.getAddress().getPort();
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
