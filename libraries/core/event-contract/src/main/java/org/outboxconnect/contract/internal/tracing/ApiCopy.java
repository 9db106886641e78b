package org.outboxconnect.contract.internal.tracing;

import static java.util.Objects.requireNonNull;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import org.jspecify.annotations.Nullable;

/**
 * Gives reflective access to the classes of one copy of OpenTelemetry's API. A JVM can have two
 * copies: the application's, and a renamed copy in OpenTelemetry's Java agent.
 *
 * @param prefix the part of this copy's class names that precedes {@code api.} or {@code context.},
 *     such as {@code io.opentelemetry.}
 */
public record ApiCopy(ClassLoader loader, String prefix) {

  private static final String USUAL = "io.opentelemetry.";

  /** Returns the copy that applications compile against. */
  public static ApiCopy plain(ClassLoader loader) {
    return new ApiCopy(loader, USUAL);
  }

  /**
   * Returns the Java agent's own copy, which the agent puts on the bootstrap class path with
   * different package names.
   */
  public static ApiCopy ofAgent(ClassLoader loader) {
    return new ApiCopy(loader, USUAL + "javaagent.shaded." + USUAL);
  }

  Class<?> type(String name) throws ClassNotFoundException {
    return loader.loadClass(prefix + name);
  }

  /** Calls a method by reflection, and returns its result, which must not be null. */
  static Object call(Method method, @Nullable Object target, Object... arguments) {
    return requireNonNull(run(method, target, arguments));
  }

  static @Nullable Object run(Method method, @Nullable Object target, Object... arguments) {
    try {
      return method.invoke(target, arguments);
    } catch (IllegalAccessException | InvocationTargetException e) {
      throw new IllegalStateException("OpenTelemetry failed in " + method.getName(), e);
    }
  }
}
