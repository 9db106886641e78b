package org.outboxconnect.records.internal.guard;

import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.outboxconnect.contract.internal.Nearest;

/**
 * Rejects settings that a plugin does not declare. Connect silently ignores them, so a typo would
 * leave the default in effect.
 */
public final class UnknownKeys {

  /**
   * Connect's own keys, which it passes to a plugin along with the plugin's settings. {@code
   * predicate} and {@code negate} are not listed, because Connect removes them before it passes the
   * settings.
   */
  private static final Set<String> FROM_CONNECT = Set.of("type", "plugin.version");

  private UnknownKeys() {}

  /**
   * Compares what is set with what is declared.
   *
   * @throws ConfigException if a key is neither declared nor handed over by Connect; the message
   *     names all such keys, but never their values
   */
  public static void refuse(String plugin, ConfigDef declared, Map<String, ?> settings) {
    SortedMap<String, String> hints = hints(declared, settings.keySet());
    if (!hints.isEmpty()) {
      throw new ConfigException(
          "Unknown settings %s of %s; the valid settings are %s. [Hint: %s]"
              .formatted(
                  hints.keySet(),
                  plugin,
                  new TreeSet<>(declared.names()),
                  hints.get(hints.firstKey())));
    }
  }

  /** Keys that are neither declared nor handed over by Connect, and what to do about each. */
  public static SortedMap<String, String> hints(ConfigDef declared, Collection<String> keys) {
    SortedMap<String, String> hints = new TreeMap<>();
    for (String key : keys) {
      if (!declared.names().contains(key) && !FROM_CONNECT.contains(key)) {
        hints.put(key, hint(key, declared.names()));
      }
    }
    return hints;
  }

  /** The unknown keys that are at most two edits away from a known one, with their hints. */
  public static SortedMap<String, String> misspelt(Set<String> known, Collection<String> keys) {
    SortedMap<String, String> hints = new TreeMap<>();
    for (String key : keys) {
      if (!known.contains(key)
          && known.stream().anyMatch(name -> Nearest.distance(key, name) <= 2)) {
        hints.put(key, hint(key, known));
      }
    }
    return hints;
  }

  private static String hint(String unknown, Set<String> known) {
    return Nearest.to(unknown, known, 2)
        .map(name -> "did you mean " + name + " instead of " + unknown + "?")
        .orElse("remove " + unknown);
  }
}
