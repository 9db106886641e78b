package org.outboxconnect.monitor.connect;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.monitor.sample.Capture;
import org.outboxconnect.monitor.sample.Lsn;

/** What the monitor needs of a connector's settings. It keeps only keys that hold no secret. */
record ConnectorSettings(ConnectorModel model) {

  static final ConnectorSettings UNKNOWN = new ConnectorSettings(Json.EMPTY);

  static final Set<String> KEYS =
      Stream.concat(
              Stream.of(
                  "connector.class",
                  "slot.name",
                  "database.hostname",
                  "database.port",
                  "database.dbname",
                  "topic.prefix",
                  "lsn.flush.mode",
                  "flush.lsn.source"),
              Capture.KEYS.stream())
          .collect(Collectors.toUnmodifiableSet());

  ConnectorSettings(Json json) {
    this(
        new ConnectorModel(
            json.fields().keySet().stream()
                .collect(Collectors.toMap(key -> key, key -> json.text(key, "").strip()))));
  }

  /**
   * The slot name; null if there is none, or if the setting is a config provider reference, which
   * only the worker can resolve.
   */
  @Nullable String knownSlot() {
    return model.slot().isEmpty() || ConnectorModel.isReference(model.slot()) ? null : model.slot();
  }

  /**
   * Whether both connectors name the same slot, host and port, compared as text. The class is
   * ignored, because connectors of different classes compete for a slot too.
   */
  boolean hasSameSlotAs(ConnectorSettings other) {
    return !model.slot().isEmpty()
        && List.of(model.slot(), model.host(), model.port())
            .equals(List.of(other.model.slot(), other.model.host(), other.model.port()));
  }

  /**
   * Whether the connector confirms to its slot only the LSNs that Connect has stored as offsets.
   * With Debezium's other flush modes, the slot may be ahead of the offsets.
   */
  boolean confirmsByOffsets() {
    return model.kind() == ConnectorModel.Kind.CDC
        || (!model.isPolling()
            && model.setting("lsn.flush.mode", "connector").equalsIgnoreCase("connector")
            && !model.setting("flush.lsn.source", "true").equalsIgnoreCase("false"));
  }

  /** Returns the LSN up to which the connector may confirm, given its {@code /offsets} response. */
  Optional<Lsn> committed(Json response) {
    List<Json> partitions = response.get("offsets").elements();
    return partitions.stream()
        .filter(
            each ->
                model.resumesFrom(each.get("partition").get("server").text(), partitions.size()))
        // Take the LSN of the newest commit or, before the first commit, of the newest change.
        .flatMap(each -> Stream.of("lsn_commit", "lsn_proc").map(each.get("offset")::number))
        // 0 is not a WAL position. OutboxCdcSource stores it for its first fallback rows.
        .filter(lsn -> lsn > 0)
        .findFirst()
        .map(Lsn::new);
  }

  /**
   * The settings that decide what a {@code PostgresConnector} captures; null for any other
   * connector.
   */
  @Nullable Capture capture() {
    return model.isDebezium() ? Capture.of(model) : null;
  }
}
