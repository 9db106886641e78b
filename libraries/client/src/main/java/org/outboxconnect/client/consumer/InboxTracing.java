package org.outboxconnect.client.consumer;

import static java.util.Objects.requireNonNull;

import io.opentelemetry.api.OpenTelemetry;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.client.consumer.internal.processing.Tracing;

/**
 * Chooses the OpenTelemetry instance for the spans of a {@link MessageHandler}. Each call runs in a
 * CONSUMER span that continues the trace of header {@code traceparent}, or links to it if the event
 * is older than a minute.
 */
public final class InboxTracing {

  private final @Nullable Tracing tracing;

  private InboxTracing(@Nullable Tracing tracing) {
    this.tracing = tracing;
  }

  /**
   * The default: uses {@code GlobalOpenTelemetry} once it is set, if the API is on the class path.
   */
  public static InboxTracing global() {
    try {
      return new InboxTracing(Tracing.global());
    } catch (LinkageError noOpenTelemetry) {
      return off();
    }
  }

  /** Uses the given instance. */
  public static InboxTracing of(OpenTelemetry openTelemetry) {
    requireNonNull(openTelemetry, "openTelemetry");
    return new InboxTracing(new Tracing(() -> openTelemetry));
  }

  /** Creates no spans, for applications that trace their handlers themselves. */
  public static InboxTracing off() {
    return new InboxTracing(null);
  }

  Settings.Handler adapt(MessageHandler handler) {
    Settings.Handler untraced =
        (connection, records) -> {
          for (Received.WithMessage record : records) {
            handler.handle(connection, record.message());
          }
        };
    return tracing == null ? untraced : tracing.wrap(handler, untraced);
  }
}
