package org.outboxconnect.monitor.internal.config;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Nearest;

/**
 * Reads one group of settings, such as {@code thresholds}, from the YAML file and the environment
 * variables.
 *
 * <p>There is no separate list of the valid keys. Instead, each method that reads a key also
 * records the key's syntax, default, description and environment variable. When the whole group has
 * been read, any key in the file that no method has asked for is reported as unknown.
 *
 * <p>An invalid value is reported and replaced by a placeholder value, so that reading can continue
 * and find all problems at once.
 */
final class Section {

  private static final String NOTHING = "nothing";

  private final Input input;
  private final String path;
  private final String prefix;
  private final Map<?, ?> tree;
  private final Set<String> declared = new LinkedHashSet<>();
  private final Set<String> invalid = new HashSet<>();

  private Section(Input input, String path, String prefix, Map<?, ?> tree) {
    this.input = input;
    this.path = path;
    this.prefix = prefix;
    this.tree = tree;
  }

  /**
   * Reads a YAML node as a group of settings. The environment variables that override those
   * settings start with {@code prefix}.
   */
  static <T> T read(
      Input input, String path, String prefix, @Nullable Object node, Function<Section, T> reader) {
    if (!(node instanceof Map) && !isEmpty(node)) {
      input.problem(path, "a mapping", kind(node), "write key: value lines below it");
    }
    Section section =
        new Section(input, path, prefix, node instanceof Map<?, ?> map ? map : Map.of());
    T result = reader.apply(section);
    section.tree.keySet().stream()
        .filter(key -> !(key instanceof String name && section.declared.contains(name)))
        .forEach(key -> section.reportUnknown(key instanceof String name ? name : kind(key)));
    return result;
  }

  private void reportUnknown(String key) {
    input.problem(
        pathOf(Input.printable(key)), "a known key", "an unknown one", Nearest.hint(key, declared));
  }

  Map<String, String> environment() {
    return input.environment;
  }

  /**
   * Returns whether the YAML file or an environment variable sets the key, or a setting that is
   * nested in the key.
   */
  boolean has(String key) {
    return tree.containsKey(key) || hasVariables(variable(key));
  }

  private boolean hasVariables(String name) {
    return input.variables.keySet().stream().anyMatch(v -> (v + "_").startsWith(name + "_"));
  }

  private boolean hasValue(String key) {
    return tree.containsKey(key) || input.variables.containsKey(variable(key));
  }

  <T> T required(String key, ValueSyntax<T> syntax, String description) {
    declare(key, variable(key), syntax.expected(), "required", description);
    if (!hasValue(key)) {
      problem(key, syntax.expected(), NOTHING, "add it");
      return syntax.placeholder();
    }
    return parse(key, tree.get(key), syntax);
  }

  <T> @Nullable T optional(String key, ValueSyntax<T> syntax, String description) {
    declare(key, variable(key), syntax.expected(), "none", description);
    return hasValue(key) ? parse(key, tree.get(key), syntax) : null;
  }

  <T> T value(String key, ValueSyntax<T> syntax, String fallback, String description) {
    declare(key, variable(key), syntax.expected(), "`" + fallback + "`", description);
    return parse(key, tree.containsKey(key) ? tree.get(key) : fallback, syntax);
  }

  /**
   * Reads a list of values. {@code fallback} is the default list. If it is null, the key has no
   * default, and the user must set at least one value.
   */
  <T> List<T> values(
      String key, ValueSyntax<T> syntax, @Nullable List<String> fallback, String description) {
    String shown = fallback == null ? "required" : "`" + fallback + "`";
    declare(key, variable(key) + "_0", "a list, each " + syntax.expected(), shown, description);
    if (fallback == null && isEmpty(tree.get(key)) && !hasVariables(variable(key))) {
      problem(key, "at least one value", NOTHING, "add it");
    }
    List<?> items = has(key) || fallback == null ? items(key) : fallback;
    return IntStream.range(0, items.size())
        .mapToObj(index -> parse(key + "[" + index + "]", items.get(index), syntax))
        .toList();
  }

  /**
   * Reads a secret that is given either directly, for example in the key {@code password}, or in a
   * file that a second key names, for example {@code password-file}. An environment variable for
   * either key overrides both keys in the YAML file.
   */
  <T> @Nullable Supplier<T> secret(String key, ValueSyntax<T> syntax, String description) {
    String fileKey = key + "-file";
    Map<?, ?> rest = new HashMap<>(tree);
    if (hasVariables(variable(key))) {
      rest.keySet().removeAll(List.of(key, fileKey));
    }
    Section own = new Section(input, path, prefix, rest);
    T value = own.optional(key, syntax, description);
    Path file =
        own.optional(
            fileKey,
            ValueSyntax.FILE,
            "File that contains `%s`. It is reread on each use.".formatted(key));
    declared.addAll(own.declared);
    if (value != null && file != null) {
      problem(key, "either %s or %s".formatted(key, fileKey), "both", "remove one");
    }
    if (file != null) {
      return own.secretFile(fileKey, file, syntax);
    }
    return value == null ? null : () -> value;
  }

