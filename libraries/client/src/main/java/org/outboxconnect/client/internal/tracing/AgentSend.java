package org.outboxconnect.client.internal.tracing;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Map;
import java.util.function.Function;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.outboxconnect.contract.internal.tracing.AgentSpans;
import org.outboxconnect.contract.internal.tracing.JavaAgent;

/**
 * Traces a send of {@code OutboxProducer} in the way that OpenTelemetry's Java agent traces a send
 * of Kafka's own producer. The send runs in a PRODUCER span. The span's context is added to the
 * record's headers before any interceptor sees the record.
 */
public final class AgentSend {

  private AgentSend() {}

  /**
   * Sends the record in a span. If no agent is running, or the agent does not add trace headers to
   * Kafka records, the record is sent unchanged and without a span.
   */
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
   * Returns a copy of the record with these headers set. A copy is needed because Kafka makes a
   * record's headers read-only once the record has been sent, and an application may send the same
   * record again.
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
