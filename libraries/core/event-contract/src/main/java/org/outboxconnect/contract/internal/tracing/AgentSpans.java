package org.outboxconnect.contract.internal.tracing;

import static org.outboxconnect.contract.internal.tracing.ApiCopy.call;
import static org.outboxconnect.contract.internal.tracing.ApiCopy.run;

import java.lang.reflect.Method;
import java.util.Map;

/** Creates spans with the tracer of OpenTelemetry's Java agent. Thread-safe. */
public final class AgentSpans {

  private final Contexts contexts;
  private final Object tracer;
  private final Object propagator;
  private final Object consumerKind;
  private final Object producerKind;
  private final Object errorStatus;
  private final Method spanBuilder;
  private final Method setKind;
  private final Method setParent;
  private final Method addLink;
  private final Method setText;
  private final Method setNumber;
  private final Method start;
  private final Method spanOf;
  private final Method identity;
  private final Method storeIn;
  private final Method setStatus;
  private final Method setLaterText;
  private final Method end;

  /**
   * Looks up the agent's tracer, and every method that this class calls.
   *
   * @param global the agent's global instance of the interface {@code OpenTelemetry}
   */
  AgentSpans(ApiCopy api, Contexts contexts, Object global) throws ReflectiveOperationException {
    this.contexts = contexts;
    Class<?> telemetry = api.type("api.OpenTelemetry");
    Class<?> context = api.type("context.Context");
    Class<?> builder = api.type("api.trace.SpanBuilder");
    Class<?> span = api.type("api.trace.Span");
    Class<?> kind = api.type("api.trace.SpanKind");
    Class<?> status = api.type("api.trace.StatusCode");
    tracer =
        telemetry.getMethod("getTracer", String.class).invoke(global, "org.outboxconnect.client");
    propagator =
        api.type("context.propagation.ContextPropagators")
            .getMethod("getTextMapPropagator")
            .invoke(telemetry.getMethod("getPropagators").invoke(global));
    consumerKind = kind.getField("CONSUMER").get(null);
    producerKind = kind.getField("PRODUCER").get(null);
    errorStatus = status.getField("ERROR").get(null);
    spanBuilder = api.type("api.trace.Tracer").getMethod("spanBuilder", String.class);
    setKind = builder.getMethod("setSpanKind", kind);
    setParent = builder.getMethod("setParent", context);
    addLink = builder.getMethod("addLink", api.type("api.trace.SpanContext"));
    setText = builder.getMethod("setAttribute", String.class, String.class);
    setNumber = builder.getMethod("setAttribute", String.class, long.class);
    start = builder.getMethod("startSpan");
    spanOf = span.getMethod("fromContext", context);
    identity = span.getMethod("getSpanContext");
    storeIn = span.getMethod("storeInContext", context);
    setStatus = span.getMethod("setStatus", status);
    setLaterText = span.getMethod("setAttribute", String.class, String.class);
    end = span.getMethod("end");
  }

  /**
   * Starts the span in which a consumer handles a record.
   *
   * @param attributes the span's attributes, each a string or a long
   * @param continuesTrace true to continue the trace that the headers name; false to start a new
   *     trace that only links to that trace
   */
  public Span consumer(
      String name,
      Map<String, Object> attributes,
      Contexts.Headers headers,
      boolean continuesTrace) {
    Object writer = contexts.withTrace(contexts.root(), headers);
    Object builder = builder(name, consumerKind, attributes);
    run(setParent, builder, continuesTrace ? writer : contexts.root());
    if (!continuesTrace) {
      run(addLink, builder, call(identity, call(spanOf, null, writer)));
    }
    return new Span(call(start, builder), contexts.withBaggage(writer, headers));
  }

  /** Starts the span of a record that is being sent, as a child of the current span. */
  public Span producer(String name, Map<String, Object> attributes) {
    return new Span(call(start, builder(name, producerKind, attributes)), contexts.current());
  }

  private Object builder(String name, Object kind, Map<String, Object> attributes) {
    Object builder = call(setKind, call(spanBuilder, tracer, name), kind);
    attributes.forEach(
        (key, value) -> run(value instanceof Long ? setNumber : setText, builder, key, value));
    return builder;
  }

  /**
   * A span that is the current span of the thread that started it. Closing this object ends the
   * span.
   */
  public final class Span implements Scope {

    private final Object span;
    private final Object context;
    private final Scope scope;

    private Span(Object span, Object parent) {
      this.span = span;
      this.context = call(storeIn, span, parent);
      this.scope = contexts.makeCurrent(context);
    }

    /**
     * Returns the span's context as headers, in the formats that the agent is configured to
     * propagate.
     */
    public Map<String, String> headers() {
      return contexts.headersOf(context, propagator);
    }

    /**
     * Marks the span as failed. It records only the failure's type, because the message may quote a
     * payload.
     */
    public void fail(Throwable failure) {
      run(setStatus, span, errorStatus);
      run(setLaterText, span, "error.type", failure.getClass().getName());
    }

    @Override
    public void close() {
      scope.close();
      run(end, span);
    }
  }
}
