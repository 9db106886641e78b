package org.outboxconnect.client.consumer.internal.processing.transaction;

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
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.client.consumer.MessageHandler;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.Settings;

/** Runs a message handler in CONSUMER spans. Only this class needs OpenTelemetry's API. */
public final class Tracing {

  private final Supplier<OpenTelemetry> source;

  /**
   * Creates an instance that asks {@code source} for the {@link OpenTelemetry} once in each
   * transaction.
   */
  public Tracing(Supplier<OpenTelemetry> source) {
    this.source = source;
  }

  /**
   * Creates an instance that uses {@code GlobalOpenTelemetry} as soon as the application has set
   * it. The instance never calls {@code GlobalOpenTelemetry.get()} before that, because such a call
   * would make the application's later {@code set()} fail.
   */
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

  /**
   * Wraps the handler so that each message is handled in a span. The wrapper looks for a tracer
   * once per transaction. If there is no tracer, the wrapper calls the fallback handler {@code
   * otherwise} instead.
   */
  // The try block does not use the scope variable, which exists only to be closed.
  @SuppressWarnings("try")
  public Settings.Handler wrap(MessageHandler handler, Settings.Handler otherwise) {
    return (connection, records) -> {
      TracerProvider provider = source.get().getTracerProvider();
      if (provider.equals(TracerProvider.noop())) {
        otherwise.handle(connection, records);
        return;
      }
      Tracer tracer = provider.get("org.outboxconnect.client");
      for (Received.WithMessage record : records) {
        Context context = start(tracer, record);
        Span span = Span.fromContext(context);
        try (Scope unused = context.makeCurrent()) {
          handler.handle(connection, record.message());
        } catch (Throwable failure) {
          // Record only the failure's type, because its message may quote the payload.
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
    HandlerSpan planned = HandlerSpan.of(record);
    SpanBuilder span = tracer.spanBuilder(planned.name()).setSpanKind(SpanKind.CONSUMER);
    planned
        .attributes()
        .forEach((key, value) -> {
          if (value instanceof Long number) {
            span.setAttribute(key, number.longValue());
          } else {
            span.setAttribute(key, value.toString());
          }
        });
    if (planned.continuesTrace()) {
      span.setParent(writer);
    } else {
      span.setNoParent().addLink(Span.fromContext(writer).getSpanContext());
    }
    return W3CBaggagePropagator.getInstance()
        .extract(writer, message, headers)
        .with(span.startSpan());
  }

  private static final class Headers implements TextMapGetter<InboxMessage> {
    // This method is deprecated, but older versions of OpenTelemetry's API call it.
    @Override
    @SuppressWarnings("deprecation")
    public Iterable<String> keys(InboxMessage message) {
      return message.headers().keySet();
    }

    @Override
    public @Nullable String get(@Nullable InboxMessage message, String name) {
      return message == null ? null : message.headers().get(name);
    }
  }
}
