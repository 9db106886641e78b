package org.outboxconnect.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.jspecify.annotations.Nullable;

/**
 * The Markdown page of one plugin, made from what the plugin says of itself.
 *
 * @param plugin plugin class
 * @param kind what it is to Connect
 * @param overview Markdown text on what it does
 * @param settings its keys
 * @param unknownKeys what happens to other keys
 */
public record ReferencePage(
    Class<?> plugin, String kind, String overview, ConfigDef settings, String unknownKeys) {

  private static final Path FOLDER =
      Path.of(System.getProperty("outbox.root"), "docs", "reference");

  private static final String PAGE =
      """
      # %s

      <!-- Generated from the code by ReferencePagesTest: change it there. -->

      %s, class `%s`.

      %s
      ## Settings

      %s""";

  /** The page of a plugin that refuses every unknown key. */
  public ReferencePage(Class<?> plugin, String kind, String overview, ConfigDef settings) {
    this(
        plugin, kind, overview, settings, "An unknown key is refused, with the nearest known one.");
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
    return PAGE.formatted(plugin.getSimpleName(), kind, plugin.getName(), overview, settingsText());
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

        - Name shown: %s
        - Group: %s
        - Type: %s
        - Default: %s
        - Valid values: %s
        - Importance: %s
        """
        .formatted(
            key.name,
            key.documentation,
            key.displayName,
            key.group,
            lowerCase(key.type),
            defaultText(key.defaultValue),
            key.validator == null ? "any" : key.validator,
            lowerCase(key.importance));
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
