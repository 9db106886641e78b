package org.outboxconnect.operations.internal.replay;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.internal.RecordIds;
import org.outboxconnect.contract.internal.Envelope;
import org.outboxconnect.contract.internal.HeaderNames;
import org.outboxconnect.storeadmin.internal.OutboxAdmin;

/** Decides which records a replay from Kafka sends. */
final class RecordFilter {

  enum Verdict {
    SELECTED,
    /** The record does not match the selection. */
    UNSELECTED,
    /** An earlier replay has sent the record. */
    REPLAYED,
    /**
     * The record has no UUID in the header {@code eventId}. An inbox can then identify it by its
     * offset, so every consumer would take a copy for a new record, and apply it.
     */
    WITHOUT_ID
  }

  /** The event type of a row from {@code OutboxProducer}, whose record has no such header. */
  private static final String PRODUCED = "KafkaRecord";

  private final OutboxAdmin.Selection selection;
  private final Set<UUID> ids;

  RecordFilter(OutboxAdmin.Selection selection) {
    this.selection = selection;
    this.ids =
        requireNonNullElse(selection.ids(), List.<String>of()).stream()
            .map(UUID::fromString)
            .collect(Collectors.toSet());
  }

  /** The IDs that the selection names, if any. */
  Set<UUID> ids() {
    return Set.copyOf(ids);
  }

  Verdict judge(ConsumerRecord<byte[], byte[]> record) {
    if (!hasTime(record.timestamp()) || !hasKey(record.key()) || !hasEventType(record)) {
      return Verdict.UNSELECTED;
    }
    UUID id = RecordIds.eventId(record.headers());
    if (!ids.isEmpty() && !ids.contains(id)) {
      return Verdict.UNSELECTED;
    } else if (record.headers().lastHeader(HeaderNames.REPLAY_ID) != null) {
      return Verdict.REPLAYED;
    }
    return id == null ? Verdict.WITHOUT_ID : Verdict.SELECTED;
  }

  private boolean hasTime(long timestamp) {
    Instant time = Instant.ofEpochMilli(timestamp);
    return (selection.since() == null || !time.isBefore(selection.since()))
        && (selection.until() == null || time.isBefore(selection.until()));
  }

  private boolean hasKey(byte @Nullable [] key) {
    String wanted = selection.aggregateId();
    if (wanted == null) {
      return true;
    }
    return key != null
        && (Arrays.equals(key, wanted.getBytes(UTF_8))
            || wanted.equals(Envelope.aggregateIdOf(key)));
  }

  private boolean hasEventType(ConsumerRecord<byte[], byte[]> record) {
    String wanted = selection.eventType();
    return wanted == null || wanted.equals(eventTypeOf(record));
  }

  static String eventTypeOf(ConsumerRecord<byte[], byte[]> record) {
    return requireNonNullElse(Copies.header(record, HeaderNames.EVENT_TYPE), PRODUCED);
  }
}
