package org.outboxconnect.compatibility;

import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;

/** The outboxes that the release sets up in {@link UpgradeIT}. */
enum Outbox {
  DEFAULT("public", "outbox", "outbox", 1, "order", "TRANSIENT", "RETAINED"),
  CUSTOM(
      "billing",
      "invoice_events",
      "invoices",
      1,
      "invoice",
      "TRANSIENT",
      "RETAINED",
      "WAL_MESSAGE"),
  SHARDED("shipping", "shipment_events", "shipments", 2, "shipment", "TRANSIENT", "RETAINED"),
  POLLED("public", "mail_events", "", 0, "mail", "RETAINED");

  static final List<Outbox> WITH_SLOTS = List.of(DEFAULT, CUSTOM, SHARDED);

  /** One for each kind of relay, if the release has explicit topics. */
  static final List<Outbox> WITH_EXPLICIT_TOPIC = List.of(SHARDED, POLLED);

  final String schema;
  final String table;

  /** Also the name of the publication. */
  final String slot;

  /** Zero for an outbox without a slot. */
  final int shards;

  final String aggregateType;

  @SuppressWarnings("ImmutableEnumChecker") // List.of
  final List<String> modes;

  Outbox(
      String schema, String table, String slot, int shards, String aggregateType, String... modes) {
    this.schema = schema;
    this.table = table;
    this.slot = slot;
    this.shards = shards;
    this.aggregateType = aggregateType;
    this.modes = List.of(modes);
  }

  String qualifiedName() {
    return schema + "." + table;
  }

  /** For those in {@link #WITH_EXPLICIT_TOPIC}. */
  String explicitTopic() {
    return aggregateType + Topics.EXPLICIT;
  }

  /** The slot of each shard. */
  List<String> slots() {
    return shards == 1
        ? List.of(slot)
        : IntStream.range(0, shards).mapToObj(shard -> slot + "_" + shards + "_" + shard).toList();
  }

  /** One event for each of several aggregates per write mode, so that every shard gets some. */
  List<Event> events() {
    return modes.stream()
        .flatMap(mode -> IntStream.range(0, 4).mapToObj(number -> event(mode, mode + "-" + number)))
        .toList();
  }

  Event event(String mode, String aggregateId) {
    return new Event(
        UUID.randomUUID(), qualifiedName(), mode, aggregateType, aggregateId, Event.PAYLOAD);
  }
}