  /**
   * Returns the secret that is stored in a file, and notes the file so that {@code --check-config}
   * can test whether it is readable.
   */
  <T> SecretFile<T> secretFile(String key, Path file, ValueSyntax<T> syntax) {
    SecretFile<T> secret = new SecretFile<>(pathOf(key), file, syntax);
    if (isValid(key)) {
      input.files.add(secret);
    }
    return secret;
  }

  <T> T group(String key, String description, Function<Section, T> reader) {
    declare(key, "", "a group", "", description);
    return read(input, pathOf(key), variable(key) + "_", tree.get(key), reader);
  }

  <T> @Nullable T optionalGroup(String key, String description, Function<Section, T> reader) {
    declared.add(key);
    return has(key) || input.catalog != null ? group(key, description, reader) : null;
  }

  /**
   * Reads a list of groups, each of which must have a different value for the key {@code idKey}.
   */
  <T> List<T> groups(
      String key,
      String description,
      Function<Section, T> reader,
      String idKey,
      Function<T, String> id) {
    declare(key, "", "a list of groups", "", description);
    List<?> items = input.catalog == null ? items(key) : List.of("");
    List<T> groups = new ArrayList<>();
    Set<String> ids = new HashSet<>();
    for (Object node : items) {
      String item = key + "[" + groups.size() + "]";
      T group = read(input, pathOf(item), variable(item) + "_", node, reader);
      if (!ids.add(id.apply(group)) && !id.apply(group).isEmpty()) {
        problem(item + "." + idKey, "a unique " + idKey, "a duplicate", "rename or remove one");
      }
      groups.add(group);
    }
    return groups;
  }

  /**
   * Returns the items of a list. The items in the YAML file come first. Environment variables can
   * add further items, by having the next list index in their names. The result has an empty item
   * for each such index. When the caller reads an empty item, the variables supply its values.
   */
  private List<?> items(String key) {
    Object node = tree.get(key);
    List<Object> items = new ArrayList<>();
    if (node instanceof List<?> list) {
      items.addAll(list);
    } else if (!isEmpty(node)) {
      problem(key, "a list", kind(node), "start each item with a hyphen");
    }
    while (hasVariables(variable(key) + "_" + items.size())) {
      items.add("");
    }
    return items;
  }

  boolean isValid(String key) {
    return !invalid.contains(key);
  }

  void problem(String key, String expected, String found, String hint) {
    Input.Variable variable = input.variables.get(variable(key));
    String origin = variable == null ? "" : " (from %s)".formatted(variable.origin());
    input.problem(pathOf(key) + origin, expected, found, hint);
    invalid.add(key);
  }

  /**
   * Reports a problem if {@code low} exceeds {@code high}. The problem is reported for {@code
   * lowKey} if the user has set that key, and for {@code highKey} if {@code low} is only a default.
   */
  <T extends Comparable<T>> void requireOrder(String lowKey, T low, String highKey, T high) {
    if (isValid(lowKey) && isValid(highKey) && low.compareTo(high) > 0) {
      String hint = "%s must not be greater than %s; change one of them".formatted(lowKey, highKey);
      if (hasValue(lowKey)) {
        problem(lowKey, "at most " + describe(highKey, high), text(low), hint);
      } else {
        problem(highKey, "at least " + describe(lowKey, low), text(high), hint);
      }
    }
  }

  private String describe(String key, Object value) {
    return "%s, which is %s%s".formatted(key, text(value), hasValue(key) ? "" : " by default");
  }

  private static String text(Object value) {
    return value instanceof Duration time ? Durations.text(time) : value.toString();
  }

  private <T> T parse(String key, @Nullable Object inFile, ValueSyntax<T> syntax) {
    input.usedVariables.add(variable(key));
    Input.Variable variable = input.variables.get(variable(key));
    Object node = variable == null ? inFile : variable.value();
    T value = node instanceof String text ? syntax.parse(text) : null;
    if (value != null) {
      return value;
    }
    String found =
        node instanceof String text && !text.isBlank() && !syntax.secret()
            ? "[" + Input.printable(text) + "]"
            : kind(node);
    problem(key, syntax.expected(), found, "correct the value");
    return syntax.placeholder();
  }

  private void declare(
      String key, String variable, String expected, String fallback, String description) {
    declared.add(key);
    if (input.catalog != null) {
      input.catalog.add(new Input.Key(pathOf(key), variable, expected, fallback, description));
    }
  }

  private String pathOf(String key) {
    return path.isEmpty() ? key : path + "." + key;
  }

  private String variable(String key) {
    return prefix + key.toUpperCase(Locale.ROOT).replace("]", "").replaceAll("[-.\\[]", "_");
  }

  /**
   * Whether a YAML node has no content. The empty string counts as no content, because that is the
   * value of a key whose nested lines are all commented out.
   */
  static boolean isEmpty(@Nullable Object node) {
    return node == null || node.equals("") || node.equals(List.of());
  }

  static String kind(@Nullable Object node) {
    if (node instanceof String text) {
      return text.isBlank() ? NOTHING : "an invalid string";
    }
    return node == null ? NOTHING : node instanceof Map ? "a mapping" : "a list";
  }
}
