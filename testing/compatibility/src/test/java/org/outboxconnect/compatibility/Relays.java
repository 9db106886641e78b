package org.outboxconnect.compatibility;

import static org.outboxconnect.compatibility.Backoff.await;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;
import org.outboxconnect.stack.connect.ConnectRest;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.connect.ConnectorStatus;

/** The released connector files on a worker. Both the plugin and the files can be replaced. */
final class Relays {

  private static final AtomicInteger INSTANCES = new AtomicInteger();
  private static final String CONVERTER = "org.outboxconnect.connect.OutboxConverter";
  private static final String GUARD_LIMIT = "transforms.guard.payload.max.bytes";

  /** Of each connector's name, because offsets outlive a connector. */
  private final String prefix = "run" + INSTANCES.incrementAndGet() + "-";

  private final Release release;
  private final List<ConnectorFile> cdc;
  private final ConnectorFile polling;
  private Worker worker;

  Relays(Release release, Worker worker) {
    this.release = release;
    this.worker = worker;
    cdc =
        cdcConnectors(
            this::released,
            release.keepsRows() ? "outbox-cdc.json" : "outbox-cdc-wal-message.json",
            release == Release.V0_1_0 ? Relays::listingTable : (outbox, file) -> file);
    polling =
        withExplicitTopic(Outbox.POLLED, released("outbox-polling.json"))
            .named(prefix + "polling")
            .with("database.user", "poller")
            .with("table", Outbox.POLLED.qualifiedName());
  }

  private List<ConnectorFile> cdcConnectors(
      Function<String, ConnectorFile> presets,
      String presetForMessages,
      BiFunction<Outbox, ConnectorFile, ConnectorFile> tables) {
    List<ConnectorFile> connectors = new ArrayList<>();
    connectors.add(presets.apply("outbox-cdc.json"));
    connectors.add(
        tables
            .apply(Outbox.CUSTOM, reading(Outbox.CUSTOM.slot, presets.apply(presetForMessages)))
            .with("transforms.guard.on.violation", "quarantine")
            .with(GUARD_LIMIT, String.valueOf(Event.PAYLOAD_LIMIT)));
    for (String slot : Outbox.SHARDED.slots()) {
      ConnectorFile shard = reading(slot, presets.apply("outbox-cdc-sharded.json"));
      connectors.add(withExplicitTopic(Outbox.SHARDED, tables.apply(Outbox.SHARDED, shard)));
    }
    return connectors.stream().map(file -> file.named(prefix + file.name())).toList();
  }

  private ConnectorFile withExplicitTopic(Outbox outbox, ConnectorFile file) {
    if (!release.isAtLeast(Release.V0_4_0)) {
      return file;
    } else if (outbox == Outbox.POLLED) {
      return file.with("key.converter", CONVERTER).with("explicit.topics", outbox.explicitTopic());
    }
    return file.with("key.converter", CONVERTER)
        .with("transforms", file.value("transforms") + ",record")
        .with("transforms.record.type", "org.outboxconnect.smt.OutboxRecord")
        .with("transforms.guard.explicit.topics", outbox.explicitTopic());
  }

  /** The default outbox and the polled one park an oversized event, if the release can. */
  void create() {
    String limit = String.valueOf(Event.PAYLOAD_LIMIT);
    for (ConnectorFile connector : cdc) {
      boolean parks = connector.equals(cdc.get(0)) && release.isAtLeast(Release.V0_5_0);
      rest().create(parks ? connector.with(GUARD_LIMIT, limit) : connector);
    }
    rest().create(polling.with("payload.max.bytes", limit));
    all().forEach(connector -> rest().awaitRunning(connector.name()));
  }

  /** A task reads the schema when it starts. */
  void restartOneOfEachKind() {
    for (ConnectorFile connector : List.of(cdc.get(0), polling)) {
      rest().restartTasks(connector.name());
    }
  }

  /** Ends all tasks, as a shutdown of the worker does. */
  StoredConnectors shutDown() {
    StoredConnectors stored = StoredConnectors.read(worker, prefix);
    worker.deleteConnectors();
    Database admin = new Database(Servers.postgres().dataSource());
    await("the end of the relays' sessions")
        .atMost(UpgradeIT.TIMEOUT)
        .until(() ->
            admin
                .column("SELECT 1 FROM pg_stat_activity WHERE usename IN ('relay', 'poller')")
                .isEmpty());
    return stored;
  }

  /** The worker reads the connectors and their offsets from Kafka. */
  void restartOn(Worker next, StoredConnectors stored) throws Exception {
    worker = next;
    (next == Worker.current() ? stored.withoutOutboxMessage() : stored).writeTo(worker);
    await("the stored connectors")
        .atMost(UpgradeIT.TIMEOUT)
        .until(() -> rest().get("/connectors").size() == all().size());
  }

  void stopCdc() {
    cdc.forEach(connector -> rest().stop(connector.name()));
  }

  /** Keeps names and offsets, and returns when OutboxCdcSource has stored an offset for each. */
  void switchToCurrentPresets() {
    for (ConnectorFile preset :
        cdcConnectors(this::current, "outbox-cdc.json", (outbox, file) -> file)) {
      rest().put(preset);
      rest().resume(preset.name());
    }
    await("offsets of OutboxCdcSource")
        .atMost(UpgradeIT.TIMEOUT)
        .until(() -> areOfOutboxCdcSource(offsets()));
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
      for (JsonNode key : rest().validate(withoutOutboxMessage(connector)).required("configs")) {
        key.path("value")
            .path("errors")
            .forEach(error -> errors.add(connector.name() + ": " + error.asText()));
      }
    }
    return errors;
  }

  private static ConnectorFile withoutOutboxMessage(ConnectorFile file) {
    return file.keys().contains("transforms.message.type")
        ? file.with("transforms", file.value("transforms").replace("message,", ""))
            .without("transforms.message.type")
        : file;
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

  /**
   * Waits for all tasks, even after one has failed. A worker that is still reading the records of
   * {@link #restartOn} can start a task before it knows the task's settings, and then restarts it.
   */
  void awaitRunning() {
    for (ConnectorFile connector : all()) {
      await("connector " + connector.name())
          .atMost(UpgradeIT.TIMEOUT)
          .ignoreExceptions() // The status is not found at first.
          .until(() -> rest().status(connector.name()), ConnectorStatus::running);
    }
  }

  private List<ConnectorFile> all() {
    return Stream.concat(cdc.stream(), Stream.of(polling)).toList();
  }

  private ConnectRest rest() {
    return worker.rest();
  }

  private ConnectorFile released(String file) {
    return Worker.read(release.path("connector-configs/" + file));
  }

  private ConnectorFile current(String file) {
    return Worker.read(Current.path("connector-configs/" + file));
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

  /** The name under which a connector of this run is registered. */
  String nameOf(String connector) {
    return prefix + connector;
  }
}
