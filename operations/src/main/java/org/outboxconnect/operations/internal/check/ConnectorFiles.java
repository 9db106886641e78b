package org.outboxconnect.operations.internal.check;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Pattern;
import org.outboxconnect.operations.internal.cli.Json;
import org.outboxconnect.operations.internal.cli.TextFile;

/**
 * Converts a connector file in any supported format (JSON, properties or Strimzi YAML) into the
 * JSON that {@code ConnectorCheck} reads.
 */
final class ConnectorFiles {

  private static final Pattern STRIMZI =
      Pattern.compile("(?m)(^[\\h-]*+|\")kind\"?\\s*:\\s*[\"']?KafkaConnector\\b");
  private static final Pattern CONNECTOR_KEY =
      Pattern.compile("connector\\.class|config|database\\.hostname|transforms");

  private ConnectorFiles() {}

  /**
   * Returns a file's connectors as JSON, keyed by a label that names the file. The format is
   * detected from the content and the file's extension.
   */
  static Map<String, String> read(Path file) {
    String text = TextFile.read(file);
    String name = file.toString();
    if (STRIMZI.matcher(text).find() || name.matches("(?i).*\\.ya?ml")) {
      Map<String, String> connectors = StrimziFile.read(name, text);
      connectors.forEach(Limits::require);
      return connectors;
    } else if (name.matches("(?i).*\\.json") || text.stripLeading().startsWith("{")) {
      Limits.require(name, text);
      return isOtherJson(text) ? Map.of() : Map.of(name, text);
    }
    Map<String, String> settings = properties(file, text);
    if (settings.keySet().stream()
        .noneMatch(key -> !key.equals("config") && CONNECTOR_KEY.matcher(key).matches())) {
      return Map.of();
    }
    String json = Json.text(settings);
    Limits.require(name, json);
    return Map.of(name, json);
  }

  private static boolean isOtherJson(String text) {
    try {
      JsonNode json = Json.MAPPER.readTree(text);
      return json.isObject()
          && json.propertyStream()
              .map(Map.Entry::getKey)
              .noneMatch(CONNECTOR_KEY.asMatchPredicate());
    } catch (JsonProcessingException invalid) {
      // Treat a file with invalid JSON as a connector configuration instead of skipping it.
      // ConnectorCheck then reports the position of the syntax error.
      return false;
    }
  }

  static Map<String, String> properties(Path file, String text) {
    Limits.requireFewItems(file.toString(), text.lines().count());
    return TextFile.properties(file, text);
  }
}
