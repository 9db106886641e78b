package org.outboxconnect.client.consumer.internal.processing.transaction;

import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.client.consumer.MessageHandler;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.contract.internal.tracing.AgentSpans;

/**
 * Describes the tracing span, of the kind CONSUMER, in which the handler processes one message. The
 * description does not depend on which tracer creates the span.
 *
 * @param attributes the span's attributes, each a string or a long
 * @param continuesTrace true if the span continues the writer's trace, and false if it only links
 *     to that trace
 */
public record HandlerSpan(String name, Map<String, Object> attributes, boolean continuesTrace) {

  /**
   * The age of an event from which the handler's span only links to the writer's trace, instead of
   * continuing that trace. A tracing back end waits only a limited time for a trace's spans, and
   * then decides whether to keep the trace. For an event of this age, the wait is already over, so
   * the handler's span would arrive too late to be part of the decision.
   */
  private static final Duration MAX_TRACE_AGE = Duration.ofMinutes(1);

  static HandlerSpan of(Received.WithMessage record) {
    InboxMessage message = record.message();
    // If the event's ID is a UUIDv7, the ID contains the time at which the event was written. Use
    // the record's timestamp only for other IDs, because that timestamp is set by the relay, not by
    // the writer.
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
