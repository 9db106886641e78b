package org.outboxconnect.connect.internal.delivery;

import static org.outboxconnect.connect.internal.delivery.TopicLimits.OVERHEAD;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.delivery.TopicLimits.Shape;
import org.outboxconnect.relay.internal.engine.Ticker;

/**
 * A queue between the records that a task has read and those that it returns from {@code poll}.
 *
 * <p>The producer goes on sending after a refusal, and does not say which record was refused. A
 * record that its topic might refuse is therefore sent alone: nothing else is in flight until its
 * outcome is known. A topic can also have a window, which limits its bytes in flight and with them
 * the producer's batches. Records never change places, because Connect commits offsets in the order
 * of sending.
 *
 * <p>Thread-safe. Only the task's thread adds, releases and withdraws records.
 */
public final class SendGate {

  /** Compared by identity, because two records can be equal. */
  private static final class Entry {
    final SourceRecord record;
    final Shape shape;

    /** How many records were added before it. */
    final long number;

    /** The number of the poll that has released it. */
    long poll;

    boolean settled;

    Entry(SourceRecord record, long number, Shape shape) {
      this.record = record;
      this.number = number;
      this.shape = shape;
    }
  }

  private final EventInspector inspector;
  private final TopicLimits limits;
  private final Set<String> quarantineTopics;
  private final boolean enabled;
  private final Ticker ticker;

  private final Deque<Entry> waiting = new ArrayDeque<>();

  /** In the order of sending. The first one is never settled; later ones can be. */
  private final Deque<Entry> inFlight = new ArrayDeque<>();

  private final IdentityHashMap<SourceRecord, Entry> byRecord = new IdentityHashMap<>();
  private final TransactionBudget budget = new TransactionBudget();
  private Predicate<SourceRecord> isSuspect = record -> false;
  private long added;
  private long polls;
  private @Nullable Entry alone;
  private boolean transactionEnded;
  private boolean transactional;

  /**
   * @param windows the most bytes in flight, by topic
   * @param quarantineTopics what these accept says nothing about an event's own topic
   * @param enabled false passes all records through
   */
  SendGate(
      EventInspector inspector,
      Map<String, Long> windows,
      Set<String> quarantineTopics,
      boolean enabled,
      Ticker ticker) {
    this.ticker = ticker;
    this.inspector = inspector;
    this.limits = new TopicLimits(windows);
    this.quarantineTopics = quarantineTopics;
    this.enabled = enabled;
  }

  /** See {@link TopicLimits#assumeNothing}. */
  synchronized void assumeNothing(TopicWatch facts) {
    limits.assumeNothing(facts);
  }

  /** Also sends these records alone, and the next ones of topics that have refused a record. */
  synchronized void isolate(Predicate<SourceRecord> suspects, List<String> refusingTopics) {
    isSuspect = suspects;
    limits.distrust(refusingTopics);
  }

  /** Appends records to the queue. The caller must not change the list afterwards. */
  public Receipt add(List<SourceRecord> records) {
    List<Shape> shapes = new ArrayList<>(records.size());
    records.forEach(record -> shapes.add(limits.shapeOf(record, inspector)));
    synchronized (this) {
      for (int i = 0; i < shapes.size(); i++) {
        waiting.add(new Entry(records.get(i), added++, shapes.get(i)));
      }
      return new Receipt(this, added, records);
    }
  }

  /** Whether none of the first records that were added is waiting or in flight. */
  synchronized boolean hasSettled(long records) {
    Entry first = inFlight.isEmpty() ? waiting.peekFirst() : inFlight.getFirst();
    return first == null || first.number >= records;
  }

  synchronized boolean awaitSettled(long records, long maxMillis) throws InterruptedException {
    return await(() -> hasSettled(records), maxMillis);
  }

  /** If false, records are settled only once per transaction interval. */
  public boolean tracksOutcomes() {
    return enabled;
  }

  /** Whether no record is waiting to be released. */
  public synchronized boolean isEmpty() {
    return waiting.isEmpty();
  }

  /**
   * Begins the next poll.
   *
   * @return the records that are still in flight although their transaction has ended
   */
  synchronized List<SourceRecord> beginPoll() {
    polls++;
    if (!transactionEnded) {
      return List.of();
    }
    transactionEnded = false;
    transactional = true;
    return inFlight.stream().filter(entry -> !entry.settled).map(entry -> entry.record).toList();
  }

  /**
   * Waits until the task can go on.
   *
   * @return whether no record is in flight alone, and the first waiting one, if any, can be
   *     released
   */
  public synchronized boolean awaitOpen(long maxMillis) throws InterruptedException {
    return await(() -> alone == null && (waiting.isEmpty() || mayReleaseFirst()), maxMillis);
  }

