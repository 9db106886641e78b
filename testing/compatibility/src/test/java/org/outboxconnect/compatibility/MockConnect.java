package org.outboxconnect.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.stack.connect.ConnectorFile;

/**
 * The REST API of a worker whose connectors are in any state. It also accepts the monitor's
 * webhook.
 */
final class MockConnect implements AutoCloseable {

  static final String CONNECTOR = "outbox";
  static final String WEBHOOK = "/webhook";

  private static final String TRACE =
      "org.apache.kafka.connect.errors.ConnectException: The broker refused the record";

  private final HttpServer server =
      HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
  private final Map<String, Deployed> connectors = new ConcurrentSkipListMap<>();
  private final Set<String> names = new TreeSet<>();
  private volatile boolean answers = true;

  private record Deployed(ConnectorFile file, String state, String taskState) {}

  MockConnect() throws IOException {
    server.createContext("/", this::handle);
    server.start();
  }

  String url() {
    return "http://" + address();
  }

  void create(ConnectorFile file) {
    names.add(file.name());
    connectors.put(file.name(), new Deployed(file, "RUNNING", "RUNNING"));
  }

  /** The names of all connectors, including deleted ones. */
  Set<String> names() {
    return names;
  }

  void delete() {
    connectors.remove(CONNECTOR);
  }

  void setStates(String ofConnector, String ofTask) {
    setStates(CONNECTOR, ofConnector, ofTask);
  }

  void setStates(String name, String ofConnector, String ofTask) {
    connectors.compute(name, (key, old) -> new Deployed(old.file(), ofConnector, ofTask));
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

    if (path.equals("/") || path.equals(WEBHOOK)) {
      return "{}";
    } else if (path.endsWith("/config/validate")) {
      return "{\"error_count\": 0, \"configs\": []}";
    } else if (path.equals("/connectors")) {
      return connectors.values().stream()
          .map(each ->
              "\"%s\": {\"info\": %s, \"status\": %s}"
                  .formatted(each.file().name(), each.file().json(), status(each)))
          .collect(Collectors.joining(", ", "{", "}"));
    }
    String[] parts = path.split("/", -1);
    Deployed connector = parts.length == 4 ? connectors.get(parts[2]) : null;
    return switch (connector == null ? "" : parts[3]) {
      case "config" -> connector.file().configJson();
      case "status" -> status(connector);
      case "offsets" -> "{\"offsets\": []}";
      case "topics" -> "{\"%s\": {\"topics\": []}}".formatted(parts[2]);
      default -> null;
    };
  }

  private String status(Deployed connector) {
    String trace =
        connector.taskState().equals("FAILED") ? ", \"trace\": \"%s\"".formatted(TRACE) : "";
    return """
    {"name": "%s", "type": "source", "connector": {"state": "%s", "worker_id": "%s"},
     "tasks": [{"id": 0, "state": "%s", "worker_id": "%s"%s}]}
    """
        .formatted(
            connector.file().name(),
            connector.state(),
            address(),
            connector.taskState(),
            address(),
            trace);
  }

  private String address() {
    return "127.0.0.1:" + server.getAddress().getPort();
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
