package org.outboxconnect.client.internal.tracing;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Map;
import java.util.function.Function;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.outboxconnect.contract.internal.tracing.AgentSpans;
import org.outboxconnect.contract.internal.tracing.JavaAgent;

/**
 * Does for {@code OutboxProducer} what OpenTelemetry's Java agent does for Kafka's own producer: it
 * runs a send in a PRODUCER span, whose context it adds to the record before any interceptor.
 */
public final class AgentSend {

  private AgentSend() {}

  /** Sends the record in a span, or unchanged if the agent would add no headers. */
  public static <K, V, T> T run(
      ProducerRecord<K, V> record, Function<ProducerRecord<K, V>, T> send) {
    JavaAgent agent = JavaAgent.running().filter(JavaAgent::propagatesThroughKafka).orElse(null);
    if (agent == null) {
      return send.apply(record);
    }
    Map<String, Object> attributes =
        Map.of("messaging.system", "kafka", "messaging.destination.name", record.topic());
    try (AgentSpans.Span span = agent.spans().producer(record.topic() + " publish", attributes)) {
      return send.apply(withHeaders(record, span.headers()));
    }
  }

  /**
   * Returns a copy of the record with these headers set. It copies because the headers of a record
   * that was sent before are read-only.
   */
  private static <K, V> ProducerRecord<K, V> withHeaders(
      ProducerRecord<K, V> given, Map<String, String> headers) {
    ProducerRecord<K, V> record =
        new ProducerRecord<>(
            given.topic(),
            given.partition(),
            given.timestamp(),
            given.key(),
            given.value(),
            given.headers());
    headers.forEach(
        (name, value) -> record.headers().remove(name).add(name, value.getBytes(UTF_8)));
    return record;
  }
}
