package org.outboxconnect.monitor.internal.config;

import static java.util.Objects.requireNonNull;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Nearest;

/**
 * Holds the state of one reading of the configuration, such as the environment variables and the
 * problems found so far. Each group of settings is read by a {@link Section}, and all sections
 * share one instance of this class.
 */
final class Input {

  static final String PREFIX = "OUTBOX_MONITOR_";

  private static final Pattern INDEX = Pattern.compile("(?<=_)\\d{1,3}(?=_|$)");

  /**
   * Matches the variables that Kubernetes sets in every pod if a service is named {@code
   * outbox-monitor}. Their names start with the same prefix as the monitor's own variables, so they
   * are ignored instead of being reported as unknown settings.
   */
  private static final Pattern SERVICE_LINK =
      Pattern.compile(
          PREFIX
              + "(SERVICE_HOST|SERVICE_PORT(_\\w+)?|PORT(_\\d+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?)?)");

  final Map<String, String> environment;

  /**
   * The values from environment variables and command-line options, which override the YAML file.
   * Each value is stored under the name of its setting's environment variable.
   */
  final Map<String, Variable> variables = new TreeMap<>();

  final Set<String> usedVariables = new HashSet<>();
  final List<ConfigProblem> problems = new ArrayList<>();
  final List<SecretFile<?>> files = new ArrayList<>();

  /**
   * Collects all keys that a configuration can have; null when a real configuration is read.
   *
   * <p>The monitor has no separate list of its keys. A key is named only in the call of the {@link
   * Section} method that reads its value. To find all keys, the monitor therefore reads an empty
   * configuration, and each of those calls adds its key to this list. So that no key is missed, the
   * monitor then also reads each optional group of settings, and one item of each list of groups.
   */
  final @Nullable List<Key> catalog;

  /** A value, and the environment variable or command-line option that it came from. */
  record Variable(String value, String origin) {}

  /**
   * Describes a setting, or a group of settings. {@code variable} is the name of its environment
   * variable, and is empty for a group. In {@code path} and {@code variable}, the index 0 stands
   * for any item of a list.
   */
  record Key(String path, String variable, String expected, String fallback, String description) {}

  Input(Map<String, String> environment, @Nullable List<Key> catalog) {
    this.environment = environment;
    this.catalog = catalog;
  }

  /**
   * Copies the {@code OUTBOX_MONITOR_} environment variables that name one of these keys into
   * {@link #variables}. Any other variable with that prefix is reported as a problem, unless it
   * matches {@link #SERVICE_LINK}.
   */
  void readVariables(List<Key> keys) {
    List<String> known =
        keys.stream()
            .filter(key -> !key.variable().isEmpty())
            .map(key -> key.variable().substring(PREFIX.length()))
            .toList();
    for (String name : new TreeSet<>(environment.keySet())) {
      if (!name.startsWith(PREFIX) || SERVICE_LINK.matcher(name).matches()) {
        continue;
      }
      String generic = INDEX.matcher(name.substring(PREFIX.length())).replaceAll("0");
      if (known.contains(generic)) {
        variables.putIfAbsent(
            INDEX.matcher(name).replaceAll(index -> Integer.valueOf(index.group()).toString()),
            new Variable(requireNonNull(environment.get(name)), name));
      } else {
        String hint =
            Nearest.to(generic, known)
                .map(meant -> "did you mean %s?".formatted(withIndexesOf(name, PREFIX + meant)))
                .orElse("see docs/reference/replication-slot-monitor.md");
        problem(printable(name), "a known variable", "an unknown one", hint);
      }
    }
  }

  private static String withIndexesOf(String name, String generic) {
    Matcher indexes = INDEX.matcher(name);
    return INDEX.matcher(generic).replaceAll(zero -> indexes.find() ? indexes.group() : "0");
  }

  /**
   * Reports the environment variables that name a valid key but were never read. That happens only
   * if the indexes of a list have a gap, for example if a variable sets item 2 of a list that has
   * no item 1.
   */
  void reportUnusedVariables() {
    variables.forEach((name, variable) -> {
      if (!usedVariables.contains(name)) {
        problem(variable.origin(), "consecutive indexes", "a gap", "number the items from 0");
      }
    });
  }

  void problem(String path, String expected, String found, String hint) {
    problems.add(new ConfigProblem(path, expected, found, hint));
  }

  void throwIfInvalid() {
    if (!problems.isEmpty()) {
      throw new ConfigException(problems);
    }
  }

  /**
   * Prepares a text from the user's configuration for an error message. It shortens the text to one
   * line, and cuts it off where a password may start.
   */
  static String printable(String text) {
    String line = text.replaceAll("\\P{Print}", "?");
    String start = line.substring(0, Math.min(line.length(), 60));
    String safe = start.replaceFirst("(?i)(://|password(?![_-]?file)).*", "$1");
    return safe.equals(line) ? line : safe + "…";
  }
}
