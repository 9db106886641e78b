package org.outboxconnect.contract.internal.tracing;

import static org.outboxconnect.contract.internal.tracing.ApiCopy.call;
import static org.outboxconnect.contract.internal.tracing.ApiCopy.run;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Converts between record headers and OpenTelemetry's contexts. A JVM can have two copies of
 * OpenTelemetry's API: one in the application, and one in OpenTelemetry's Java agent. An instance
 * of this class calls one of them by reflection, through an {@link ApiCopy}. The methods throw
 * {@link IllegalStateException} if the API fails. Thread-safe.
 */
public final class Contexts {

  /** The headers of a record. */
  @FunctionalInterface
  public interface Headers {
    /** Returns the header's value, or null if there is no header with this name. */
    @Nullable String get(String name);
  }

  /**
   * Collects the headers that an OpenTelemetry propagator writes. The propagator passes this record
   * to {@link #set} as a plain {@code Object}, so that method has to cast it. With a bare {@code
   * Map} instead of this record, the cast would be unchecked.
   */
  private record Collected(Map<String, String> headers) {}

  private final Object root;
  private final Object trace;
  private final Object baggage;
  private final Object getter;
  private final Object setter;
  private final Method current;
  private final Method makeCurrent;
  private final Method close;
  private final Method extract;
  private final Method inject;

  /**
   * Looks up every class and method of the API that this class calls.
   *
   * @throws ClassNotFoundException if that copy of the API is not on the class path
   */
  public Contexts(ApiCopy api) throws ReflectiveOperationException {
    Class<?> context = api.type("context.Context");
    Class<?> propagator = api.type("context.propagation.TextMapPropagator");
    Class<?> getterType = api.type("context.propagation.TextMapGetter");
    Class<?> setterType = api.type("context.propagation.TextMapSetter");
    root = context.getMethod("root").invoke(null);
    trace = instanceOf(api.type("api.trace.propagation.W3CTraceContextPropagator"));
    baggage = instanceOf(api.type("api.baggage.propagation.W3CBaggagePropagator"));
    getter = Proxy.newProxyInstance(api.loader(), new Class<?>[] {getterType}, Contexts::get);
    setter = Proxy.newProxyInstance(api.loader(), new Class<?>[] {setterType}, Contexts::set);
    current = context.getMethod("current");
    makeCurrent = context.getMethod("makeCurrent");
    close = api.type("context.Scope").getMethod("close");
    extract = propagator.getMethod("extract", context, Object.class, getterType);
    inject = propagator.getMethod("inject", context, Object.class, setterType);
  }

  private static Object instanceOf(Class<?> propagator) throws ReflectiveOperationException {
    return propagator.getMethod("getInstance").invoke(null);
  }

  /**
   * Implements the API's {@code TextMapGetter}. Only {@code get(carrier, name)} needs an
   * implementation: the W3C propagators read headers by name, and the default method {@code getAll}
   * calls {@code get}.
   */
  private static @Nullable Object get(Object proxy, Method method, Object[] arguments)
      throws Throwable {
    return method.isDefault()
        ? InvocationHandler.invokeDefault(proxy, method, arguments)
        : ((Headers) arguments[0]).get((String) arguments[1]);
  }

  private static @Nullable Object set(Object proxy, Method method, Object[] arguments) {
    ((Collected) arguments[0]).headers.put((String) arguments[1], (String) arguments[2]);
    return null;
  }

  /**
   * Makes the span that the header {@code traceparent} names the current span, until the returned
   * scope is closed. The header {@code baggage} is ignored.
   */
  public Scope enter(Headers headers) {
    return makeCurrent(withTrace(root, headers));
  }

  /** The current span and its baggage as W3C headers; empty if no span is current. */
  public Map<String, String> currentHeaders() {
    Object context = current();
    Map<String, String> headers = headersOf(context, trace);
    if (!headers.isEmpty()) {
      headers.putAll(headersOf(context, baggage));
    }
    return headers;
  }

  Object root() {
    return root;
  }

  Object current() {
    return call(current, null);
  }

  Object withTrace(Object context, Headers headers) {
    return call(extract, trace, context, headers, getter);
  }

  Object withBaggage(Object context, Headers headers) {
    return call(extract, baggage, context, headers, getter);
  }

  Map<String, String> headersOf(Object context, Object propagator) {
    Collected collected = new Collected(new LinkedHashMap<>());
    run(inject, propagator, context, collected, setter);
    return collected.headers;
  }

  Scope makeCurrent(Object context) {
    Object scope = call(makeCurrent, context);
    return () -> run(close, scope);
  }
}
