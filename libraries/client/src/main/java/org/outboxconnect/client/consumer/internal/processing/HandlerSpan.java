package org.outboxconnect.client.consumer.internal.processing;

import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.client.consumer.MessageHandler;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.contract.internal.tracing.AgentSpans;

/**
 * Describes the CONSUMER span in which the handler gets one message, independently of the tracer
 * that creates the span.
 *
 * @param attributes the span's attributes, each a string or a long
 * @param continuesTrace true if the span continues the writer's trace, and false if it only links
 *     to that trace
 */
public record HandlerSpan(String name, Map<String, Object> attributes, boolean continuesTrace) {

  /**
   * If an event is at least this old, its span only links to the writer's trace instead of
   * continuing that trace. A tracing back end waits only a limited time for a trace's spans, and
   * then decides whether to keep the trace. This age is longer than that wait, so the handler's
   * span would arrive after the decision.
   */
  private static final Duration MAX_TRACE_AGE = Duration.ofMinutes(1);

  static HandlerSpan of(Received.WithMessage record) {
    InboxMessage message = record.message();
    // Take the time at which the event was written from its ID, if that is a UUIDv7. The record's
    // timestamp is only the fallback, because it is set by the relay.
    UUID id = message.id();
    long written =
        id.version() == 7 ? id.getMostSignificantBits() >>> 16 : record.raw().timestamp();
    return new HandlerSpan(
        "process " + message.topic(),
        Map.of(
            "messaging.system", "kafka",
            "messaging.operation.type", "process",
            "messaging.destination.name", message.topic(),
            "messaging.destination.partition.id", Integer.toString(message.partition()),
            "messaging.kafka.offset", message.offset(),
            "messaging.message.id", id.toString()),
        System.currentTimeMillis() - written < MAX_TRACE_AGE.toMillis());
  }

  /**
   * Wraps a handler so that each message is handled in a CONSUMER span that OpenTelemetry's Java
   * agent creates.
   */
  public static Settings.Handler around(MessageHandler handler, AgentSpans agent) {
    return (connection, records) -> {
      for (Received.WithMessage record : records) {
        HandlerSpan planned = of(record);
        try (AgentSpans.Span span =
            agent.consumer(
                planned.name,
                planned.attributes,
                record.message().headers()::get,
                planned.continuesTrace)) {
          try {
            handler.handle(connection, record.message());
          } catch (Throwable failure) {
            span.fail(failure);
            throw failure;
          }
        }
      }
    };
  }
}
