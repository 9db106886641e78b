package org.outboxconnect.monitor.internal.config;

import static java.util.Objects.requireNonNullElse;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.outboxconnect.diagnosis.internal.forecast.Limits;
import org.outboxconnect.diagnosis.internal.watch.OutboxMode;
import org.outboxconnect.diagnosis.internal.watch.OutboxWatch;

/**
 * Reads the configuration keys below {@code servers}. Each call of a {@link Section} method reads
 * one key, and also declares that key's syntax and its text for the reference documentation.
 */
final class ServerReader {

  private ServerReader() {}

  static ServerConfig read(Section section) {
    String name =
        section.optional(
            "name",
            ValueSyntax.TEXT,
            "Unique name; the `server` metric label. Default: `host/database`.");
    AccessReader.Result login = AccessReader.read(section);
    SlotSelection slots = section.group("slots", "Which slots to monitor.", ServerReader::slots);
    Limits limits =
        new Limits(
            section.optional(
                "wal-volume-size",
                ValueSyntax.SIZE,
                "Size of the WAL volume, which SQL cannot report. A forecast needs this or"
                    + " `max_slot_wal_keep_size`. The outboxes' pending rows count against it, because"
                    + " tables and WAL usually share a disk."),
            section.optional(
                "provider-idle-limit",
                ValueSyntax.duration("1m", "365d"),
                "How long your provider keeps an inactive slot. Neon drops it after about 40 hours."));
    Duration walDirectoryInterval =
        section.value(
            "wal-directory-interval",
            ValueSyntax.duration("1s", "1d"),
            "60s",
            "How often the WAL directory is measured, which is the most expensive query.");
    List<OutboxWatch> outboxes =
        section.groups(
            "outboxes",
            "Outboxes that `outbox_registry` does not describe. The others are discovered.",
            outbox -> outbox(outbox, slots),
            "table",
            outbox -> outbox.schema() + "." + outbox.table());
    CanaryConfig canary =
        section.optionalGroup(
            "canary",
            "Measures how long the connector takes to confirm the current end of WAL. Off by"
                + " default. It relies on the connector's heartbeat, and writes nothing unless"
                + " `prefix` or `kafka` is set.",
            group -> canary(group, slots));
    if (login.access().isStore()
        && (canary != null || !outboxes.isEmpty() || !slots.expected().isEmpty())) {
      section.problem(
          "url",
          "PostgreSQL, for canary, outboxes and slots.expected",
          "another database",
          "remove those keys; its outboxes are discovered");
    }
    return new ServerConfig(
        requireNonNullElse(name, login.defaultName()),
        login.access(),
        slots,
        outboxes,
        limits,
        walDirectoryInterval,
        canary);
  }

  private static SlotSelection slots(Section section) {
    return new SlotSelection(
        section.values("include", ValueSyntax.SLOT_PATTERN, List.of("*"), "Slots to monitor."),
        section.values("exclude", ValueSyntax.SLOT_PATTERN, List.of(), "Included slots to ignore."),
        Set.copyOf(
            section.values(
                "expected",
                ValueSyntax.SLOT,
                List.of(),
                "Slots that must exist. They are always monitored, and a missing one raises an"
                    + " alert. If this list is set, any other included slot raises a warning.")));
  }

  private static OutboxWatch outbox(Section section, SlotSelection slots) {
    String schema = section.value("schema", ValueSyntax.TEXT, "public", "Schema name, unquoted.");
    String table = section.value("table", ValueSyntax.TEXT, "outbox", "Table name, unquoted.");
    OutboxMode mode =
        section.value(
            "mode",
            ValueSyntax.oneOf(List.of(OutboxMode.values())),
            "transient",
            "`transient` and `retained` are write modes that CDC relays. `polling`"
                + " uses no slot. `one-table` is the one-table setup, in either write mode.");
    String slot =
        section.optional(
            "slot", ValueSyntax.SLOT, "The relay's slot. Required unless `mode` is `polling`.");
    String publication =
        section.optional(
            "publication",
            ValueSyntax.TEXT,
            "The connector's publication, which must cover the table.");
    boolean polled = mode == OutboxMode.POLLING;
    if (polled && slot != null) {
      section.problem("slot", "no slot in mode polling", "a slot", "correct mode or remove slot");
    } else if (!polled && slot == null) {
      section.problem(
          "slot", "a slot unless mode is polling", "nothing", "correct mode or add slot");
    } else if (slot != null) {
      requireSelected(section, "slot", slot, slots);
    }
    return new OutboxWatch(
        schema, table, mode, polled ? null : requireNonNullElse(slot, ""), publication);
  }

  private static CanaryConfig canary(Section section, SlotSelection selection) {
    Duration interval =
        section.value("interval", ValueSyntax.duration("1s", "1d"), "60s", "How often to measure.");
    List<String> slots =
        section.values(
            "slots", ValueSyntax.SLOT, null, "Logical slots of this database to measure.");
    String prefix =
        section.value(
            "prefix",
            ValueSyntax.TEXT,
            "outbox-canary",
            "If this or `kafka` is set, the canary writes a logical decoding message with this"
                + " prefix. **Every slot of the database receives it.** For `kafka`, add it to the"
                + " connector's `message.prefix.include.list`.");
    CanaryConfig.Kafka kafka =
        section.optionalGroup(
            "kafka",
            "Also measures when the message reaches Kafka. Needs exactly one slot, and"
                + " `kafka-clients` in the directory `lib` next to the jar.",
            ServerReader::kafka);
    slots.forEach(slot -> requireSelected(section, "slots", slot, selection));
    if (kafka != null && slots.size() > 1) {
      section.problem(
          "slots",
          "one slot when kafka is set",
          slots.size() + " slots",
          "measure the others without kafka, in a second entry of servers");
    }
    boolean writes = section.has("prefix") || kafka != null;
    return new CanaryConfig(interval, Set.copyOf(slots), writes ? prefix : "", kafka);
  }

  private static CanaryConfig.Kafka kafka(Section section) {
    Path properties =
        section.required(
            "properties-file",
            ValueSyntax.FILE,
            "Kafka consumer properties: `bootstrap.servers` and any security settings.");
    return new CanaryConfig.Kafka(
        section.secretFile("properties-file", properties, ValueSyntax.SECRET).file(),
        section.required(
            "topic",
            ValueSyntax.TEXT,
            "Topic of the messages. Debezium uses `<topic.prefix>.message`."));
  }

  static void requireSelected(Section section, String key, String slot, SlotSelection slots) {
    if (!slot.isEmpty() && !slots.selects(slot)) {
      section.problem(
          key,
          "a monitored slot",
          "[%s], which the server's slots settings exclude".formatted(slot),
          "correct the name, or add it to slots.expected");
    }
  }
}
