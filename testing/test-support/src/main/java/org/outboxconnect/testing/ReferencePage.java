package org.outboxconnect.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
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
 */
public record ReferencePage(
    Class<?> plugin,
    String kind,
    String overview,
    String example,
    ConfigDef settings,
    String unknownKeys) {

  private static final Path FOLDER =
      Path.of(System.getProperty("outbox.root"), "docs", "reference");

  private static final Pattern PROPERTIES = Pattern.compile("(?s)```properties\n(.*?)```");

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

      %s""";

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
    settings.groups().forEach(group -> inGroup(group).forEach(key -> text.append(section(key))));
    return text.toString();
  }

  private List<ConfigKey> inGroup(String group) {
    return settings.configKeys().values().stream()
        .filter(key -> group.equals(key.group))
        .sorted((a, b) -> Integer.compare(a.orderInGroup, b.orderInGroup))
        .toList();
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
