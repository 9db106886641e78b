package org.outboxconnect.connect.internal.delivery.worker;

import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.tracing.ApiCopy;
import org.outboxconnect.contract.internal.tracing.Contexts;
import org.outboxconnect.contract.internal.tracing.Scope;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes an event's trace context current on the task's thread while Connect sends its record.
 * OpenTelemetry's producer interceptor and Java agent replace the record's header {@code
 * traceparent} with a child of the current span. If no span were current, they would start a new
 * trace, and the record would lose its link to the writer's trace.
 *
 * <p>The alternative, which the embedded relay uses, is to restore the original header after
 * OpenTelemetry has replaced it. The Connect task does not use that approach, because it would need
 * a {@code producer.override} setting in the connector's configuration.
 *
 * <p>This class calls OpenTelemetry by reflection, because the current context belongs to the
 * worker's copy of the OpenTelemetry API, not to this plugin.
 */
public final class WriterTrace {

  private static final Logger LOG = LoggerFactory.getLogger(WriterTrace.class);

  private static final ThreadLocal<@Nullable WriterTrace> OF_TASK = new ThreadLocal<>();

  private final List<Contexts> apis = new ArrayList<>();
  private final Deque<Scope> scopes = new ArrayDeque<>();

  private WriterTrace() {}

  /**
   * Enables {@link #enter} on the calling thread, which must be the task's thread. It has no effect
   * on a worker without OpenTelemetry.
   */
  public static void start() {
    stop();
    WriterTrace trace = new WriterTrace();
    ClassLoader worker = Headers.class.getClassLoader();
    for (ApiCopy api : List.of(ApiCopy.plain(worker), ApiCopy.ofAgent(worker))) {
      try {
        trace.apis.add(new Contexts(api));
        OF_TASK.set(trace);
      } catch (ClassNotFoundException e) {
        LOG.debug("The worker has no tracing API in [{}]", api.prefix());
      } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
        warn(e);
      }
    }
  }

  /**
   * Reads the trace context from the headers with which a record will be sent, and makes that
   * context current. This method has no effect on a thread that has not called {@link #start}, such
   * as the thread of another connector's task.
   */
  public static void enter(Headers headers) {
    WriterTrace trace = OF_TASK.get();
    if (trace == null) {
      return;
    }
    leave();
    try {
      if (headers.lastHeader("traceparent") != null) {
        for (Contexts api : trace.apis) {
          trace.scopes.push(api.enter(name -> text(headers, name)));
        }
      }
    } catch (RuntimeException e) {
      stop();
      warn(e);
    }
  }

  /**
   * Undoes {@link #enter}, so that the queries which the task runs after the send do not appear in
   * the writer's trace.
   */
  public static void leave() {
    WriterTrace trace = OF_TASK.get();
    while (trace != null && !trace.scopes.isEmpty()) {
      try {
        trace.scopes.pop().close();
      } catch (RuntimeException e) {
        OF_TASK.remove();
        warn(e);
      }
    }
  }

  /**
   * Removes the tracing state from the calling thread, because Connect reuses the thread for other
   * tasks.
   */
  public static void stop() {
    leave();
    OF_TASK.remove();
  }

  private static void warn(Throwable cause) {
    LOG.warn(
        "Cannot pass the events' trace context to the worker's OpenTelemetry, so consumers may be outside the writer's trace. [Hint: remove the tracing interceptor from this connector's producer, or start the agent with -Dotel.instrumentation.kafka.producer-propagation.enabled=false]",
        cause);
  }

  private static @Nullable String text(Headers headers, String name) {
    Header header = headers.lastHeader(name);
    return header == null || header.value() == null
        ? null
        : new String(header.value(), StandardCharsets.UTF_8);
  }
}
