package org.outboxconnect.scan.internal;

import java.io.IOException;
import java.io.StringReader;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.ExplicitTopics;
import org.outboxconnect.contract.internal.InvalidInputException;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;

/**
 * The string constants and Spring Boot properties of a scanned source tree. The scanner uses them
 * to resolve the names of the topics to which the code sends. Spring profiles are ignored.
 */
final class Settings {

  private static final Pattern FILE = Pattern.compile("(.*/)?application\\.(properties|ya?ml)");
  private static final Pattern BUILD_FILE =
      Pattern.compile("(.*/)?(pom\\.xml|.*\\.gradle(\\.kts)?)");
  private static final Pattern STARTER = Pattern.compile("outbox.spring.boot.starter");
  private static final Pattern PLACEHOLDER = Pattern.compile("\\$\\{([^:{}]+)(?::([^{}]*))?}");
  private static final int MAX_DEPTH = 20;

  /**
   * Maps each directory that holds a Spring Boot configuration file, such as {@code
   * application.properties}, to the properties that are defined there.
   */
  private final Map<String, Map<String, String>> properties = new HashMap<>();

  /**
   * The string constants, by name. Several files can declare a constant of the same name. The inner
   * map therefore maps the path of each such file to the constant's value in that file.
   */
  private final Map<String, Map<String, String>> constants = new HashMap<>();

  private boolean hasStarter;

  void addConstant(String name, String path, String text) {
    constants.computeIfAbsent(name, any -> new HashMap<>()).put(path, text);
  }

  /**
   * Reads the file's properties if it is a Spring Boot configuration file. If the file is a Maven
   * or Gradle build file, this method only notes whether the file mentions our Spring Boot starter.
   *
   * <p>If a configuration file is malformed, the properties that have been read from its directory
   * are discarded. They include {@code outbox.kafka.topics}, so {@link #isOutboxTopic} finds no
   * listed topic for that directory.
   */
  void read(String path, String text) throws IOException {
    hasStarter |= BUILD_FILE.matcher(path).matches() && STARTER.matcher(text).find();
    if (!FILE.matcher(path).matches()) {
      return;
    }
    Map<String, String> found =
        properties.computeIfAbsent(Paths.directory(path), any -> new HashMap<>());
    try {
      if (path.endsWith(".properties")) {
        Properties file = new Properties();
        file.load(new StringReader(text.split("(?m)^[#!]---", 2)[0]));
        file.stringPropertyNames().stream()
            .sorted()
            .forEach(key ->
                found.merge(
                    key.replaceFirst("\\[\\d+]$", ""),
                    file.getProperty(key),
                    (one, other) -> one + "," + other));
      } else {
        // Remove the @ that starts a Maven placeholder such as @name@, because YAML reserves that
        // character. In a real build, Maven replaces such placeholders before Spring reads the
        // file.
        Iterator<Object> documents =
            new Load(LoadSettings.builder().build())
                .loadAllFromString(text.replace(" @", " "))
                .iterator();
        flatten("", documents.hasNext() ? documents.next() : null, found, 0);
      }
    } catch (YamlEngineException | IllegalArgumentException malformed) {
      found.clear();
    }
  }

  private static void flatten(
      String key, @Nullable Object value, Map<String, String> into, int depth) {
    if (value instanceof Map<?, ?> map) {
      map.forEach((name, each) ->
          flatten(
              key.isEmpty() ? String.valueOf(name) : key + "." + name,
              depth < MAX_DEPTH ? each : null,
              into,
              depth + 1));
    } else if (value instanceof List<?> list) {
      into.put(
          key,
          list.stream()
              .filter(String.class::isInstance)
              .map(String::valueOf)
              .collect(Collectors.joining(",")));
    } else if (value != null) {
      into.put(key, value.toString());
    }
  }

  /**
   * Whether our Spring Boot starter redirects a send to this topic into the outbox. A build file
   * must mention the starter, and the application must list the topic in {@code
   * outbox.kafka.topics}. The method uses the configuration that is closest to the source file
   * {@code path} in the directory tree. If several configurations are equally close, all of them
   * must list the topic.
   */
  boolean isOutboxTopic(String topic, String path) {
    List<Map.Entry<String, Map<String, String>>> closest =
        Paths.closest(properties.entrySet(), Map.Entry::getKey, path);
    return hasStarter
        && !closest.isEmpty()
        && closest.stream().allMatch(each -> isListed(topic, each.getValue(), path));
  }

  private boolean isListed(String topic, Map<String, String> application, String path) {
    String name = resolve(topic, application, path);
    try {
      return new ExplicitTopics(
              List.of(resolve("${outbox.kafka.topics}", application, path).split(",", -1)))
          .captures(name);
    } catch (InvalidInputException unresolved) {
      return false;
    }
  }

  /**
   * Replaces each placeholder in the text with the value of the constant or property that it names.
   * The result is empty if any placeholder has no value.
   */
  private String resolve(String text, Map<String, String> application, String path) {
    String resolved = text;
    for (int i = 0; i < MAX_DEPTH; i++) {
      Matcher placeholder = PLACEHOLDER.matcher(resolved);
      if (!placeholder.find()) {
        return resolved;
      }
      String name = placeholder.group(1);
      List<String> values =
          Paths.closest(constants.getOrDefault(name, Map.of()).entrySet(), Map.Entry::getKey, path)
              .stream()
              .map(Map.Entry::getValue)
              .distinct()
              .toList();
      String value =
          values.size() == 1 ? values.get(0) : application.getOrDefault(name, placeholder.group(2));
      if (value == null) {
        return "";
      }
      resolved = placeholder.replaceFirst(Matcher.quoteReplacement(value));
    }
    return "";
  }
}
