package org.outboxconnect.connect.internal.cdc.pending;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.CdcEvent;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.delivery.gate.Receipt;

/**
 * The rows that a task has sent, from the moment they are queued until they are settled. Kafka's
 * acknowledgment can arrive after a session has failed, so this object is kept from one session to
 * the next. Thread-safe.
 */
public final class UnsettledRows {

  /** The rows of some records. Batches are compared by identity. */
  static final class Batch {

    final List<RowKey> rows = new ArrayList<>();
    private long lowest = Long.MAX_VALUE;
    private long highest = Long.MIN_VALUE;
    private @Nullable Set<RowKey> index;

    Batch(List<? extends SourceRecord> records) {
      for (SourceRecord record : records) {
        RowKey key = CdcEvent.rowKeyOf(record);
        if (key != null) {
          rows.add(key);
          lowest = Math.min(lowest, key.position());
          highest = Math.max(highest, key.position());
        }
      }
    }

    private boolean contains(RowKey key) {
      if (key.position() < lowest || key.position() > highest) {
        return false;
      } else if (index == null) {
        index = new HashSet<>(rows);
      }
      return index.contains(key);
    }
  }

  private record Sent(Receipt receipt, Batch batch) {}

  private final Deque<Sent> inFlight = new ArrayDeque<>();
  private final Deque<Batch> acknowledged = new ArrayDeque<>();
  private int acknowledgedRows;

  /**
   * Adds the records of a poll. A record that the receipt lacks was left out on purpose, and counts
   * as acknowledged.
   */
  public synchronized void sent(List<SourceRecord> records, Receipt receipt) {
    if (records.size() > receipt.records().size()) {
      addAcknowledged(new Batch(without(records, receipt.records())));
    }
    Batch batch = new Batch(receipt.records());
    if (!batch.rows.isEmpty()) {
      inFlight.add(new Sent(receipt, batch));
    }
  }

  private void addAcknowledged(Batch batch) {
    if (!batch.rows.isEmpty()) {
      acknowledged.add(batch);
      acknowledgedRows += batch.rows.size();
    }
  }

  /** Returns the records that are not in {@code some}, which is a subsequence of them. */
  @SuppressWarnings("ReferenceEquality") // Two distinct records can be equal.
  private static List<SourceRecord> without(List<SourceRecord> all, List<SourceRecord> some) {
    List<SourceRecord> others = new ArrayList<>(all.size() - some.size());
    int matched = 0;
    for (SourceRecord record : all) {
      if (matched < some.size() && some.get(matched) == record) {
        matched++;
      } else {
        others.add(record);
      }
    }
    return others;
  }

  /**
   * Notes the oldest batches that Kafka has acknowledged, and returns how many rows can be settled.
   * It is cheap enough for every poll.
   */
  synchronized int collect() {
    while (!inFlight.isEmpty() && inFlight.getFirst().receipt.isAcknowledged()) {
      addAcknowledged(inFlight.removeFirst().batch);
    }
    return acknowledgedRows;
  }

  /**
   * Notes every acknowledged record, and returns the batches to settle. A stalled partition
   * therefore keeps only its own rows pending, and only its own payloads in memory.
   */
  synchronized List<Batch> collectAll() {
    for (int left = inFlight.size(); left > 0; left--) {
      Sent sent = inFlight.removeFirst();
      Receipt rest = sent.receipt.unacknowledged();
      if (rest.records().size() == sent.receipt.records().size()) {
        inFlight.add(sent);
      } else {
        sent(sent.receipt.records(), rest);
      }
    }
    return List.copyOf(acknowledged);
  }

  synchronized boolean isEmpty() {
    return inFlight.isEmpty() && acknowledged.isEmpty();
  }

  synchronized void settled(List<Batch> batches) {
    for (Batch batch : batches) {
      if (acknowledged.remove(batch)) {
        acknowledgedRows -= batch.rows.size();
      }
    }
  }

  /**
   * Returns a test for the rows after a position that are unsettled now. Only the task's thread may
   * use it.
   */
  synchronized Predicate<RowKey> snapshot(long after) {
    List<Batch> batches =
        Stream.concat(inFlight.stream().map(Sent::batch), acknowledged.stream())
            .filter(batch -> batch.highest > after)
            .toList();
    return key -> {
      for (Batch batch : batches) {
        if (batch.contains(key)) {
          return true;
        }
      }
      return false;
    };
  }
}
