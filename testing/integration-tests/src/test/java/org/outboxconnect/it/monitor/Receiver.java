package org.outboxconnect.it.monitor;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import org.outboxconnect.stack.process.Wait;

/** Receives the webhooks of the monitor or of Alertmanager, on loopback. */
public final class Receiver implements AutoCloseable {

  static final ObjectMapper JSON = new ObjectMapper();

  /** One of the monitor's messages, or one of the alerts in a notification of Alertmanager. */
  record Alert(Instant at, JsonNode body) {

    String text(String pointer) {
      return body.at(pointer).asText();
    }

    boolean isFiring() {
      return text("/status").equals("firing");
    }

    /** Whether it is the monitor's message that this finding is firing. */
    boolean fires(String finding, WatchedOutbox outbox) {
      return isFiring()
          && text("/finding").equals(finding)
          && text("/subject").equals(outbox.subject());
    }
  }

  private final List<Alert> alerts = new CopyOnWriteArrayList<>();
  private final HttpServer server;

  public Receiver() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            JsonNode body = JSON.readTree(exchange.getRequestBody());
            Iterable<JsonNode> each = body.has("alerts") ? body.get("alerts") : List.of(body);
            each.forEach(alert -> alerts.add(new Alert(Instant.now(), alert)));
            exchange.sendResponseHeaders(204, -1);
          }
        });
    server.start();
  }

  public String url() {
    return "http://127.0.0.1:%d/".formatted(server.getAddress().getPort());
  }

  /** The monitor's settings for it. */
  String settings() {
    return "webhooks: [{name: test, url: '%s'}]\n".formatted(url());
  }

  List<Alert> alerts() {
    return List.copyOf(alerts);
  }

  /** The messages that arrived in Slack's format. */
  public List<String> chatTexts() {
    return alerts.stream().map(alert -> alert.text("/text")).toList();
  }

  Optional<Alert> first(Predicate<Alert> wanted) {
    return alerts.stream().filter(wanted).findFirst();
  }

  Alert await(String what, Duration deadline, Predicate<Alert> wanted) {
    Wait.until(deadline, () -> first(wanted).isPresent());
    return first(wanted)
        .orElseThrow(() -> new AssertionError("No alert for %s in %s".formatted(what, alerts)));
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
