package org.outboxconnect.compatibility;

import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;
import org.outboxconnect.stack.EmbeddedStack;
import org.outboxconnect.stack.connect.ConnectRest;
import org.outboxconnect.stack.connect.ConnectorFile;

/** The released connector files on a worker. Both the plugin and the files can be replaced. */
final class Relays {

  private final Release release;
  private final EmbeddedStack stack;
  private final Path plugins;
  private final List<ConnectorFile> cdc;
  private final ConnectorFile polling;

  Relays(Release release, EmbeddedStack stack, Path plugins) {
    this.release = release;
    this.stack = stack;
    this.plugins = plugins;
    cdc =
        cdcConnectors(
            this::released,
            release == Release.FIRST ? Relays::listingTable : (outbox, file) -> file);
    polling =
        released("outbox-polling.json")
            .with("database.user", "poller")
            .with("table", Outbox.POLLED.qualifiedName());
  }

  private static List<ConnectorFile> cdcConnectors(
      Function<String, ConnectorFile> presets,
      BiFunction<Outbox, ConnectorFile, ConnectorFile> tables) {
    List<ConnectorFile> connectors = new ArrayList<>();
    connectors.add(presets.apply("outbox-cdc.json"));
    connectors.add(
        tables
            .apply(
                Outbox.CUSTOM,
                reading(Outbox.CUSTOM.slot, presets.apply("outbox-cdc-wal-message.json")))
            .with("transforms.guard.on.violation", "quarantine")
            .with("transforms.guard.payload.max.bytes", String.valueOf(Event.PAYLOAD_LIMIT)));
    for (String slot : Outbox.SHARDED.slots()) {
      connectors.add(
          tables.apply(Outbox.SHARDED, reading(slot, presets.apply("outbox-cdc-sharded.json"))));
    }
    return connectors;
  }

  /** Makes {@code archive} the only content of the plugin folder. */
  static void installPlugin(Path archive, Path plugins) throws IOException {
    try (Stream<Path> old = Files.walk(plugins)) {
      for (Path file :
          old.filter(path -> !path.equals(plugins)).sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
    try (FileSystem zip = FileSystems.newFileSystem(archive);
        Stream<Path> entries = Files.walk(zip.getPath(""))) {
      for (Path entry : entries.filter(Files::isRegularFile).toList()) {
        Path target = plugins.resolve(entry.toString());
        Files.createDirectories(target.getParent());
        Files.copy(entry, target);
      }
    }
  }

  void create() {
    cdc.forEach(rest()::create);
    rest().create(polling.with("payload.max.bytes", String.valueOf(Event.PAYLOAD_LIMIT)));
    awaitRunning();
  }

  /** A task reads the schema when it starts. */
  void restartOneOfEachKind() {
    for (ConnectorFile connector : List.of(cdc.get(0), polling)) {
      rest().restartTask(connector.name(), 0);
    }
  }

  void stopWorker() {
    stack.connect().workers().get(0).stop();
  }

  /** The worker reads the connectors and their offsets back from Kafka. */
  void startWorkerWith(Path archive) throws IOException {
    installPlugin(archive, plugins);
    stack.connect().workers().get(0).start();
  }

  /** Keeps names and offsets, and returns when OutboxCdcSource has stored an offset for each. */
  void switchToCurrentPresets() {
    currentPresets().forEach(rest()::put);
    await("offsets of OutboxCdcSource")
        .atMost(UpgradeIT.TIMEOUT)
        .until(() -> areOfOutboxCdcSource(offsets()));
  }

  List<ConnectorFile> currentPresets() {
    return cdcConnectors(this::current, (outbox, file) -> file);
  }

  /** Whether OutboxCdcSource has stored the offset of each CDC connector. */
  boolean areOfOutboxCdcSource(Map<String, JsonNode> offsets) {
    return offsets.values().stream().filter(offset -> offset.has("outbox_source")).count()
        == cdc.size();
  }

  void liftPollingLimit() {
    rest().put(polling);
  }

  /** What the worker's plugin objects to in the connector files. */
  List<String> validationErrors() {
    List<String> errors = new ArrayList<>();
    for (ConnectorFile connector : all()) {
      for (JsonNode key : rest().validate(connector).required("configs")) {
        key.path("value")
            .path("errors")
            .forEach(error -> errors.add(connector.name() + ": " + error.asText()));
      }
    }
    return errors;
  }

  /** The stored offsets, by connector name and source partition. */
  Map<String, JsonNode> offsets() {
    Map<String, JsonNode> offsets = new TreeMap<>();
    for (ConnectorFile connector : all()) {
      for (JsonNode entry : rest().offsets(connector.name()).findParents("partition")) {
        offsets.put(connector.name() + " " + entry.get("partition"), entry.get("offset"));
      }
    }
    return offsets;
  }

  Map<String, JsonNode> awaitOffsets() {
    return await("an offset per connector")
        .atMost(UpgradeIT.TIMEOUT)
        .until(this::offsets, offsets -> offsets.size() == all().size());
  }

  void awaitRunning() {
    all().forEach(connector -> rest().awaitRunning(connector.name()));
  }

  private List<ConnectorFile> all() {
    return Stream.concat(cdc.stream(), Stream.of(polling)).toList();
  }

  private ConnectRest rest() {
    return stack.connect().rest();
  }

  private ConnectorFile released(String file) {
    return ConnectorFile.read(release.path("connector-configs/" + file))
        .secretsFolder(stack.secretsFolder());
  }

  private ConnectorFile current(String file) {
    return ConnectorFile.read(Current.path("connector-configs/" + file))
        .secretsFolder(stack.secretsFolder());
  }

  private static ConnectorFile reading(String slot, ConnectorFile file) {
    return file.named(slot)
        .with("topic.prefix", slot)
        .with("slot.name", slot)
        .with("publication.name", slot);
  }

  private static ConnectorFile listingTable(Outbox outbox, ConnectorFile file) {
    return file.with("table.include.list", outbox.schema + "\\." + outbox.table);
  }
}
