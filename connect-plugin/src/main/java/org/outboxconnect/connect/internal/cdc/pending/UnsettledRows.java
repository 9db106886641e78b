package org.outboxconnect.connect.internal.cdc.pending;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.CdcEvent;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.store.SettleStore;
import org.outboxconnect.connect.internal.delivery.gate.Receipt;

/**
 * The rows that a task has sent, from the moment they are queued until they are settled. Kafka's
 * acknowledgment can arrive after a session has failed, so this object is kept from one session to
 * the next. Thread-safe.
 */
public final class UnsettledRows {

  /** The acknowledged rows of one batch. Batches are compared by identity. */
  static final class Batch {
    final Position first;
    final List<SettleStore.Acknowledged> rows = new ArrayList<>();

    Batch(Position first) {
      this.first = first;
    }
  }

  private final Deque<Receipt> inFlight = new ArrayDeque<>();
  private final Deque<Batch> acknowledged = new ArrayDeque<>();
  private int acknowledgedRows;

  /**
   * Adds the records of a poll. A record that the receipt lacks was left out on purpose, and counts
   * as acknowledged.
   */
  public synchronized void sent(List<SourceRecord> records, Receipt receipt) {
    addAcknowledged(without(records, receipt.records()));
    if (receipt.records().stream().anyMatch(record -> CdcEvent.rowKeyOf(record) != null)) {
      inFlight.add(receipt);
    }
  }

  /** Adds the rows of records that Kafka is known to have. */
  synchronized void addAcknowledged(List<? extends SourceRecord> records) {
    Batch batch = null;
    for (SourceRecord record : records) {
      RowKey key = CdcEvent.rowKeyOf(record);
      if (key != null) {
        Position position = Position.of(record);
        batch = batch == null ? new Batch(position) : batch;
        batch.rows.add(new SettleStore.Acknowledged(key, position.transactionId()));
      }
    }
    if (batch != null) {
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
    while (!inFlight.isEmpty() && inFlight.getFirst().isAcknowledged()) {
      addAcknowledged(inFlight.removeFirst().records());
    }
    return acknowledgedRows;
  }

  /**
   * Notes every acknowledged record, and returns the batches to settle. A stalled partition
   * therefore keeps only its own rows pending, and only its own payloads in memory.
   */
  synchronized List<Batch> collectAll() {
    for (int left = inFlight.size(); left > 0; left--) {
      Receipt receipt = inFlight.removeFirst();
      Receipt rest = receipt.unacknowledged();
      addAcknowledged(without(receipt.records(), rest.records()));
      if (!rest.isEmpty()) {
        inFlight.add(rest);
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

  /** Returns the keys of the outbox's unsettled rows up to a position. */
  synchronized List<RowKey> keys(String outbox, long until) {
    return Stream.concat(
            inFlight.stream()
                .flatMap(receipt -> receipt.records().stream())
                .map(CdcEvent::rowKeyOf),
            acknowledged.stream()
                .flatMap(batch -> batch.rows.stream())
                .map(SettleStore.Acknowledged::key))
        .filter(key -> key != null && key.position() <= until)
        .map(Objects::requireNonNull)
        .filter(key -> key.outbox().equals(outbox))
        .toList();
  }

  /**
   * Returns the position to confirm to the slot, so that the slot keeps the change of every
   * unsettled row. That is the stored offset, unless such a change of this session precedes it.
   */
  synchronized Position confirmable(Position stored, String session) {
    return Stream.concat(
            inFlight.stream().map(receipt -> Position.of(receipt.records().get(0))),
            acknowledged.stream().map(batch -> batch.first))
        .filter(first -> first.isReadBy(session) && first.commitLsn() < stored.commitLsn())
        .min(Comparator.comparingLong(Position::commitLsn))
        .orElse(stored);
  }
}
