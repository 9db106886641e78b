package org.outboxconnect.spring.internal.publish;

import io.micrometer.tracing.Span;
import io.micrometer.tracing.TraceContext;
import io.micrometer.tracing.Tracer;
import io.micrometer.tracing.propagation.Propagator;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.OutboxWriter;
import org.springframework.beans.factory.BeanFactory;

/**
 * Supplies the writer with the current span of the application's Micrometer tracer, as W3C trace
 * context headers. It uses the W3C format even if the application propagates traces in another
 * format.
 */
final class MicrometerTraceContext {

  private MicrometerTraceContext() {}

  /**
   * Makes the writer take its trace context from the application's tracer. Without a tracer, the
   * writer keeps its default, OpenTelemetry.
   */
  static void configure(OutboxWriter.Builder writer, BeanFactory beans) {
    Tracer tracer = beans.getBeanProvider(Tracer.class).getIfUnique();
    if (tracer != null && !tracer.equals(Tracer.NOOP)) {
      Propagator propagator =
          beans.getBeanProvider(Propagator.class).getIfUnique(() -> Propagator.NOOP);
      writer.traceContext(() -> headers(tracer.currentSpan(), propagator));
    }
  }

  private static Map<String, String> headers(@Nullable Span span, Propagator propagator) {
    Map<String, String> headers = new HashMap<>();
    if (span == null || span.context().traceId().matches("0*")) {
      return headers;
    }
    TraceContext context = span.context();
    propagator.inject(context, headers, (carrier, name, value) -> headers.put(name, value));
    headers.keySet().retainAll(Set.of("traceparent", "tracestate", "baggage"));
    headers.computeIfAbsent(
        "traceparent",
        name ->
            "00-%32s-%s-0%d"
                .formatted(
                    context.traceId(),
                    context.spanId(),
                    Boolean.TRUE.equals(context.sampled()) ? 1 : 0)
                .replace(' ', '0'));
    return headers;
  }
}
