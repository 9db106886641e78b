package org.outboxconnect.spring.it.tracing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.spring.it.LatestBootOnly;
import org.outboxconnect.spring.it.Servers;
import org.outboxconnect.spring.it.reactive.ReactiveDatabase;
import org.outboxconnect.stack.process.TracedJvm;
import org.springframework.jdbc.core.JdbcTemplate;

/** The spans that OpenTelemetry's Java agent exports from a service without Micrometer Tracing. */
@Tag("extended")
class SpringAgentIT {

  private final Servers.Database database = Servers.newDatabase();
  private final JdbcTemplate jdbc = new JdbcTemplate(database.dataSource());

  @LatestBootOnly
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void should_export_one_trace_for_each_way_to_publish(boolean hasOlderApi) throws Exception {
    List<Path> api =
        Stream.of("opentelemetry-api.jar", "opentelemetry-context.jar")
            .map(jar -> Path.of(System.getProperty("outbox.otel.folder"), jar))
            .toList();
    try (TracedJvm service =
        new TracedJvm(TracedService.class, hasOlderApi ? api : List.of(), properties())) {
      service.post("/publish");
      service.post("/send");

      assertThat(kinds(service, "INSERT INTO shipments"))
          .containsExactly("SERVER", "CONSUMER", "CLIENT");
      assertThat(kinds(service, "INSERT INTO invoices"))
          .containsExactly("SERVER", "PRODUCER", "CONSUMER", "CLIENT");
      assertThat(headers()).containsExactly("traceparent,eventId");
      List<TracedJvm.Span> background = service.backgroundTraces();
      assertThat(background)
          .allMatch(span -> span.attributes().get("thread.name").startsWith("inbox-"))
          .as("only the listeners' two transactions, each with a connection check and a commit")
          .hasSizeLessThanOrEqualTo(4);
    }
  }

  @LatestBootOnly
  @ParameterizedTest
  @ValueSource(
      strings = {
        "otel.instrumentation.kafka.producer-propagation.enabled",
        "otel.instrumentation.kafka.enabled",
        "otel.javaagent.enabled"
      })
  void should_leave_the_record_unchanged_when_the_agent_would(String setting) throws Exception {
    Map<String, Object> properties = properties();
    properties.put(setting, false);
    try (TracedJvm service = new TracedJvm(TracedService.class, List.of(), properties)) {
      service.post("/send");

      await().atMost(Duration.ofMinutes(1)).until(() -> !headers().isEmpty());
      assertThat(headers()).containsExactly("eventId");
      assertThat(service.log()).doesNotContain("cannot be read");
    }
  }

  @Test
  @EnabledIfSystemProperty(
      named = "outbox.test.springBoot",
      matches = "3\\..*",
      disabledReason = "the older agent runs on Spring Boot 3")
  void should_carry_the_trace_with_an_agent_that_cannot_suppress_spans() throws Exception {
    Map<String, Object> properties = properties();
    // Naming the agent here adds the options that it needs on Java 25.
    properties.put(TracedJvm.AGENT, System.getProperty(TracedJvm.AGENT));
    try (TracedJvm service = new TracedJvm(TracedService.class, List.of(), properties)) {
      service.post("/send"); // that agent has no span for the JDK's HTTP server

      assertThat(kinds(service, "INSERT INTO invoices"))
          .containsExactly("PRODUCER", "CONSUMER", "CLIENT");
      assertThat(service.log()).contains("version: 2.5.0").doesNotContain("cannot be read");
    }
  }

  @LatestBootOnly
  @Test
  void should_export_one_trace_from_a_reactive_service() {
    try (TracedJvm service =
        new TracedJvm(
            TracedService.class, List.of(), ReactiveDatabase.create().propertiesOfExample())) {
      service.post("/reactive");

      assertThat(kinds(service, "INSERT INTO shipments"))
          .containsExactly("SERVER", "CONSUMER", "CLIENT");
    }
  }

  private Map<String, Object> properties() {
    jdbc.execute("CREATE TABLE shipments (id int); CREATE TABLE invoices (headers text)");
    Stream.of(".events", "-listed")
        .forEach(suffix -> Servers.broker().createTopic(database.name() + suffix, 1));
    Map<String, Object> properties = database.properties();
    properties.put("test.name", database.name());
    properties.put("outbox.migrations.schema", "outbox_connect");
    properties.put("outbox.relay.enabled", true);
    properties.put("outbox.kafka.topics", database.name() + "-listed");
    properties.put("outbox.housekeeping.interval", "1s");
    properties.put("spring.data.jpa.repositories.enabled", false);
    properties.put("spring.kafka.bootstrap-servers", Servers.broker().bootstrapServers());
    properties.put("spring.kafka.consumer.auto-offset-reset", "earliest");
    return properties;
  }

  private List<String> headers() {
    return jdbc.queryForList("SELECT headers FROM invoices", String.class);
  }

  private static List<String> kinds(TracedJvm service, String statement) {
    return service.awaitPathTo(statement).stream().map(TracedJvm.Span::kind).toList();
  }
}
