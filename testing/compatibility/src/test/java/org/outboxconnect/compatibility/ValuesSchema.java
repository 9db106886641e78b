package org.outboxconnect.compatibility;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The JSON schema of the chart's values, at one path. */
record ValuesSchema(JsonNode root, String path, JsonNode node) {

  private static final Set<String> ANNOTATIONS =
      Set.of("$schema", "definitions", "title", "description");

  static ValuesSchema read(Path file) throws IOException {
    JsonNode root = new ObjectMapper().readTree(file.toFile());
    return new ValuesSchema(root, "", root);
  }

  /** Lists removed values, and rules that are not provably as lenient as the released ones. */
  List<String> restrictionsBeyond(ValuesSchema released) {
    List<String> found = new ArrayList<>();
    for (Map.Entry<String, JsonNode> value : released.node.path("properties").properties()) {
      ValuesSchema kept = child(value.getKey(), node.path("properties").path(value.getKey()));
      if (kept.node.isMissingNode()) {
        found.add(kept.path + " was removed");
      } else {
        found.addAll(kept.restrictionsBeyond(released.child(value.getKey(), value.getValue())));
      }
    }
    for (Map.Entry<String, JsonNode> rule : node.properties()) {
      JsonNode now = rule.getValue();
      JsonNode before = released.node.path(rule.getKey());
      if (ANNOTATIONS.contains(rule.getKey()) || rule.getKey().equals("properties")) {
        continue;
      }
      if (now.isObject() && before.isObject()) { // items or additionalProperties
        found.addAll(child("*", now).restrictionsBeyond(released.child("*", before)));
      } else if (!isAsLenient(rule.getKey(), now, before)) {
        found.add("%s has the new rule %s".formatted(path, rule));
      }
    }
    return found;
  }

  private ValuesSchema child(String name, JsonNode schema) {
    JsonNode resolved =
        schema.has("$ref") ? root.requiredAt(schema.get("$ref").asText().substring(1)) : schema;
    return new ValuesSchema(root, path + "." + name, resolved);
  }

  private static boolean isAsLenient(String keyword, JsonNode now, JsonNode before) {
    return !before.isMissingNode()
        && switch (keyword) {
          case "type", "enum" -> alternatives(now).containsAll(alternatives(before));
          case "minimum", "minLength" -> now.asDouble() <= before.asDouble();
          case "maximum", "maxLength" -> now.asDouble() >= before.asDouble();
          default -> now.equals(before);
        };
  }

  private static List<JsonNode> alternatives(JsonNode rule) {
    return rule.isArray() ? rule.valueStream().toList() : List.of(rule);
  }
}
