package org.outboxconnect.operations.internal.relay;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Executors;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Json;
import org.outboxconnect.relay.RelayHealth;

/**
 * Serves the HTTP health checks {@code /health/live} and {@code /health/ready} for the command
 * {@code outboxctl relay}.
 */
final class HealthEndpoint implements AutoCloseable {

  private static final Pattern ADDRESS = Pattern.compile("(.+):(\\d{1,5})");

  private final @Nullable HttpServer server;
  private volatile Supplier<RelayHealth> health =
      () -> new RelayHealth("", true, 0, "Waiting for the database");

  /** Starts the HTTP server on the address. Without an address, it serves nothing. */
  HealthEndpoint(@Nullable String address) {
    server = address == null ? null : bind(address);
    if (server != null) {
      server.createContext("/health/live", exchange -> respond(exchange, RelayHealth::isRunning));
      server.createContext(
          "/health/ready",
          exchange -> respond(exchange, state -> state.isRunning() && state.problem() == null));
      // Use a thread pool, so that a client that sends slowly does not hold up the health checks of
      // other clients.
      server.setExecutor(Executors.newCachedThreadPool());
      server.start();
    }
  }

  private static HttpServer bind(String address) {
    Matcher parts = ADDRESS.matcher(address);
    String hint = "use a free address of this host, such as --listen 127.0.0.1:9189";
    if (!parts.matches()) {
      throw CommandException.usage("--listen is not HOST:PORT", hint);
    }
    try {
      return HttpServer.create(
          new InetSocketAddress(parts.group(1), Integer.parseInt(parts.group(2))), 0);
    } catch (IOException | IllegalArgumentException e) {
      throw CommandException.usage(
          "Cannot listen on [%s]: %s".formatted(address, e.getMessage()), hint);
    }
  }

  void show(Supplier<RelayHealth> source) {
    health = source;
  }

  private void respond(HttpExchange exchange, Predicate<RelayHealth> isUp) throws IOException {
    try (exchange) {
      RelayHealth state = health.get();
      byte[] body =
          Json.MAPPER
              .createObjectNode()
              .put("instance", state.instance())
              .put("buckets", state.buckets())
              .put("problem", state.problem())
              .toString()
              .getBytes(StandardCharsets.UTF_8);
      boolean isHead = exchange.getRequestMethod().equals("HEAD");
      exchange.getResponseHeaders().set("Content-Type", "application/json");
      exchange.sendResponseHeaders(isUp.test(state) ? 200 : 503, isHead ? -1 : body.length);
      if (!isHead) {
        exchange.getResponseBody().write(body);
      }
    }
  }

  @Override
  public void close() {
    if (server != null) {
      server.stop(0);
    }
  }
}
