package org.outboxconnect.connect.internal.delivery;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes an event's trace context current on the task's thread while Connect sends its record.
 * OpenTelemetry's interceptor and agent replace {@code traceparent} with a child of the current
 * span, and would otherwise start a new trace.
 *
 * <p>Restoring the header afterwards, as the embedded relay does, would need a producer override.
 * Reflection is needed because the context belongs to the worker's copy of the API.
 */
public final class WriterTrace {

  private static final Logger LOG = LoggerFactory.getLogger(WriterTrace.class);

  /** The agent has its own copy of the API, under another name. */
  private static final List<String> PACKAGES =
      List.of("io.opentelemetry.", "io.opentelemetry.javaagent.shaded.io.opentelemetry.");

  private static final ThreadLocal<@Nullable WriterTrace> OF_TASK = new ThreadLocal<>();

  private final List<Api> apis = new ArrayList<>();
  private final Deque<AutoCloseable> scopes = new ArrayDeque<>();

  private WriterTrace() {}

  /** Makes the calling thread a task's. It has no effect on a worker without OpenTelemetry. */
  static void start() {
    stop();
    WriterTrace trace = new WriterTrace();
    for (String prefix : PACKAGES) {
      try {
        trace.apis.add(new Api(prefix));
        OF_TASK.set(trace);
      } catch (ClassNotFoundException e) {
        LOG.debug("The worker has no tracing API in [{}]", prefix);
      } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
        warn(e);
      }
    }
  }

  /** Takes a record's final headers. It has no effect on the threads of other connectors. */
  public static void enter(Headers headers) {
    WriterTrace trace = OF_TASK.get();
    if (trace == null) {
      return;
    }
    leave();
    try {
      if (headers.lastHeader("traceparent") != null) {
        for (Api api : trace.apis) {
          trace.scopes.push(api.makeCurrent(headers));
        }
      }
    } catch (ReflectiveOperationException | RuntimeException e) {
      stop();
      warn(e);
    }
  }

  /** Keeps the task's own queries, which follow the send, out of the writer's trace. */
  static void leave() {
    WriterTrace trace = OF_TASK.get();
    while (trace != null && !trace.scopes.isEmpty()) {
      try {
        trace.scopes.pop().close();
      } catch (Exception e) {
        OF_TASK.remove();
        warn(e);
      }
    }
  }

  /** Connect reuses the thread for other tasks. */
  static void stop() {
    leave();
    OF_TASK.remove();
  }

  private static void warn(Throwable cause) {
    LOG.warn(
        "Cannot pass the events' trace context to the worker's OpenTelemetry, so consumers may be outside the writer's trace. [Hint: remove the tracing interceptor from this connector's producer, or start the agent with -Dotel.instrumentation.kafka.producer-propagation.enabled=false]",
        cause);
  }

  private static final class Api {

    private final Object root;
    private final Object propagator;
    private final Object getter;
    private final Method extract;
    private final Method makeCurrent;

    Api(String prefix) throws ReflectiveOperationException {
      ClassLoader worker = Headers.class.getClassLoader();
      Class<?> context = worker.loadClass(prefix + "context.Context");
      Class<?> getterType = worker.loadClass(prefix + "context.propagation.TextMapGetter");
      Class<?> w3c = worker.loadClass(prefix + "api.trace.propagation.W3CTraceContextPropagator");
      // The propagator reads headers by name, and getAll defaults to get(carrier, name).
      InvocationHandler get =
          (proxy, method, arguments) ->
              method.isDefault()
                  ? InvocationHandler.invokeDefault(proxy, method, arguments)
                  : text((Headers) arguments[0], (String) arguments[1]);
      root = context.getMethod("root").invoke(null);
      propagator = w3c.getMethod("getInstance").invoke(null);
      getter = Proxy.newProxyInstance(worker, new Class<?>[] {getterType}, get);
      extract = w3c.getMethod("extract", context, Object.class, getterType);
      makeCurrent = context.getMethod("makeCurrent");
    }

    AutoCloseable makeCurrent(Headers headers) throws ReflectiveOperationException {
      return (AutoCloseable) makeCurrent.invoke(extract.invoke(propagator, root, headers, getter));
    }

    private static @Nullable String text(Headers headers, String name) {
      Header header = headers.lastHeader(name);
      return header == null || header.value() == null
          ? null
          : new String(header.value(), StandardCharsets.UTF_8);
    }
  }
}
