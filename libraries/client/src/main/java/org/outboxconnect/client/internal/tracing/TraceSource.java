package org.outboxconnect.client.internal.tracing;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.contract.internal.HeaderNames;
import org.outboxconnect.contract.internal.tracing.Contexts;
import org.outboxconnect.contract.internal.tracing.JavaAgent;

/**
 * Supplies a writer's trace context. If that fails, events are still written, without a context,
 * and the writer logs one warning in its lifetime.
 */
public final class TraceSource {

  private static final Logger LOG = System.getLogger(OutboxWriter.class.getName());

  private final Supplier<? extends Map<String, String>> supplier;
  private final AtomicBoolean warned = new AtomicBoolean();

  /** Creates a source that asks the supplier for the headers of the current trace. */
  public TraceSource(Supplier<? extends Map<String, String>> supplier) {
    this.supplier = supplier;
  }

  /** Returns a source that never supplies a context. */
  public static TraceSource off() {
    return new TraceSource(Map::of);
  }

  /**
   * Returns a source that supplies the context of OpenTelemetry's current span. It first asks the
   * OpenTelemetry API on the application's class path. If that API has no current span, it asks
   * OpenTelemetry's Java agent.
   */
  public static TraceSource openTelemetry() {
    Supplier<Map<String, String>> api = ofApi();
    Contexts agent = JavaAgent.running().map(JavaAgent::contexts).orElse(null);
    if (agent == null) {
      return new TraceSource(api);
    }
    return new TraceSource(() -> {
      Map<String, String> own = api.get();
      return own.isEmpty() ? agent.currentHeaders() : own;
    });
  }

  private static Supplier<Map<String, String>> ofApi() {
    try {
      return new OpenTelemetrySource();
    } catch (LinkageError e) {
      LOG.log(Level.DEBUG, "OpenTelemetry's API is not on the class path");
      return Map::of;
    }
  }

  /** The context of the calling thread. */
  public TraceContext current() {
    try {
      Map<String, String> given = supplier.get();
      if (given.isEmpty()) {
        return TraceContext.NONE;
      }
      TraceContext context = TraceContext.of(byLowerCaseName(given));
      if (context.members().size() < given.size()) {
        warn("returned invalid values");
      }
      return context;
    } catch (RuntimeException | LinkageError e) {
      warn("failed with " + e.getClass().getName());
      return TraceContext.NONE;
    }
  }

  private static Map<String, String> byLowerCaseName(Map<String, String> given) {
    Map<String, String> named = new HashMap<>();
    given.forEach((name, value) -> {
      if (name != null && value != null) { // the application's map can contain nulls
        String outgoing = HeaderNames.outgoing(name);
        // If names differ only in case, the lowercase name wins, as it does in the relay.
        if (outgoing.equals(name) || !named.containsKey(outgoing)) {
          named.put(outgoing, value);
        }
      }
    });
    return named;
  }

  /** Logs the first problem only. It omits the values, because they may contain personal data. */
  private void warn(String problem) {
    if (warned.compareAndSet(false, true)) {
      LOG.log(
          Level.WARNING,
          "The source of the trace context {0}. Events are written without the invalid"
              + " part; this is logged once. [Hint: it must return traceparent, tracestate and"
              + " baggage as W3C defines them, or an empty map]",
          problem);
    }
  }
}
