package org.outboxconnect.spring.internal.inbox;

import io.micrometer.tracing.Link;
import io.micrometer.tracing.Span;
import io.micrometer.tracing.TraceContext;
import io.micrometer.tracing.Tracer;
import io.micrometer.tracing.propagation.Propagator;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.client.consumer.MessageHandler;
import org.springframework.beans.factory.ObjectProvider;

/** Wraps each call of an inbox listener in a tracing span of the kind CONSUMER. */
final class ConsumerSpans implements ConsumerRegistry.Tracing {

  /**
   * The maximum age of an event whose span continues the writer's trace. The span of an older event
   * starts a new trace, and only links to the writer's trace. The reason is that by then, tracing
   * back ends have stopped waiting for further spans of the writer's trace.
   */
  private static final Duration ONE_TRACE = Duration.ofMinutes(1);

  private static final Pattern TRACEPARENT =
      Pattern.compile("[0-9a-f]{2}-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2}).*");

  private final ObjectProvider<Tracer> tracers;
  private final ObjectProvider<Propagator> propagators;

  ConsumerSpans(ObjectProvider<Tracer> tracers, ObjectProvider<Propagator> propagators) {
    this.tracers = tracers;
    this.propagators = propagators;
  }

  @Override
  public Optional<MessageHandler> around(String consumer, MessageHandler handler) {
    Tracer tracer = tracers.getIfUnique();
    Propagator propagator = propagators.getIfUnique();
    return tracer == null || tracer.equals(Tracer.NOOP) || propagator == null
        ? Optional.empty()
        : Optional.of(traced(tracer, propagator, consumer, handler));
  }

  private static MessageHandler traced(
      Tracer tracer, Propagator propagator, String consumer, MessageHandler handler) {
    return (connection, message) -> {
      Span span =
          (isOld(message)
                  ? linked(tracer, message)
                  : propagator.extract(message.headers(), Map::get))
              .name("process " + message.topic())
              .kind(Span.Kind.CONSUMER)
              .tag("messaging.system", "kafka")
              .tag("messaging.destination.name", message.topic())
              .tag("messaging.consumer.group.name", consumer)
              .tag("messaging.message.id", message.id().toString())
              .start();
      Tracer.SpanInScope scope = tracer.withSpan(span);
      try (scope) {
        handler.handle(connection, message);
      } catch (Throwable failure) {
        span.error(DeserializationFailure.redact(failure));
        throw failure;
      } finally {
        span.end();
      }
    };
  }

  private static boolean isOld(InboxMessage message) {
    return EventTime.of(message).filter(Instant.now().minus(ONE_TRACE)::isAfter).isPresent();
  }

  private static Span.Builder linked(Tracer tracer, InboxMessage message) {
    Span.Builder span = tracer.spanBuilder().setNoParent();
    Matcher parent = TRACEPARENT.matcher(message.headers().getOrDefault("traceparent", ""));
    if (!parent.matches()) {
      return span;
    }
    try {
      TraceContext writer =
          tracer
              .traceContextBuilder()
              .traceId(parent.group(1))
              .spanId(parent.group(2))
              .sampled((Integer.parseInt(parent.group(3), 16) & 1) == 1)
              .build();
      return span.addLink(new Link(writer));
    } catch (IllegalArgumentException zeroId) {
      // The tracer has rejected an ID in the header traceparent. Return the span without a link,
      // because an invalid header must not make the event fail.
      return span;
    }
  }
}