  /** Takes the records that can be sent now from the head of the queue. */
  synchronized List<SourceRecord> release() {
    // The end of the first poll shows whether the worker uses transactions.
    boolean isLimited = enabled && (transactional || polls == 1);
    long maxBytes = isLimited ? budget.bytes(ticker.nanos()) : Long.MAX_VALUE;
    long bytes = 0;
    List<SourceRecord> records = new ArrayList<>();
    while (alone == null && bytes < maxBytes && mayReleaseFirst()) {
      Entry entry = waiting.removeFirst();
      entry.poll = polls;
      records.add(entry.record);
      bytes += entry.shape.size() + OVERHEAD;
      alone = enabled && inFlight.isEmpty() && isDoubtful(entry) ? entry : null;
      inFlight.add(entry);
      byRecord.put(entry.record, entry);
      limits.useWindow(entry.shape, 1);
    }
    budget.spend(bytes);
    return records;
  }

  private boolean mayReleaseFirst() {
    Entry entry = waiting.peekFirst();
    if (entry == null || !enabled) {
      return entry != null;
    }
    return isDoubtful(entry) ? inFlight.isEmpty() : limits.fitsWindow(entry.shape);
  }

  private boolean isDoubtful(Entry entry) {
    return limits.isDoubtful(entry.shape) || isSuspect.test(entry.record);
  }

  /** Returns the last released records, which Connect has not taken, to the head of the queue. */
  synchronized void takeBack(int count) {
    for (int left = count; left > 0; left--) {
      Entry entry = inFlight.removeLast();
      byRecord.remove(entry.record);
      limits.useWindow(entry.shape, -1);
      waiting.addFirst(entry);
    }
  }

  /** Removes the waiting records that match, and returns them. */
  public synchronized List<SourceRecord> withdraw(Predicate<SourceRecord> unwanted) {
    List<SourceRecord> withdrawn = new ArrayList<>();
    waiting.removeIf(entry -> unwanted.test(entry.record) && withdrawn.add(entry.record));
    return withdrawn;
  }

  /**
   * Ends a record's time in flight.
   *
   * @param metadata null if Kafka refused the record, or an SMT dropped it
   */
  synchronized void settle(SourceRecord record, @Nullable RecordMetadata metadata) {
    Entry entry = byRecord.remove(record);
    if (entry == null) {
      return;
    }
    if (entry == alone && metadata != null && !quarantineTopics.contains(metadata.topic())) {
      limits.accepted(entry.shape);
    }
    limits.useWindow(entry.shape, -1);
    alone = null;
    entry.settled = true;
    while (!inFlight.isEmpty() && inFlight.getFirst().settled) {
      inFlight.removeFirst();
    }
    notifyAll();
  }

  /** Whether the record was released, and is not settled. */
  synchronized boolean isInFlight(SourceRecord record) {
    return byRecord.containsKey(record);
  }

  /** Forgets what a topic has accepted, because its limit may have been lowered. */
  public synchronized void forgetAcceptedSize(String topic) {
    limits.forgetAccepted(topic);
  }

  /** Notes that an exactly-once worker has committed a transaction. */
  synchronized void endTransaction() {
    transactionEnded = true;
  }

  /** The record that is in flight alone. */
  synchronized @Nullable SourceRecord alone() {
    return alone == null ? null : alone.record;
  }

  /** Returns whether no record is in flight alone, after waiting for that. */
  synchronized boolean awaitOutcome(long maxMillis) throws InterruptedException {
    return await(() -> alone == null, maxMillis);
  }

  /** The first of the records in flight, unless the gate is disabled. */
  synchronized @Nullable SourceRecord oldest() {
    return inFlight.isEmpty() || !enabled ? null : inFlight.getFirst().record;
  }

  synchronized boolean isOldestOfLastPoll() {
    return !inFlight.isEmpty() && inFlight.getFirst().poll == polls;
  }

  /** Whether Connect may still owe the outcome of dropped records. */
  synchronized boolean hasTransactionEnded() {
    return transactionEnded;
  }

  /** Whether the worker is known to send in transactions. */
  synchronized boolean isTransactional() {
    return transactional;
  }

  /** The bytes in flight, by topic. */
  synchronized Map<String, Long> bytesInFlight() {
    Map<String, Long> bytes = new HashMap<>();
    byRecord
        .values()
        .forEach(
            entry ->
                bytes.merge(
                    inspector.topic(entry.record), entry.shape.size() + OVERHEAD, Long::sum));
    return bytes;
  }

  private synchronized boolean await(BooleanSupplier condition, long maxMillis)
      throws InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(maxMillis);
    while (!condition.getAsBoolean()) {
      long left = deadline - System.nanoTime();
      if (left <= 0) {
        return false;
      }
      TimeUnit.NANOSECONDS.timedWait(this, left);
    }
    return true;
  }
}
