package org.outboxconnect.client.consumer;

import static java.util.Objects.requireNonNull;

import io.opentelemetry.api.OpenTelemetry;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.client.consumer.internal.processing.transaction.HandlerSpan;
import org.outboxconnect.client.consumer.internal.processing.transaction.Tracing;
import org.outboxconnect.contract.internal.tracing.JavaAgent;

/**
 * Chooses the OpenTelemetry instance for the spans of a {@link MessageHandler}. Each call of the
 * handler runs in a CONSUMER span, which continues the writer's trace. The record's header {@code
 * traceparent} identifies that trace.
 *
 * <p>A tracing back end waits only a limited time for the spans of a trace, and then decides
 * whether to keep the trace. If the event is older than a minute, the handler's span would arrive
 * after that decision. The span then starts a new trace instead, with a link to the writer's trace.
 */
public final class InboxTracing {

  private final @Nullable Tracing tracing;
  private final @Nullable JavaAgent agent;

  private InboxTracing(@Nullable Tracing tracing, @Nullable JavaAgent agent) {
    this.tracing = tracing;
    this.agent = agent;
  }

  /**
   * Returns the default tracing. It uses {@code GlobalOpenTelemetry} if OpenTelemetry's API is on
   * the class path and the global instance has been set. In all other cases it uses OpenTelemetry's
   * Java agent, if that agent is running.
   */
  public static InboxTracing global() {
    JavaAgent agent = JavaAgent.running().orElse(null);
    try {
      return new InboxTracing(Tracing.global(), agent);
    } catch (LinkageError noOpenTelemetry) {
      return new InboxTracing(null, agent);
    }
  }

  /** Returns tracing that creates its spans with the given OpenTelemetry instance. */
  public static InboxTracing of(OpenTelemetry openTelemetry) {
    requireNonNull(openTelemetry, "openTelemetry");
    return new InboxTracing(new Tracing(() -> openTelemetry), null);
  }

  /** Creates no spans, for applications that trace their handlers themselves. */
  public static InboxTracing off() {
    return new InboxTracing(null, null);
  }

  Settings.Handler adapt(MessageHandler handler) {
    Settings.Handler untraced =
        (connection, records) -> {
          for (Received.WithMessage record : records) {
            handler.handle(connection, record.message());
          }
        };
    Settings.Handler withoutApi =
        agent == null ? untraced : HandlerSpan.around(handler, agent.spans());
    return tracing == null ? withoutApi : tracing.wrap(handler, withoutApi);
  }
}
