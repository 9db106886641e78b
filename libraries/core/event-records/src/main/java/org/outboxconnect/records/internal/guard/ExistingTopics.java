package org.outboxconnect.records.internal.guard;

import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Passes Kafka's topic names from a relay's task to the rules. Connect gives an SMT no access to
 * Kafka or to the task, but runs it on the task's thread.
 */
public final class ExistingTopics {

  private static final ThreadLocal<@Nullable Supplier<Set<String>>> SOURCE = new ThreadLocal<>();

  private ExistingTopics() {}

  /**
   * Sets the source for the current thread.
   *
   * @param source can block; null if the task cannot list topics
   */
  public static void setForThread(@Nullable Supplier<Set<String>> source) {
    SOURCE.set(source);
  }

  static boolean areKnown() {
    return SOURCE.get() != null;
  }

  /** Empty if they are not known. */
  static Set<String> names() {
    Supplier<Set<String>> source = SOURCE.get();
    return source == null ? Set.of() : source.get();
  }
}
