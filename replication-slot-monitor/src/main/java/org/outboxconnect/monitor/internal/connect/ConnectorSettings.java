package org.outboxconnect.monitor.internal.connect;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.contract.internal.postgresql.PossibleGap;
import org.outboxconnect.diagnosis.internal.sample.Capture;
import org.outboxconnect.diagnosis.internal.sample.Lsn;

/**
 * The part of a connector's configuration that the monitor needs. None of the settings in this
 * record holds a secret.
 */
record ConnectorSettings(ConnectorModel model) {

  static final ConnectorSettings UNKNOWN = new ConnectorSettings(Json.EMPTY);

  /** The fields in which an offset keeps a possible gap. */
  static final Set<String> GAP_FIELDS = PossibleGap.ofMicros(0, 0).toOffset().keySet();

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
   * Whether both connectors name the same slot, host and port, compared as text. The setting {@code
   * connector.class} is ignored, because connectors of different classes compete for a slot too.
   */
  boolean hasSameSlotAs(ConnectorSettings other) {
    return !model.slot().isEmpty()
        && List.of(model.slot(), model.host(), model.port())
            .equals(List.of(other.model.slot(), other.model.host(), other.model.port()));
  }

  /**
   * Whether the connector confirms to its slot only the LSNs that Connect has stored as offsets.
   * This holds for our own connectors, and for Debezium with the default values of {@code
   * lsn.flush.mode} and {@code flush.lsn.source}. With other values, the slot's confirmed LSN is
   * independent of the stored offsets, and may be ahead of them.
   */
  boolean confirmsByOffsets() {
    return model.kind() == ConnectorModel.Kind.CDC
        || model.isOneTable()
        || (!model.isPolling()
            && model.setting("lsn.flush.mode", "connector").equalsIgnoreCase("connector")
            && !model.setting("flush.lsn.source", "true").equalsIgnoreCase("false"));
  }

  /**
   * Extracts the connector's stored offset from the response of Kafka Connect's {@code /offsets}
   * endpoint. That offset is the highest LSN that the connector may confirm to its slot.
   */
  Optional<Lsn> committed(Json response) {
    return offsets(response)
        // Prefer lsn_commit, the LSN of the newest commit that the connector has read. Before the
        // first commit, use lsn_proc, the LSN of the newest change.
        .flatMap(each -> Stream.of("lsn_commit", "lsn_proc").map(each::number))
        // Skip 0, which is not a WAL position. A missing field reads as 0, and OutboxCdcSource also
        // stores 0 as the offset of the first events that it reads from the table.
        .filter(lsn -> lsn > 0)
        .findFirst()
        .map(Lsn::new);
  }

  /** Extracts the possible gap that {@code OneTableOutboxSource} keeps in its stored offset. */
  Optional<PossibleGap> gap(Json response) {
    return offsets(response)
        .map(
            offset ->
                GAP_FIELDS.stream()
                    .filter(offset.fields()::containsKey)
                    .collect(Collectors.toMap(field -> field, offset::number)))
        .flatMap(fields -> PossibleGap.inOffset(fields).stream())
        .findFirst();
  }

  private Stream<Json> offsets(Json response) {
    List<Json> partitions = response.get("offsets").elements();
    return partitions.stream()
        .filter(
            each ->
                model.resumesFrom(each.get("partition").get("server").text(), partitions.size()))
        .map(each -> each.get("offset"));
  }

  /** The settings that decide what the connector captures; null if its class has none. */
  @Nullable Capture capture() {
    return Capture.of(model);
  }
}
