package org.outboxconnect.client.consumer.internal.pruning;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/** One partition as Kafka keeps it: segments that end by timestamps, and go by timestamps. */
final class LogModel {

  private final long retention;
  private final long segment;
  private final Deque<Segment> segments = new ArrayDeque<>();
  private long end;

  LogModel(long retention, long segment) {
    this.retention = retention;
    this.segment = segment;
  }

  /** One record. */
  record Entry(long offset, int id, long timestamp) {}

  private static final class Segment {
    final long first;
    long largest;
    final List<Entry> entries = new ArrayList<>();

    Segment(long first) {
      this.first = first;
      this.largest = first;
    }
  }

  void append(int id, long timestamp) {
    if (segments.isEmpty() || timestamp - segments.getLast().first > segment) {
      segments.addLast(new Segment(timestamp));
    }
    Segment active = segments.getLast();
    active.largest = Math.max(active.largest, timestamp);
    active.entries.add(new Entry(end++, id, timestamp));
  }

  /** What the broker does at each check interval, also with the segment that it writes to. */
  void deleteOld(long now) {
    while (!segments.isEmpty() && now - segments.getFirst().largest > retention) {
      segments.removeFirst();
    }
  }

  List<Entry> readable() {
    return segments.stream().flatMap(segment -> segment.entries.stream()).toList();
  }

  long start() {
    return segments.isEmpty() ? end : segments.getFirst().entries.get(0).offset();
  }

  long end() {
    return end;
  }
}
