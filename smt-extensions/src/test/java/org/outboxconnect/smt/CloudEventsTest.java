package org.outboxconnect.smt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.smt.OutboxRecordBuilder.TRACEPARENT;
import static org.outboxconnect.smt.OutboxRecordBuilder.anOutboxInsert;

import java.util.Map;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.connect.source.SourceRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.testing.JsonTexts;

/** The special cases. CloudEventsIT reads the records of both relays with the CloudEvents SDK. */
class CloudEventsTest {

  private static final String SOURCE = "cloudevents.source";

  @Test
  void should_keep_the_original_uuid_and_time_when_an_adopted_event_is_replayed() {
    Map<String, String> members =
        Map.of(
            "__outbox.id", "17",
            "__outbox.eventId", "01939f2e-7c00-7000-8000-00000000000f",
            "__outbox.createdAt", "2026-01-02T03:04:05.000006Z");

    assertThat(headers(members, Map.of(SOURCE, "/shop", "created.at.header", "true")))
        .containsEntry("id", "17")
        .containsEntry("ce_id", members.get("__outbox.eventId"))
        .containsEntry("ce_time", members.get("__outbox.createdAt"));
  }

  @Test
  void should_keep_the_content_type_when_the_selection_drops_it() {
    assertThat(
            headers(
                Map.of("content-type", "application/ld+json", "traceparent", TRACEPARENT),
                Map.of(SOURCE, "/shop", "headers.include", "tenant")))
        .containsEntry("content-type", "application/ld+json")
        .doesNotContainKey("ce_traceparent");
  }

  @Test
  void should_not_mix_trace_contexts_when_an_event_has_copied_attributes() {
    Map<String, String> members =
        Map.of("traceparent", TRACEPARENT, "ce_traceparent", "other", "ce_tracestate", "a=1");

    assertThat(headers(members, Map.of(SOURCE, "/shop")))
        .containsEntry("ce_traceparent", TRACEPARENT)
        .doesNotContainKey("ce_tracestate");
  }

  @ParameterizedTest
  @ValueSource(ints = {1_500, 3_000})
  void should_count_the_headers_exactly_when_the_task_has_noted_the_source(int keyLength) {
    String source = "/" + "s".repeat(254);
    SourceRecord change = anOutboxInsert().with("aggregate_id", "€".repeat(keyLength)).build();
    long size =
        PackagedChain.serialisedSize(new PackagedChain(Map.of(SOURCE, source)).relayed(change));
    change.headers().addString("ce_source", source);

    assertThat(guard(size).apply(change)).isSameAs(change);
    assertThatThrownBy(() -> guard(size - 1).apply(change))
        .hasMessageContaining("would have %d bytes", size);
  }

  @ParameterizedTest
  @ValueSource(strings = {"two words", "/größe", "%zz"})
  void should_reject_a_source_that_is_not_a_uri_reference(String source) {
    assertThatThrownBy(() -> new OutboxHeaders<>().configure(Map.of(SOURCE, source)))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("Expected a URI reference");
  }

  private static OutboxGuard<SourceRecord> guard(long maxBytes) {
    return new PackagedChain(Map.of("payload.max.bytes", Long.toString(maxBytes))).guard();
  }

  private static Map<String, String> headers(
      Map<String, String> members, Map<String, String> settings) {
    SourceRecord change =
        anOutboxInsert()
            .with("headers", JsonTexts.of(members))
            .with("created_at", "2026-11-30T09:15:00Z")
            .build();
    return OutboxHeadersTest.texts(new PackagedChain(settings).relayed(change));
  }
}
