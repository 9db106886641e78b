package org.outboxconnect.connect.internal.delivery.gate;

import java.util.Collection;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.delivery.gate.TopicLimits.Shape;

/**
 * The records that the task has handed to Connect, and that have no outcome yet. Each record first
 * waits in the task's send queue, the {@link SendGate}, until the gate <i>releases</i> it to
 * Connect. A record has an outcome once Kafka has acknowledged or refused it, or an SMT has dropped
 * it.
 *
 * <p>A record is removed as soon as it has an outcome. The removal does not wait for the outcomes
 * of earlier records, because those records can stay in the producer for hours. Not thread-safe.
 */
final class InFlight {

  /**
   * A record that has been added to the gate. Entries are compared by identity, because two records
   * can be equal.
   */
  static final class Entry {
    final SourceRecord record;
    final Shape shape;
    final boolean isHeartbeat;

    /** How many records were added to the gate before this record. */
    final long number;

    /** The number of the poll in which the gate has released this record. */
    long poll;

    long releasedNanos;

    Entry(SourceRecord record, long number, Shape shape, boolean isHeartbeat) {
      this.record = record;
      this.number = number;
      this.shape = shape;
      this.isHeartbeat = isHeartbeat;
    }
  }

  private static final Comparator<Entry> BY_NUMBER = Comparator.comparingLong(each -> each.number);

  private final NavigableMap<Long, Entry> events = new TreeMap<>();
  private final NavigableMap<Long, Entry> heartbeats = new TreeMap<>();
  private final IdentityHashMap<SourceRecord, Entry> byRecord = new IdentityHashMap<>();

  void add(Entry entry) {
    kindOf(entry).put(entry.number, entry);
    byRecord.put(entry.record, entry);
  }

  /** Removes the record, and returns its entry; null if it is not in flight. */
  @Nullable Entry remove(SourceRecord record) {
    Entry entry = byRecord.remove(record);
    if (entry != null) {
      kindOf(entry).remove(entry.number);
    }
    return entry;
  }

  private NavigableMap<Long, Entry> kindOf(Entry entry) {
    return entry.isHeartbeat ? heartbeats : events;
  }

  @Nullable Entry get(SourceRecord record) {
    return byRecord.get(record);
  }

  @Nullable Entry oldestEvent() {
    return valueOf(events.firstEntry());
  }

  @Nullable Entry oldest() {
    return Stream.of(valueOf(events.firstEntry()), valueOf(heartbeats.firstEntry()))
        .filter(Objects::nonNull)
        .min(BY_NUMBER)
        .orElse(null);
  }

  @Nullable Entry newest() {
    return Stream.of(valueOf(events.lastEntry()), valueOf(heartbeats.lastEntry()))
        .filter(Objects::nonNull)
        .max(BY_NUMBER)
        .orElse(null);
  }

  private static @Nullable Entry valueOf(Map.@Nullable Entry<Long, Entry> numbered) {
    return numbered == null ? null : numbered.getValue();
  }

  /**
   * Returns the events in flight that were added to the gate before this entry. Heartbeats are left
   * out.
   */
  Collection<Entry> eventsBefore(Entry entry) {
    return events.headMap(entry.number).values();
  }

  /** A copy of all entries, in the order of sending. */
  List<Entry> all() {
    return Stream.concat(events.values().stream(), heartbeats.values().stream())
        .sorted(BY_NUMBER)
        .toList();
  }
}
