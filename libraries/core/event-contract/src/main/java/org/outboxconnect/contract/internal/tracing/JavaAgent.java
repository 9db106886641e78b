package org.outboxconnect.contract.internal.tracing;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;

/**
 * Gives access to OpenTelemetry's Java agent. An application that runs with the agent may have no
 * tracing library on its class path. The current trace context is then available only through the
 * agent's own copy of the OpenTelemetry API, which this class calls by reflection. Thread-safe.
 */
public final class JavaAgent {

  private static final String MAIN_CLASS = "io.opentelemetry.javaagent.OpenTelemetryAgent";
  private static final Optional<JavaAgent> RUNNING =
      find(ClassLoader.getPlatformClassLoader(), JavaAgent::warn);

  private final Contexts contexts;
  private final AgentSpans spans;
  private final boolean propagatesThroughKafka;

  /** A context in which the agent starts no spans. */
  private final Object untraced;

  private JavaAgent(ApiCopy api, Object global) throws ReflectiveOperationException {
    contexts = new Contexts(api);
    spans = new AgentSpans(api, contexts, global);
    propagatesThroughKafka = new AgentSettings(api, global).propagatesThroughKafka();
    untraced = suppressing(api, contexts);
  }

  /** The agent of this JVM; empty if there is none, or if it is turned off or cannot be read. */
  public static Optional<JavaAgent> running() {
    return RUNNING;
  }

  /**
   * Opens a scope in which the agent starts no spans. Without such a scope, the agent would start a
   * trace for each database statement that Outbox Connect runs in the background. Do not call the
   * application's code while the returned scope is open, because the spans of that code would be
   * lost.
   */
  public static Scope untraced() {
    return RUNNING.map(agent -> agent.contexts.makeCurrent(agent.untraced)).orElse(Scope.NONE);
  }

  static Optional<JavaAgent> find(ClassLoader loader, BiConsumer<String, Throwable> warnings) {
    try {
      loader.loadClass(MAIN_CLASS);
    } catch (ClassNotFoundException noAgent) {
      return Optional.empty();
    }
    try {
      ApiCopy api = ApiCopy.ofAgent(loader);
      Object global = api.type("api.GlobalOpenTelemetry").getMethod("get").invoke(null);
      return hasTracer(api, global) ? Optional.of(new JavaAgent(api, global)) : Optional.empty();
    } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
      warnings.accept(
          "OpenTelemetry's Java agent is running, but this version of it cannot be read, so events may lose their trace context. [Hint: add io.opentelemetry:opentelemetry-api 1.57 or later to the application, or use an agent that docs/compatibility.md lists]",
          e);
      return Optional.empty();
    }
  }

  /**
   * Whether the agent has a working tracer. Finding the agent's classes is not enough, because they
   * are also present with {@code otel.javaagent.enabled=false}.
   */
  private static boolean hasTracer(ApiCopy api, Object global) throws ReflectiveOperationException {
    Object provider = api.type("api.OpenTelemetry").getMethod("getTracerProvider").invoke(global);
    return !provider.equals(api.type("api.trace.TracerProvider").getMethod("noop").invoke(null));
  }

  /**
   * Returns a context in which the agent starts no spans. If the agent cannot suppress spans, as in
   * version 2.5.0, it returns the root context instead. The spans are then still created, but they
   * do not join a trace of the application.
   */
  private static Object suppressing(ApiCopy api, Contexts contexts)
      throws ReflectiveOperationException {
    for (String name :
        List.of("api.impl.InstrumentationUtil", "api.internal.InstrumentationUtil")) {
      try {
        return suppressing(api.type(name), contexts);
      } catch (ClassNotFoundException otherVersion) {
        // Try the next name. The class has moved between versions of the agent.
      }
    }
    return contexts.root();
  }

  @SuppressWarnings("try") // The body does not use the scope, which only needs closing.
  private static Object suppressing(Class<?> switches, Contexts contexts)
      throws ReflectiveOperationException {
    AtomicReference<Object> context = new AtomicReference<>();
    Runnable capture = () -> context.set(contexts.current());
    try (Scope outsideAnySpan = contexts.makeCurrent(contexts.root())) {
      switches.getMethod("suppressInstrumentation", Runnable.class).invoke(null, capture);
    }
    return Objects.requireNonNull(context.get());
  }

  private static void warn(String message, Throwable cause) {
    Logger log = System.getLogger(JavaAgent.class.getName());
    log.log(Level.WARNING, message, cause);
  }

  /** Returns the converter between the agent's contexts and headers. */
  public Contexts contexts() {
    return contexts;
  }

  /** Returns the factory for spans of the agent's tracer. */
  public AgentSpans spans() {
    return spans;
  }

  /** Whether the agent adds trace headers to the records of a {@code KafkaProducer}. */
  public boolean propagatesThroughKafka() {
    return propagatesThroughKafka;
  }
}
