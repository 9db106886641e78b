package org.outboxconnect.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.StringJoiner;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.jspecify.annotations.Nullable;

/**
 * The Markdown page of one plugin, made from what the plugin says of itself.
 *
 * @param plugin plugin class
 * @param kind what it is to Connect
 * @param overview Markdown text on what it does; the example follows its first paragraph
 * @param example Markdown text on how to use it
 * @param settings its keys
 * @param unknownKeys what happens to other keys
 * @param shared the plugin whose page already has a key's section, by the text of that section
 */
public record ReferencePage(
    Class<?> plugin,
    String kind,
    String overview,
    String example,
    ConfigDef settings,
    String unknownKeys,
    Map<String, String> shared) {

  private static final Path FOLDER =
      Path.of(System.getProperty("outbox.root"), "docs", "reference");

  private static final Pattern PROPERTIES = Pattern.compile("(?s)```properties\n(.*?)```");

  /** The whole description of each key that has a fixed value. Such keys share one list. */
  private static final String FIXED = "The connector sets this key. Omit it.";

  private static final String PAGE =
      """
      # %s

      <!-- Generated from the code by ReferencePagesTest: change it there. -->

      %s, class `%s`.

      %s

      ## Example

      %s
      ## Behaviour

      %s
      ## Settings

      %s\
      """;

  /** A page that describes all of its keys itself. */
  public ReferencePage(
      Class<?> plugin,
      String kind,
      String overview,
      String example,
      ConfigDef settings,
      String unknownKeys) {
    this(plugin, kind, overview, example, settings, unknownKeys, Map.of());
  }

  /** The page of a plugin that refuses every unknown key. */
  public ReferencePage(
      Class<?> plugin, String kind, String overview, String example, ConfigDef settings) {
    this(
        plugin,
        kind,
        overview,
        example,
        settings,
        "An unknown key is refused, with the nearest known one.");
  }

  /** This page, with a link to another plugin's page for each key that both define alike. */
  public ReferencePage sharingKeysOf(Class<?> other, ConfigDef keys) {
    Map<String, String> owners = new HashMap<>(shared);
    for (ConfigKey key : keys.configKeys().values()) {
      owners.putIfAbsent(section(key), other.getSimpleName());
    }
    return new ReferencePage(plugin, kind, overview, example, settings, unknownKeys, owners);
  }

  /**
   * The committed page, written anew if the build was asked to by {@code -Doutbox.regenerate=true}.
   */
  public Path file() {
    Path file = FOLDER.resolve(toString());
    if (Boolean.getBoolean("outbox.regenerate")) {
      try {
        Files.writeString(file, markdown());
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return file;
  }

  /** What the page has to say. */
  public String markdown() {
    String[] parts = overview.split("\n\n", 2);
    return PAGE.formatted(
        plugin.getSimpleName(),
        kind,
        plugin.getName(),
        parts[0],
        example,
        parts[1],
        settingsText());
  }

  /** The keys and values in the {@code properties} blocks of a Markdown text. */
  public static Map<String, String> propertiesIn(String markdown) {
    return PROPERTIES
        .matcher(markdown)
        .results()
        .flatMap(block -> block.group(1).lines())
        .map(line -> line.split("=", 2))
        .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1]));
  }

  private String settingsText() {
    if (settings.configKeys().isEmpty()) {
      return "None. An unknown key is refused.\n";
    }
    StringBuilder text = new StringBuilder(unknownKeys + "\n");
    StringJoiner fixed = new StringJoiner("", "\n### Keys that the connector sets\n\n", "");
    for (String group : settings.groups()) {
      for (ConfigKey key : inGroup(group)) {
        if (FIXED.equals(key.documentation)) {
          fixed.add("- `%s`: %s.\n".formatted(key.name, key.validator));
        } else {
          text.append(entry(key));
        }
      }
    }
    return text.append(fixed.setEmptyValue("")).toString();
  }

  private List<ConfigKey> inGroup(String group) {
    return settings.configKeys().values().stream()
        .filter(key -> group.equals(key.group))
        .sorted((a, b) -> Integer.compare(a.orderInGroup, b.orderInGroup))
        .toList();
  }

  private String entry(ConfigKey key) {
    String owner = shared.get(section(key));
    if (owner == null) {
      return section(key);
    }
    String link = "[`%s`](%s.md#%s)".formatted(owner, owner, key.name.replace(".", ""));
    return "\n### `%s`\n\nSee %s.\n".formatted(key.name, link);
  }

  private static String section(ConfigKey key) {
    return """

    ### `%s`

    %s

    Type: %s. Default: %s.%s
    """
        .formatted(
            key.name,
            key.documentation,
            lowerCase(key.type),
            defaultText(key.defaultValue),
            key.validator == null ? "" : " Valid values: " + key.validator + ".");
  }

  private static String defaultText(@Nullable Object value) {
    if (value == null || ConfigDef.NO_DEFAULT_VALUE.equals(value)) {
      return value == null ? "none" : "none, it must be set";
    }
    return value instanceof List<?> list && list.isEmpty() ? "empty" : "`" + value + "`";
  }

  private static String lowerCase(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT);
  }

  @Override
  public String toString() {
    return plugin.getSimpleName() + ".md";
  }
}
