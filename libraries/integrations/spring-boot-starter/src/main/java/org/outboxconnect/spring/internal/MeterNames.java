package org.outboxconnect.spring.internal;

import io.micrometer.core.instrument.MeterRegistry;
import java.util.HashMap;
import java.util.Map;
import java.util.WeakHashMap;

/**
 * Chooses another name for a meter if the application has registered its usual name first.
 * Thread-safe.
 */
public final class MeterNames {

  private static final Map<MeterRegistry, Map<String, String>> CHOSEN = new WeakHashMap<>();

  private MeterNames() {}

  /**
   * Returns the usual name if no meter in the registry has it. If the name is taken, returns it
   * with the prefix {@code outbox.connect} in place of {@code outbox}. Later calls for the same
   * name and registry return the result of the first call.
   */
  public static synchronized String of(String usual, MeterRegistry registry) {
    return CHOSEN
        .computeIfAbsent(registry, first -> new HashMap<>())
        .computeIfAbsent(
            usual,
            name ->
                registry.find(name).meters().isEmpty()
                    ? name
                    : name.replaceFirst("^outbox", "outbox.connect"));
  }
}
