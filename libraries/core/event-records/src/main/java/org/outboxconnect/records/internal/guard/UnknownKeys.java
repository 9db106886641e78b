package org.outboxconnect.records.internal.guard;

import java.util.Collection;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;

/**
 * Refuses settings that a plugin doesn't know. Connect ignores them in silence, so a typing error
 * would leave the default in force.
 */
public final class UnknownKeys {

  /** What Connect itself hands over; it takes {@code predicate} and {@code negate} out before. */
  private static final Set<String> FROM_CONNECT = Set.of("type", "plugin.version");

  private UnknownKeys() {}

  /**
   * Compares what is set with what is declared.
   *
   * @throws ConfigException if a key is neither declared nor handed over by Connect; names all of
   *     them, never a value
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
      if (!known.contains(key) && known.stream().anyMatch(name -> distance(key, name) <= 2)) {
        hints.put(key, hint(key, known));
      }
    }
    return hints;
  }

  private static String hint(String unknown, Set<String> known) {
    return nearest(unknown, known)
        .map(name -> "did you mean " + name + " instead of " + unknown + "?")
        .orElse("remove " + unknown);
  }

  private static Optional<String> nearest(String unknown, Set<String> known) {
    return known.stream()
        .filter(name -> distance(unknown, name) <= name.length() / 2)
        .min(Comparator.comparingInt(name -> distance(unknown, name)));
  }

  /** Levenshtein distance: how many letters to insert, delete or replace. */
  private static int distance(String from, String to) {
    int[] row = new int[to.length() + 1];
    for (int j = 0; j <= to.length(); j++) {
      row[j] = j;
    }
    for (int i = 1; i <= from.length(); i++) {
      int diagonal = row[0];
      row[0] = i;
      for (int j = 1; j <= to.length(); j++) {
        int replaced = diagonal + (from.charAt(i - 1) == to.charAt(j - 1) ? 0 : 1);
        diagonal = row[j];
        row[j] = Math.min(replaced, 1 + Math.min(row[j], row[j - 1]));
      }
    }
    return row[to.length()];
  }
}
