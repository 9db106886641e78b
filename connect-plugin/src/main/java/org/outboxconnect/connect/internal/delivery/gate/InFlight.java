package org.outboxconnect.connect.internal.delivery.gate;

import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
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

    private @Nullable Entry previous;
    private @Nullable Entry next;

    Entry(SourceRecord record, long number, Shape shape, boolean isHeartbeat) {
      this.record = record;
      this.number = number;
      this.shape = shape;
      this.isHeartbeat = isHeartbeat;
    }
  }

  /** A linked list in the order of sending. Unlike LinkedList, it removes any entry at once. */
  private static final class Entries {
    private @Nullable Entry first;
    private @Nullable Entry last;

    void add(Entry entry) {
      entry.previous = last;
      if (last == null) {
        first = entry;
      } else {
        last.next = entry;
      }
      last = entry;
    }

    void remove(Entry entry) {
      if (entry.previous == null) {
        first = entry.next;
      } else {
        entry.previous.next = entry.next;
      }
      if (entry.next == null) {
        last = entry.previous;
      } else {
        entry.next.previous = entry.previous;
      }
      entry.previous = null;
      entry.next = null;
    }

    Stream<Entry> stream() {
      return Stream.iterate(first, Objects::nonNull, entry -> entry.next);
    }
  }

  private static final Comparator<Entry> BY_NUMBER = Comparator.comparingLong(each -> each.number);

  private final Entries events = new Entries();
  private final Entries heartbeats = new Entries();
  private final IdentityHashMap<SourceRecord, Entry> byRecord = new IdentityHashMap<>();

  /** Adds an entry whose number is higher than that of all others. */
  void add(Entry entry) {
    kindOf(entry).add(entry);
    byRecord.put(entry.record, entry);
  }

  /** Removes the record, and returns its entry; null if it is not in flight. */
  @Nullable Entry remove(SourceRecord record) {
    Entry entry = byRecord.remove(record);
    if (entry != null) {
      kindOf(entry).remove(entry);
    }
    return entry;
  }

  private Entries kindOf(Entry entry) {
    return entry.isHeartbeat ? heartbeats : events;
  }

  @Nullable Entry get(SourceRecord record) {
    return byRecord.get(record);
  }

  @Nullable Entry oldestEvent() {
    return events.first;
  }

  @Nullable Entry oldest() {
    return Stream.of(events.first, heartbeats.first)
        .filter(Objects::nonNull)
        .min(BY_NUMBER)
        .orElse(null);
  }

  @Nullable Entry newest() {
    return Stream.of(events.last, heartbeats.last)
        .filter(Objects::nonNull)
        .max(BY_NUMBER)
        .orElse(null);
  }

  /**
   * Returns the events in flight that were added to the gate before this entry. Heartbeats are left
   * out.
   */
  Stream<Entry> eventsBefore(Entry entry) {
    return events.stream().takeWhile(each -> each.number < entry.number);
  }

  /** A copy of all entries, in the order of sending. */
  List<Entry> all() {
    return Stream.concat(events.stream(), heartbeats.stream()).sorted(BY_NUMBER).toList();
  }
}
