package org.outboxconnect.stack.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.File;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A service under OpenTelemetry's Java agent, which exports its spans to the service's log. The
 * system property {@code outbox.otel.agent} names the agent's jar.
 */
public final class TracedJvm implements AutoCloseable {

  /** The system property with the port on which the service is to accept HTTP requests. */
  public static final String PORT = "traced.port";

  /** The system property with the agent's jar. A service's own properties can name an older one. */
  public static final String AGENT = "outbox.otel.agent";

  private static final Duration DEADLINE = Duration.ofMinutes(4);
  private static final String TRACING_LIBRARY = "(opentelemetry|micrometer-tracing|brave|zipkin).*";
  private static final List<String> KINDS =
      List.of("", "INTERNAL", "SERVER", "CLIENT", "PRODUCER", "CONSUMER");
  private static final ObjectMapper JSON = new ObjectMapper();

  /**
   * An exported span.
   *
   * @param parentId empty for the first span of a trace
   * @param attributes those that are strings
   */
  public record Span(
      String traceId,
      String id,
      String parentId,
      String kind,
      String name,
      Map<String, String> attributes) {}

  private final WorkFolder folder = WorkFolder.create();
  private final int port = FreePorts.next();
  private final ChildProcess process;

  /**
   * Starts a class with the test's class path, but without its tracing libraries.
   *
   * @param jars further libraries
   */
  public TracedJvm(Class<?> main, List<Path> jars, Map<String, ?> systemProperties) {
    String classPath =
        Stream.concat(
                jars.stream(),
                Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                    .map(Path::of)
                    .filter(entry -> !String.valueOf(entry.getFileName()).matches(TRACING_LIBRARY)))
            .map(Path::toString)
            .collect(Collectors.joining(File.pathSeparator));
    Object agent = systemProperties.get(AGENT);
    JavaCommand command =
        JavaCommand.of(classPath, main.getName())
            .option("-javaagent:" + (agent == null ? System.getProperty(AGENT) : agent))
            .option("-Dotel.traces.exporter=logging-otlp")
            .option("-Dotel.metrics.exporter=none")
            .option("-Dotel.logs.exporter=none")
            .option("-Dotel.bsp.schedule.delay=100")
            .option("-Djava.io.tmpdir=" + folder.folder("tmp")) // it is killed, and cannot clean up
            .option("-D" + PORT + "=" + port);
    if (agent != null) {
      // An agent that is older than Java 25 starts only with these options.
      command =
          command
              .option("--add-opens=java.base/java.lang=ALL-UNNAMED")
              .option("-Dnet.bytebuddy.experimental=true");
    }
    for (Map.Entry<String, ?> property : systemProperties.entrySet()) {
      command = command.option("-D" + property.getKey() + "=" + property.getValue());
    }
    process =
        ChildProcess.start(
            "service", command.arguments(), Map.of(), folder.path(), folder.log("service"));
  }

  /** Sends a request once the service listens. */
  public void post(String path) {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
            .POST(HttpRequest.BodyPublishers.noBody())
            .build();
    HttpClient client = HttpClient.newHttpClient();
    await(
        "an answer to " + path,
        () -> {
          try {
            return Optional.of(
                client.send(request, HttpResponse.BodyHandlers.discarding()).statusCode());
          } catch (ConnectException starting) {
            return Optional.empty();
          }
        });
  }

  /** Waits for the span of an SQL statement, and returns it after its ancestors. */
  public List<Span> awaitPathTo(String statement) {
    return await(
        "the complete trace of " + statement,
        () -> {
          List<Span> all = spans();
          return all.stream()
              .filter(span ->
                  span.attributes.values().stream().anyMatch(text -> text.startsWith(statement)))
              .findFirst()
              .flatMap(span -> pathTo(span, all));
        });
  }

  private static Optional<List<Span>> pathTo(Span last, List<Span> all) {
    List<Span> path = new ArrayList<>(List.of(last));
    while (!path.get(0).parentId.isEmpty()) {
      Optional<Span> parent =
          all.stream().filter(span -> span.id.equals(path.get(0).parentId)).findFirst();
      if (parent.isEmpty()) {
        return Optional.empty();
      }
      path.add(0, parent.get());
    }
    return Optional.of(path);
  }

  /** The first span of each trace that began neither with a request nor while it started. */
  public List<Span> backgroundTraces() throws IOException {
    return spans().stream()
        .filter(span -> span.parentId.isEmpty() && !span.kind.equals("SERVER"))
        .filter(span -> !"main".equals(span.attributes.get("thread.name")))
        .toList();
  }

  /** What it has printed so far. */
  public String log() throws IOException {
    return new String(Files.readAllBytes(process.logFile()), UTF_8);
  }

  private List<Span> spans() throws IOException {
    String log = log();
    List<Span> spans = new ArrayList<>();
    for (String line : log.substring(0, log.lastIndexOf('\n') + 1).lines().toList()) {
      if (line.contains("\"scopeSpans\"")) {
        for (JsonNode scope :
            JSON.readTree(line.substring(line.indexOf('{'))).findValues("spans")) {
          scope.forEach(span -> spans.add(read(span)));
        }
      }
    }
    return spans;
  }

  private static Span read(JsonNode span) {
    Map<String, String> attributes = new HashMap<>();
    for (JsonNode attribute : span.path("attributes")) {
      attributes.put(attribute.path("key").asText(), attribute.at("/value/stringValue").asText());
    }
    return new Span(
        span.path("traceId").asText(),
        span.path("spanId").asText(),
        span.path("parentSpanId").asText(),
        KINDS.get(span.path("kind").asInt()),
        span.path("name").asText(),
        attributes);
  }

  private <T> T await(String what, Callable<Optional<T>> attempt) {
    List<T> found = new ArrayList<>();
    Wait.until(
        DEADLINE,
        () -> {
          attempt.call().ifPresent(found::add);
          return !found.isEmpty() || !process.isAlive();
        });
    if (found.isEmpty()) {
      throw new StackException("The service gave no sign of " + what + ":\n" + process.logTail(60));
    }
    return found.get(0);
  }

  @Override
  public void close() {
    process.kill();
    folder.close();
  }
}
