package org.outboxconnect.client.internal.tracing;

import io.opentelemetry.api.baggage.propagation.W3CBaggagePropagator;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Supplies the trace headers of OpenTelemetry's current span. This is a separate class because
 * OpenTelemetry's API is optional and only this class needs it.
 */
final class OpenTelemetrySource implements Supplier<Map<String, String>> {

  // Always use the W3C propagators, whatever the application has configured for its other traffic,
  // because the relay knows only their headers.
  private final W3CTraceContextPropagator trace = W3CTraceContextPropagator.getInstance();
  private final W3CBaggagePropagator baggage = W3CBaggagePropagator.getInstance();

  @Override
  public Map<String, String> get() {
    Context context = Context.current();
    if (!Span.fromContext(context).getSpanContext().isValid()) {
      return new HashMap<>();
    }
    Map<String, String> values = new HashMap<>();
    trace.inject(context, values, Map::put);
    baggage.inject(context, values, Map::put);
    return values;
  }
}
