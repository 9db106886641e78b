package org.outboxconnect.operations.internal.server;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.TerminalText;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.diagnosis.internal.connect.Answer;
import org.outboxconnect.diagnosis.internal.connect.Connector;
import org.outboxconnect.diagnosis.internal.connect.RestClient;
import org.outboxconnect.diagnosis.internal.connect.TimeLeft;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Json;

/**
 * The client through which the commands of {@code outboxctl} call Kafka Connect's REST API. {@link
 * RestClient} sends the requests. This class parses the responses, retries a request while the
 * Connect cluster is rebalancing, and turns a failure into an error with a hint.
 */
public final class ConnectClient {

  /** How long to wait for a response. This is longer than Connect's own timeout of 90 seconds. */
  public static final Duration TIMEOUT = Duration.ofSeconds(100);

  private static final int REBALANCE_RETRIES = 30;

  /**
   * How long a diagnosis waits for a response. A healthy worker answers its requests from memory,
   * or from the end of its offsets topic.
   */
  public static final Duration QUICK_TIMEOUT = Duration.ofSeconds(10);

  private @Nullable RestClient rest;
  private final String base;
  private final @Nullable String login;

  /**
   * The HTTP status and the parsed JSON body of a response. An empty body is represented by
   * Jackson's {@code MissingNode}.
   */
  public record Response(int status, JsonNode body) {}

  /** Creates a client for the Connect worker at this URL, without connecting to the worker yet. */
  public ConnectClient(String url) {
    try {
      URI uri = new URI(url.contains("://") ? url.strip() : "http://" + url.strip());
      if (uri.getHost() == null || !uri.getScheme().matches("https?") || uri.getPort() > 65_535) {
        throw new URISyntaxException("", "");
      }
      this.login = uri.getUserInfo();
      this.base =
          new URI(uri.getScheme(), null, uri.getHost(), uri.getPort(), uri.getPath(), null, null)
              .toString()
              .replaceFirst("(/connectors)?/*$", "");
    } catch (URISyntaxException invalid) {
      throw CommandException.usage(
          "--connect is not an HTTP URL",
          "use http://host:8083, and percent-encode special characters in a password");
    }
  }

  /** Returns the URL of a worker without its credentials, so that it can be printed. */
  public static String withoutLogin(String url) {
    return new ConnectClient(url).base;
  }

  /** The worker's URL, without its credentials. */
  String url() {
    return base;
  }

  /** Formats a request as a curl command in backticks, for use in a hint. */
  public String curl(String method, String connector, String action) {
    return "`curl -X %s %s`"
        .formatted(method, TerminalText.shellWord(base + ConnectorModel.path(connector) + action));
  }

  /**
   * Returns the numbers in the offset from which a connector would resume; empty if it has none.
   */
  public Map<String, Long> storedOffset(Connector connector, Duration timeout) {
    return connector.storedOffset(
        tree(get(ConnectorModel.path(connector.name()) + "/offsets", timeout)));
  }

  /** Returns all connectors of the cluster, sorted by name. */
  public List<Connector> connectors() {
    return Connector.listed(tree(get(Connector.LISTING, QUICK_TIMEOUT)));
  }

  /**
   * Returns the current status of a connector. The result has the settings only if its state
   * depends on them, because the running task may be the standby of an unassigned one.
   */
  Connector status(String name) {
    String path = ConnectorModel.path(name);
    Answer status = tree(send("GET", path + "/status", null).body());
    Connector found = Connector.of(name, Answer.EMPTY, status);
    return found.state().equals("UNASSIGNED") && found.hasRunningTask()
        ? Connector.of(name, tree(send("GET", path + "/config", null).body()), status)
        : found;
  }

  private static Answer tree(JsonNode body) {
    try {
      return Answer.complete(body.traverse());
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
  }

  /** Has the worker validate a connector's settings, and returns the errors by key. */
  public Map<String, List<String>> validate(Map<String, String> config) {
    String type =
        ConnectorModel.path(config.getOrDefault("connector.class", ""))
            .replace("/connectors/", "/connector-plugins/");
    Map<String, List<String>> errors = new LinkedHashMap<>();
    for (JsonNode key : call("PUT", type + "/config/validate", config).path("configs")) {
      errors.put(
          key.at("/value/name").asText(),
          key.at("/value/errors").valueStream().map(JsonNode::asText).toList());
    }
    errors.values().removeIf(List::isEmpty);
    return errors;
  }

  /**
   * Sends a request and returns the body of the response. Throws if the HTTP status is not 2xx.
   *
   * @param body a map or tree to send as JSON
   */
  public JsonNode call(String method, String path, @Nullable Object body) {
    return bodyOf(method, path, send(method, path, body));
  }

  private JsonNode get(String path, Duration timeout) {
    return bodyOf("GET", path, send("GET", path, null, timeout));
  }

  private static JsonNode bodyOf(String method, String path, Response response) {
    if (response.status() / 100 != 2) {
      String reason = response.body().path("message").asText("").lines().findFirst().orElse("");
      throw CommandException.refused(
          "Kafka Connect answered %s %s with HTTP %d: %s"
              .formatted(method, path, response.status(), reason),
          "see the worker's log");
    }
    return response.body();
  }

  /** Sends a request, and retries it during a rebalance. */
  public Response send(String method, String path, @Nullable Object body) {
    return send(method, path, body, TIMEOUT);
  }

  /** Sends a request with another timeout than {@link #TIMEOUT}. */
  public Response send(String method, String path, @Nullable Object body, Duration timeout) {
    for (int attempt = 1; ; attempt++) {
      Response response = read(exchange(method, path, body, timeout));
      if (!isRebalancing(response) || attempt == REBALANCE_RETRIES) {
        return response;
      }
      try {
        Thread.sleep(1000);
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
        throw unreachable("interrupted");
      }
    }
  }

  /**
   * Whether a rebalance has prevented the request. Some REST endpoints report a rebalance with
   * status 500 instead of 409.
   */
  private static boolean isRebalancing(Response response) {
    String message = response.body().path("message").asText();
    return response.status() == 409
        ? !message.contains("already exists")
        : response.status() == 500 && message.contains("a rebalance is expected");
  }

  private RestClient.Reply exchange(
      String method, String path, @Nullable Object body, Duration timeout) {
    // Create the REST client only on first use, because its HttpClient starts a thread.
    if (rest == null) {
      String given = login;
      rest =
          new RestClient(
              RestClient.http(QUICK_TIMEOUT).build(),
              List.of(URI.create(base)),
              given == null ? null : () -> given);
    }
    Reading<RestClient.Reply> response =
        rest.exchange(
            method,
            path,
            body == null ? null : Json.MAPPER.valueToTree(body).toString(),
            TimeLeft.of(timeout));
    if (response instanceof Reading.Unknown<?> failure) {
      throw unreachable(failure.detail());
    }
    return response.value().orElseThrow();
  }

  private Response read(RestClient.Reply response) {
    int status = response.status();
    if (status == 401 || status == 403) {
      throw unreachable("the login was rejected");
    }
    try {
      if (status / 100 != 3) {
        return new Response(status, Json.MAPPER.readTree(response.body()));
      }
      throw unreachable("it redirects to another URL");
    } catch (IOException notJson) {
      throw unreachable("the response (HTTP %d) is not JSON".formatted(status));
    }
  }

  private CommandException unreachable(String reason) {
    return CommandException.unreachable(
        "Cannot reach Kafka Connect at %s: %s".formatted(base, reason),
        "check --connect, and that neither the worker nor Kafka is frozen");
  }
}
