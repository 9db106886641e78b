package org.outboxconnect.client.consumer.internal.processing;

import io.opentelemetry.api.GlobalOpenTelemetry;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.baggage.propagation.W3CBaggagePropagator;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanBuilder;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.api.trace.TracerProvider;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.Scope;
import io.opentelemetry.context.propagation.TextMapGetter;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.client.consumer.MessageHandler;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.Settings;

/** Runs a message handler in CONSUMER spans. Only this class needs OpenTelemetry's API. */
public final class Tracing {

  /** Longer than tracing back ends wait for the rest of a trace before they sample it. */
  private static final Duration MAX_TRACE_AGE = Duration.ofMinutes(1);

  private final Supplier<OpenTelemetry> source;

  /** The source is called once per transaction. */
  public Tracing(Supplier<OpenTelemetry> source) {
    this.source = source;
  }

  /** Never calls {@code get()} first, which would make the application's {@code set()} fail. */
  public static Tracing global() {
    try {
      var unused = GlobalOpenTelemetry.getOrNoop();
      return new Tracing(GlobalOpenTelemetry::getOrNoop);
    } catch (NoSuchMethodError olderApi) {
      return new Tracing(() -> globalIsSet() ? GlobalOpenTelemetry.get() : OpenTelemetry.noop());
    }
  }

  private static boolean globalIsSet() {
    try {
      Field global = GlobalOpenTelemetry.class.getDeclaredField("globalOpenTelemetry");
      return global.trySetAccessible() && global.get(null) != null;
    } catch (ReflectiveOperationException e) {
      return false;
    }
  }

  /** Looks for a tracer once per transaction, and calls {@code untraced} if there is none. */
  @SuppressWarnings("try") // the scope is only closed
  public Settings.Handler wrap(MessageHandler handler, Settings.Handler untraced) {
    return (connection, records) -> {
      TracerProvider provider = source.get().getTracerProvider();
      if (provider.equals(TracerProvider.noop())) {
        untraced.handle(connection, records);
        return;
      }
      Tracer tracer = provider.get("org.outboxconnect.client");
      for (Received.WithMessage record : records) {
        Context context = start(tracer, record);
        Span span = Span.fromContext(context);
        try (Scope unused = context.makeCurrent()) {
          handler.handle(connection, record.message());
        } catch (Throwable failure) { // only its type, because its message may quote the payload
          span.setStatus(StatusCode.ERROR).setAttribute("error.type", failure.getClass().getName());
          throw failure;
        } finally {
          span.end();
        }
      }
    };
  }

  private static Context start(Tracer tracer, Received.WithMessage record) {
    InboxMessage message = record.message();
    Headers headers = new Headers();
    Context writer =
        W3CTraceContextPropagator.getInstance().extract(Context.root(), message, headers);
    SpanBuilder span =
        tracer
            .spanBuilder("process " + message.topic())
            .setSpanKind(SpanKind.CONSUMER)
            .setAttribute("messaging.system", "kafka")
            .setAttribute("messaging.operation.type", "process")
            .setAttribute("messaging.destination.name", message.topic())
            .setAttribute(
                "messaging.destination.partition.id", Integer.toString(message.partition()))
            .setAttribute("messaging.kafka.offset", message.offset())
            .setAttribute("messaging.message.id", message.id().toString());
    // A UUIDv7 holds the time of the write; the record's timestamp is that of the relay.
    UUID id = message.id();
    long written =
        id.version() == 7 ? id.getMostSignificantBits() >>> 16 : record.raw().timestamp();
    if (System.currentTimeMillis() - written < MAX_TRACE_AGE.toMillis()) {
      span.setParent(writer);
    } else {
      span.setNoParent().addLink(Span.fromContext(writer).getSpanContext());
    }
    return W3CBaggagePropagator.getInstance()
        .extract(writer, message, headers)
        .with(span.startSpan());
  }

  private static final class Headers implements TextMapGetter<InboxMessage> {
    @Override
    @SuppressWarnings("deprecation") // older versions of the API call it
    public Iterable<String> keys(InboxMessage message) {
      return message.headers().keySet();
    }

    @Override
    public @Nullable String get(@Nullable InboxMessage message, String name) {
      return message == null ? null : message.headers().get(name);
    }
  }
}
