package org.outboxconnect.it.tracing;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.TracedJvm;
import org.outboxconnect.stack.process.Wait;

/** The spans that OpenTelemetry's Java agent exports from a service without a tracing library. */
@Tag("ci")
class AgentIT {

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

  @BeforeEach
  void reset() throws Exception {
    PIPELINE.removeRelay();
    PIPELINE.run("CREATE TABLE IF NOT EXISTS shipments (id int)");
  }

  @Test
  void should_export_one_trace_and_none_for_the_embedded_relay() throws Exception {
    try (TracedJvm service = start("Embedded", true)) {
      assertOneTrace(service);

      Wait.require(
          "the relay to mark the event",
          CdcPipeline.GENEROUS,
          () -> PIPELINE.watch("SELECT 1 FROM outbox WHERE published_at IS NULL").isEmpty());
      assertThat(service.backgroundTraces()).isEmpty();
    }
  }

  @Test
  @Tag("extended")
  void should_export_one_trace_through_cdc() throws Exception {
    try (var superuser = PIPELINE.superuser()) {
      SchemaScripts.ADMIN.apply(superuser);
    }
    PIPELINE.createConnector();

    try (TracedJvm service = start("Cdc", false)) {
      assertOneTrace(service);
    }
  }

  private static void assertOneTrace(TracedJvm service) {
    service.post("/orders");

    assertThat(service.awaitPathTo("INSERT INTO shipments"))
        .extracting(TracedJvm.Span::kind)
        .containsExactly("SERVER", "CONSUMER", "CLIENT");
  }

  private static TracedJvm start(String type, boolean hasRelay) {
    PostgresServer server = PIPELINE.stack().postgres();
    PIPELINE.stack().broker().createTopic(type + ".events", 1);
    PIPELINE.stack().broker().createTopic(type + ".dead-letters", 1, Map.of("retention.ms", "-1"));
    String url =
        "%s?user=%s&password=%s"
            .formatted(server.jdbcUrl("shop"), server.user(), server.password());
    return new TracedJvm(
        PlainService.class,
        List.of(),
        Map.of(
            "type",
            type,
            "relay",
            hasRelay,
            "url",
            url,
            "kafka",
            PIPELINE.stack().broker().bootstrapServers()));
  }
}
