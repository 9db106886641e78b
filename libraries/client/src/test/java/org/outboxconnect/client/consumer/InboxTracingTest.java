package org.outboxconnect.client.consumer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.opentelemetry.api.GlobalOpenTelemetry;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.baggage.Baggage;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.sdk.OpenTelemetrySdk;
import io.opentelemetry.sdk.trace.ReadableSpan;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.RecordReader;
import org.outboxconnect.client.consumer.internal.Settings;
import org.postgresql.ds.PGSimpleDataSource;

@Isolated("sets GlobalOpenTelemetry")
class InboxTracingTest {

  private static final String TRACE = "0af7651916cd43dd8448eb211c80319c";
  private static final String WRITER = "b7ad6b7169203331";
  private static final Map<String, String> TRACED =
      Map.of("traceparent", "00-" + TRACE + "-" + WRITER + "-01", "baggage", "tenant=7");

  private final OpenTelemetry sdk =
      OpenTelemetrySdk.builder()
          .setTracerProvider(
              SdkTracerProvider.builder()
                  .addSpanProcessor(SimpleSpanProcessor.create(SpanExporter.composite()))
                  .build())
          .build();
  private final List<Span> spans = new ArrayList<>();
  private final List<String> tenants = new ArrayList<>();
  private final InboxConsumer.Builder builder =
      InboxConsumer.builder()
          .kafka(Map.of("bootstrap.servers", "unused", "group.id", "shipping"))
          .dataSource(new PGSimpleDataSource())
          .handler((connection, message) -> {
            spans.add(Span.current());
            tenants.add(Baggage.current().getEntryValue("tenant"));
            if (message.headers().containsKey("fails")) {
              throw new SQLException("secret");
            }
          });

  @BeforeEach
  @AfterEach
  void resetGlobal() {
    GlobalOpenTelemetry.resetForTest();
  }

  @ParameterizedTest
  @CsvSource({
    // UUID version, age in the ID, age of the record, continued
    "7, 0, 0, true",
    "7, 61, 0, false",
    "4, 61, 0, true",
    "4, 0, 61, false"
  })
  void should_continue_the_trace_of_a_recent_event_and_link_to_an_old_one(
      int version, long idAge, long recordAge, boolean continued) throws Exception {
    handle(
        builder.tracing(InboxTracing.of(sdk)).settings(),
        record(version, idAge, recordAge, TRACED));

    SpanData span = data(0);
    assertThat(span.getKind()).isEqualTo(SpanKind.CONSUMER);
    assertThat(span.getName()).isEqualTo("process order.events");
    assertThat(span.hasEnded()).isTrue();
    assertThat(span.getTraceId().equals(TRACE)).isEqualTo(continued);
    assertThat(span.getParentSpanId().equals(WRITER)).isEqualTo(continued);
    assertThat(span.getLinks())
        .map(link -> link.getSpanContext().getSpanId())
        .isEqualTo(continued ? List.of() : List.of(WRITER));
    assertThat(tenants).containsExactly("7");
    assertThat(Span.current().getSpanContext().isValid()).isFalse();
  }

  @Test
  void should_start_a_trace_without_a_valid_header_and_record_only_the_type_of_a_failure() {
    Received.WithMessage failing = record(7, 0, 0, Map.of("traceparent", "00-x", "fails", ""));

    assertThatThrownBy(() -> handle(builder.tracing(InboxTracing.of(sdk)).settings(), failing))
        .hasMessage("secret");

    assertThat(data(0).getParentSpanContext().isValid()).isFalse();
    assertThat(data(0).getStatus().getStatusCode()).isEqualTo(StatusCode.ERROR);
    assertThat(data(0)).asString().contains("java.sql.SQLException").doesNotContain("secret");
  }

  @Test
  void should_use_a_global_instance_that_is_set_later_unless_switched_off() throws Exception {
    Settings global = builder.settings();
    Received.WithMessage record = record(7, 0, 0, TRACED);

    handle(global, record);
    GlobalOpenTelemetry.set(sdk);
    handle(global, record);
    handle(builder.tracing(InboxTracing.off()).settings(), record);

    assertThat(spans)
        .map(span -> span.getSpanContext().isValid())
        .containsExactly(false, true, false);
  }

  private SpanData data(int index) {
    return ((ReadableSpan) spans.get(index)).toSpanData();
  }

  private static void handle(Settings settings, Received.WithMessage record) throws Exception {
    settings.handler().handle(null, List.of(record));
  }

  private static Received.WithMessage record(
      int version, long idAge, long recordAge, Map<String, String> texts) {
    long now = System.currentTimeMillis();
    UUID id = new UUID(((now - idAge * 1000) << 16) | ((long) version << 12), Long.MIN_VALUE);
    RecordHeaders headers = new RecordHeaders();
    headers.add("id", id.toString().getBytes(UTF_8));
    texts.forEach((name, text) -> headers.add(name, text.getBytes(UTF_8)));
    var raw =
        new ConsumerRecord<byte[], byte[]>(
            "order.events",
            0,
            0,
            now - recordAge * 1000,
            TimestampType.CREATE_TIME,
            0,
            0,
            null,
            null,
            headers,
            Optional.empty());
    return (Received.WithMessage)
        new RecordReader(Map.of(), IdentifyBy.EVENT_ID, message -> null, Inbox.forConsumer("c"))
            .read(raw);
  }
}
