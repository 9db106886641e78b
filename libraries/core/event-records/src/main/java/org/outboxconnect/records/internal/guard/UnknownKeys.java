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
   * Throws if the settings contain a key that the plugin does not declare.
   *
   * @throws ConfigException if a key is neither declared by the plugin nor one of Connect's own
   *     keys; the message names all such keys, but never their values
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

  /**
   * Finds the keys that are neither declared by the plugin nor among Connect's own keys. Returns
   * each such key with a hint on how to fix it.
   */
  public static SortedMap<String, String> hints(ConfigDef declared, Collection<String> keys) {
    SortedMap<String, String> hints = new TreeMap<>();
    for (String key : keys) {
      if (!declared.names().contains(key) && !FROM_CONNECT.contains(key)) {
        hints.put(key, hint(key, declared.names()));
      }
    }
    return hints;
  }

  /**
   * Finds the unknown keys that look like typos, because they are at most two character edits away
   * from a known key. Returns each such key with a hint that names the known key.
   */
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
