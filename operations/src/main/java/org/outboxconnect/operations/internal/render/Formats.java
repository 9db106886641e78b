package org.outboxconnect.operations.internal.render;

import static java.util.Objects.requireNonNullElse;

import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import org.outboxconnect.operations.internal.cli.Json;
import org.outboxconnect.operations.internal.cli.Output;

/**
 * Formats a connector's configuration as the text of a JSON file, a properties file or a Strimzi
 * resource.
 */
final class Formats {

  private static final String STRIMZI =
      """
      apiVersion: kafka.strimzi.io/v1
      kind: KafkaConnector
      metadata:
        name: %s
        labels:
          strimzi.io/cluster: %s
      spec:
        class: %s
        tasksMax: %s
        autoRestart:
          enabled: true
        config:
      """;

  private Formats() {}

  static String json(Rendered connector) {
    return Output.pretty(Json.MAPPER.valueToTree(connector));
  }

  /**
   * Formats a connector as a properties file. Kafka reads properties as Latin-1, so every character
   * outside printable ASCII is escaped.
   */
  static String properties(Rendered connector) {
    StringBuilder text = new StringBuilder("name=" + escape(connector.name(), "") + "\n");
    connector
        .config()
        .forEach((key, value) ->
            text.append(escape(key, " =:#!")).append('=').append(escape(value, "")).append('\n'));
    return text.toString();
  }

  private static String escape(String text, String special) {
    StringBuilder escaped = new StringBuilder();
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c < ' ' || c > '~') {
        escaped.append("\\u%04x".formatted((int) c));
      } else {
        boolean needsEscape = c == '\\' || special.indexOf(c) >= 0 || (c == ' ' && i == 0);
        escaped.append(needsEscape ? "\\" : "").append(c);
      }
    }
    return escaped.toString();
  }

  /**
   * Formats a connector as a Strimzi KafkaConnector resource. The connector's name is converted to
   * lower case with hyphens, because Kubernetes allows no underscores or capitals in a resource
   * name. Values are quoted as JSON strings, which are valid YAML.
   */
  static String strimzi(Rendered connector, String cluster) {
    Map<String, String> config = new LinkedHashMap<>(connector.config());
    String name = connector.name().toLowerCase(Locale.ROOT).replace('_', '-');
    String type = config.remove("connector.class");
    String tasks = requireNonNullElse(config.remove("tasks.max"), "1");
    StringBuilder text =
        new StringBuilder(STRIMZI.formatted(Json.text(name), Json.text(cluster), type, tasks));
    config.forEach((key, value) ->
        text.append(
            "    %s: %s\n"
                .formatted(key.matches("[\\w.-]+") ? key : Json.text(key), Json.text(value))));
    return text.toString();
  }
}
