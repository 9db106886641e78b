package org.outboxconnect.it.cdc;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.atomic.AtomicInteger;
import org.outboxconnect.stack.connect.ConnectorFile;

/** A schema registry for Apicurio's converter, which finds a field "rejected" incompatible. */
final class MockRegistry implements AutoCloseable {

  final AtomicInteger failures = new AtomicInteger();
  volatile boolean checksCompatibility = true;
  volatile boolean dropsConnections;

  private final AtomicInteger ids = new AtomicInteger();
  private final HttpServer server;

  MockRegistry() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", this::register);
    server.start();
  }

  ConnectorFile withAvro(ConnectorFile connector) {
    return connector
        .with("value.converter", "io.apicurio.registry.utils.converter.AvroConverter")
        .with("value.converter.apicurio.registry.auto-register", "true")
        .with("value.converter.apicurio.registry.retry-count", "0")
        .with(
            "value.converter.apicurio.registry.url",
            "http://127.0.0.1:%d/apis/registry/v2".formatted(server.getAddress().getPort()));
  }

  private void register(HttpExchange exchange) throws IOException {
    try (exchange) {
      String schema = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
      if (dropsConnections) {
        failures.incrementAndGet();
      } else if (checksCompatibility && schema.contains("rejected")) {
        failures.incrementAndGet();
        answer(
            exchange,
            409,
            "{\"error_code\":409,\"name\":\"RuleViolationException\",\"message\":\"Incompatible\"}");
      } else {
        answer(
            exchange,
            200,
            "{\"id\":\"a%1$d\",\"version\":\"1\",\"globalId\":%1$d,\"contentId\":%1$d}"
                .formatted(ids.incrementAndGet()));
      }
    }
  }

  private static void answer(HttpExchange exchange, int status, String json) throws IOException {
    exchange.getResponseHeaders().add("Content-Type", "application/json");
    exchange.sendResponseHeaders(status, json.length());
    exchange.getResponseBody().write(json.getBytes(UTF_8));
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
