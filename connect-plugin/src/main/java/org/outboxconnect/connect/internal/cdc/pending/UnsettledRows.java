package org.outboxconnect.connect.internal.cdc.pending;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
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

  /** The rows of some records. Batches are compared by identity. */
  static final class Batch {
    final List<SettleStore.Acknowledged> rows = new ArrayList<>();

    /** The rows' positions by outbox. Each page that is read asks for those of all batches. */
    private final Map<String, long[]> positions = new HashMap<>();

    private Position first = Position.NONE;

    Batch(List<? extends SourceRecord> records) {
      for (SourceRecord record : records) {
        RowKey key = CdcEvent.rowKeyOf(record);
        if (key != null) {
          Position position = Position.of(record);
          first = rows.isEmpty() ? position : first;
          rows.add(new SettleStore.Acknowledged(key, position.transactionId()));
        }
      }
    }

    private Stream<RowKey> keys(String outbox) {
      return rows.stream()
          .map(SettleStore.Acknowledged::key)
          .filter(key -> key.outbox().equals(outbox));
    }

    private long[] positions(String outbox) {
      return positions.computeIfAbsent(
          outbox, name -> keys(name).mapToLong(RowKey::position).toArray());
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
      addAcknowledged(without(records, receipt.records()));
    }
    Batch batch = new Batch(receipt.records());
    if (!batch.rows.isEmpty()) {
      inFlight.add(new Sent(receipt, batch));
    }
  }

  /** Adds the rows of records that Kafka is known to have. */
  synchronized void addAcknowledged(List<? extends SourceRecord> records) {
    addAcknowledged(new Batch(records));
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
    return acknowledged();
  }

  synchronized List<Batch> acknowledged() {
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

  /** Returns the keys of the outbox's unsettled rows. */
  synchronized Set<RowKey> keys(String outbox) {
    return batches().flatMap(batch -> batch.keys(outbox)).collect(Collectors.toSet());
  }

  /** Returns the first positions of the outbox's unsettled rows, up to a limit. */
  synchronized long[] positions(String outbox, long until) {
    return batches()
        .flatMapToLong(batch -> LongStream.of(batch.positions(outbox)))
        .filter(position -> position <= until)
        .toArray();
  }

  private Stream<Batch> batches() {
    return Stream.concat(inFlight.stream().map(Sent::batch), acknowledged.stream());
  }

  /**
   * Returns the position to confirm to the slot, so that the slot keeps the change of every
   * unsettled row. That is the stored offset, unless such a change of this session precedes it.
   */
  synchronized Position confirmable(Position stored, String session) {
    return batches()
        .map(batch -> batch.first)
        .filter(first -> first.isReadBy(session) && first.commitLsn() < stored.commitLsn())
        .min(Comparator.comparingLong(Position::commitLsn))
        .orElse(stored);
  }
}
