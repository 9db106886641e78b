package org.outboxconnect.operations.internal.check;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Json;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.api.lowlevel.Compose;
import org.snakeyaml.engine.v2.api.lowlevel.Parse;
import org.snakeyaml.engine.v2.common.FlowStyle;
import org.snakeyaml.engine.v2.events.Event;
import org.snakeyaml.engine.v2.events.NodeEvent;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;
import org.snakeyaml.engine.v2.nodes.Tag;

/**
 * Reads Strimzi's KafkaConnector resources from a YAML file. This class reads the YAML parser's
 * nodes directly. Converting the nodes to Java values could change the text of a number, whereas a
 * node keeps that text as it was written.
 */
final class StrimziFile {

  private static final int MAX_CONNECTORS = 200;

  private final String file;
  private int visited;

  private StrimziFile(String file) {
    this.file = file;
  }

  static Map<String, String> read(String file, String text) {
    StrimziFile reader = new StrimziFile(file);
    List<Node> resources = new ArrayList<>();
    documents(file, text).forEach(document -> reader.collect(document, resources));
    Map<String, String> connectors = new LinkedHashMap<>();
    for (Node resource : resources) {
      int line = resource.getStartMark().map(mark -> mark.getLine() + 1).orElse(connectors.size());
      connectors.put(resources.size() == 1 ? file : file + ":" + line, reader.json(resource));
    }
    return connectors;
  }

  /**
   * Collects the KafkaConnector resources in a node, including nested ones. A Kubernetes List has
   * its resources in {@code items}, and an OpenShift Template has them in {@code objects}.
   */
  private void collect(Node resource, List<Node> connectors) {
    visit(1);
    if (text(child(resource, "kind")).equals("KafkaConnector")) {
      connectors.add(resource);
    }
    if (connectors.size() > MAX_CONNECTORS) {
      throw CommandException.usage("[%s] has more than 200 connectors".formatted(file), "split it");
    }
    Stream.of("items", "objects")
        .flatMap(key -> child(resource, key).stream())
        .filter(list -> !list.isRecursive() && !resource.isRecursive())
        .flatMap(StrimziFile::elements)
        .forEach(element -> collect(element, connectors));
  }

  /**
   * Counts visited nodes against the limit. A YAML alias repeats the node that it refers to, so a
   * small file can expand to any number of nodes.
   */
  private void visit(int nodes) {
    visited += nodes;
    if (visited > Limits.MAX_ITEMS) {
      throw CommandException.usage(
          "[%s] has more than 100,000 resources and settings once its aliases and merge keys are expanded"
              .formatted(file),
          "remove nested merge keys, or split it");
    }
  }

  private static List<Node> documents(String file, String text) {
    List<Node> documents = new ArrayList<>();
    try {
      LoadSettings settings = LoadSettings.builder().build();
      int nodes = 0;
      for (Event event : new Parse(settings).parseString(text)) {
        if (event instanceof NodeEvent) {
          Limits.requireFewItems(file, ++nodes);
        }
      }
      new Compose(settings).composeAllFromString(text).forEach(documents::add);
      return documents;
    } catch (YamlEngineException | NumberFormatException | StackOverflowError invalid) {
      // Report only the line and column of the error. The parser's own message is left out, because
      // it quotes the invalid line, which may contain a password.
      String place =
          invalid instanceof MarkedYamlEngineException marked
              ? marked
                  .getProblemMark()
                  .map(mark ->
                      " at line %d, column %d".formatted(mark.getLine() + 1, mark.getColumn() + 1))
                  .orElse("")
              : "";
      throw CommandException.usage(
          "[%s] is not valid YAML%s".formatted(file, place),
          "indent with spaces, render templates first, and single-quote values that start with * @ , or contain a backslash");
    }
  }

  /**
   * Converts a resource to connector JSON. It builds the text by hand, so that a key that occurs
   * twice is kept twice, and {@code ConnectorCheck} can report it.
   */
  private String json(Node resource) {
    Optional<Node> spec = child(resource, "spec");
    List<String> members = new ArrayList<>();
    for (NodeTuple entry :
        spec.flatMap(node -> child(node, "config")).map(this::merged).orElse(List.of())) {
      // Skip connector.class, because Strimzi ignores that key in spec.config. Strimzi takes the
      // class from spec.class, which is added below.
      if (!key(entry).equals("connector.class")) {
        members.add(Json.text(key(entry)) + ":" + value(entry.getValueNode()));
      }
    }
    spec.flatMap(node -> child(node, "class"))
        .ifPresent(type -> members.add("\"connector.class\":" + value(type)));
    String name = text(child(resource, "metadata").flatMap(node -> child(node, "name")));
    return "{\"name\":%s,\"config\":{%s}}".formatted(Json.text(name), String.join(",", members));
  }

  /**
   * Returns the entries of a YAML mapping, including those that the merge key {@code <<} adds from
   * other mappings.
   */
  private List<NodeTuple> merged(Node mapping) {
    visit(1 + (int) entries(mapping).count());
    if (mapping instanceof MappingNode map && map.getFlowStyle() == FlowStyle.FLOW) {
      entries(mapping).map(NodeTuple::getValueNode).forEach(this::requireValue);
    }
    List<NodeTuple> entries =
        entries(mapping)
            .filter(entry -> !key(entry).equals("<<"))
            .collect(Collectors.toCollection(ArrayList::new));
    Set<String> keys =
        entries.stream().map(StrimziFile::key).collect(Collectors.toCollection(HashSet::new));
    child(mapping, "<<").stream()
        .flatMap(source -> source instanceof SequenceNode ? elements(source) : Stream.of(source))
        .filter(source -> !source.isRecursive())
        .flatMap(source -> merged(source).stream())
        .filter(entry -> keys.add(key(entry)))
        .forEach(entries::add);
    return entries;
  }

  /** Names only the line, because {@code {password:secret}} is one key without a value. */
  private void requireValue(Node value) {
    if (value instanceof ScalarNode scalar && scalar.isPlain() && scalar.getValue().isEmpty()) {
      throw CommandException.usage(
          "[%s] has a key without a value at line %d"
              .formatted(file, value.getStartMark().orElseThrow().getLine() + 1),
          "put a space after each colon, and quote values that contain a comma");
    }
  }

  private static Stream<NodeTuple> entries(Node node) {
    return node instanceof MappingNode mapping ? mapping.getValue().stream() : Stream.empty();
  }

  private static Stream<Node> elements(Node node) {
    return node instanceof SequenceNode sequence ? sequence.getValue().stream() : Stream.empty();
  }

  private static Optional<Node> child(Node node, String key) {
    return entries(node)
        .filter(entry -> key(entry).equals(key))
        .map(NodeTuple::getValueNode)
        .reduce((first, last) -> last);
  }

  private static String key(NodeTuple entry) {
    return text(Optional.of(entry.getKeyNode()));
  }

  private static String text(Optional<Node> node) {
    return node.orElse(null) instanceof ScalarNode scalar ? scalar.getValue() : "";
  }

  private static String value(Node node) {
    return node instanceof ScalarNode scalar && !scalar.getTag().equals(Tag.NULL)
        ? Json.text(scalar.getValue())
        : "null";
  }
}
