package org.outboxconnect.connect.internal.cdc.change;

import java.nio.charset.StandardCharsets;
import java.util.OptionalInt;
import java.util.regex.Pattern;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.delivery.gate.EventInspector;
import org.outboxconnect.contract.internal.Envelope;
import org.outboxconnect.contract.internal.Limits;
import org.outboxconnect.records.internal.header.SendTimes;
import org.outboxconnect.relay.internal.engine.Partition;

/** Tells the delivery what a {@link CdcEvent} knows. Any other record is usually a heartbeat. */
public final class ChangeInspector implements EventInspector {

  private static final Pattern NOT_IN_NAMES = Pattern.compile("[^\\w.-]");

  @Override
  public long size(SourceRecord record) {
    return record instanceof CdcEvent event ? event.size : 0;
  }

  @Override
  public String topic(SourceRecord record) {
    return record instanceof CdcEvent event ? event.destination() : name(record.topic());
  }

  @Override
  public OptionalInt partition(SourceRecord record, int partitions) {
    if (!(record instanceof CdcEvent event)) {
      return OptionalInt.empty();
    }
    Envelope.Original original = event.original;
    if (original != null && original.partition() != null) {
      return OptionalInt.of(original.partition());
    }
    byte[] key = original == null ? keyOf(event) : original.keyBytes();
    return key == null ? OptionalInt.empty() : OptionalInt.of(Partition.indexOf(key, partitions));
  }

  private static byte @Nullable [] keyOf(CdcEvent event) {
    return event.keyColumn instanceof String key ? key.getBytes(StandardCharsets.UTF_8) : null;
  }

  @Override
  public String aggregate(SourceRecord record) {
    return record instanceof CdcEvent event ? event.aggregateType + " " + event.aggregateId() : "";
  }

  @Override
  public boolean isKeyless(SourceRecord record) {
    return record instanceof CdcEvent event
        && event.original != null
        && event.original.key() == null;
  }

  @Override
  public @Nullable Long timestamp(SourceRecord record) {
    return record instanceof CdcEvent event && event.original != null
        ? SendTimes.timestamp(event.original, event.expiry)
        : null;
  }

  @Override
  public String describe(SourceRecord record) {
    return ChangeEvents.isHeartbeat(record)
        ? "a heartbeat for topic [%s]".formatted(record.topic())
        : EventInspector.super.describe(record);
  }

  @Override
  public String eventId(SourceRecord record) {
    return record instanceof CdcEvent event && event.id != null
        ? name(event.id.toString())
        : "none";
  }

  @Override
  public @Nullable String table(SourceRecord record) {
    return record instanceof CdcEvent event ? event.outbox() : null;
  }

  /** Returns the table that a row's change event comes from, as {@code schema.table}. */
  public static String tableOf(Struct change) {
    Struct source = change.getStruct("source");
    return source.getString("schema") + "." + source.getString("table");
  }

  public static @Nullable Object field(@Nullable Object value, String name) {
    if (!(value instanceof Struct struct)) {
      return null;
    }
    Field field = struct.schema().field(name);
    return field == null ? null : struct.get(field);
  }

  /** Shortens a text, and replaces the characters that a topic's name cannot have. */
  static String name(String text) {
    return NOT_IN_NAMES
        .matcher(text.substring(0, Math.min(text.length(), Limits.TOPIC_LENGTH)))
        .replaceAll("_");
  }
}
