package org.outboxconnect.connect.internal.delivery.gate;

import static java.util.Objects.requireNonNull;
import static org.outboxconnect.connect.internal.delivery.gate.TopicLimits.OVERHEAD;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.delivery.gate.InFlight.Entry;
import org.outboxconnect.connect.internal.delivery.gate.TopicLimits.Shape;
import org.outboxconnect.relay.internal.engine.Ticker;

/**
 * A queue for the records that a task has read. It decides when the task's {@code poll} may return
 * each record to Connect.
 *
 * <p>A record is <i>released</i> when it leaves the queue for Connect. It is then <i>in flight</i>
 * until it is <i>settled</i>, which means that its outcome is known. The gate never reorders
 * records, because Connect commits offsets in the order of sending.
 *
 * <p>When Kafka refuses a record, the producer goes on sending later records, and the task is not
 * told which record was refused. So if a topic might refuse a record, the gate sends that record
 * <i>alone</i>: it releases no later record until that record is settled. No later record can then
 * reach Kafka first, and the task can tell which record a refusal refers to.
 *
 * <p>Before the gate sends a record alone, it normally waits until all earlier records are settled.
 * It stops waiting early if two conditions hold. First, every record in flight was released at
 * least a second ago. Second, no event in flight has the same topic or the same aggregate as the
 * record to be sent alone. {@link Neighbours} explains the second condition.
 *
 * <p>A topic can also have a <i>window</i>, which is a limit on the topic's bytes in flight. The
 * window thereby limits the size of the producer's batches.
 *
 * <p>Thread-safe. Only the task's thread adds, releases and withdraws records, and waits for them.
 */
public final class SendGate {

  /**
   * How long all earlier records must have been in flight before a record can be sent alone without
   * waiting for them.
   */
  private static final long STALLED_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** A record in flight, with its size and the time since its release. */
  public record Sent(SourceRecord record, long bytes, long seconds) {}

  private final EventInspector inspector;
  private final Neighbours neighbours;
  private final TopicLimits limits;
  private final Set<String> quarantineTopics;
  private final boolean enabled;
  private final Ticker ticker;

  private final Deque<Entry> waiting = new ArrayDeque<>();
  private final InFlight inFlight = new InFlight();
  private final TransactionBudget budget = new TransactionBudget();
  private Predicate<SourceRecord> isSuspect = record -> false;
  private long added;
  private long polls;
  private @Nullable Entry alone;

  /** If set, the task's thread waits for this entry, and no other outcome needs to wake it. */
  private @Nullable Entry awaited;

  private boolean transactionEnded;
  private boolean transactional;

  /**
   * @param windows the maximum number of bytes in flight for each topic that has a window
   * @param quarantineTopics the topics to which invalid events are diverted. When Kafka accepts a
   *     record that was sent alone, the gate normally concludes that the event's topic accepts
   *     records of that size. The gate does not draw this conclusion if the record has gone to a
   *     quarantine topic instead of the event's topic.
   * @param enabled if false, the gate releases all records at once, without sending any alone or
   *     applying windows
   */
  public SendGate(
      EventInspector inspector,
      Neighbours neighbours,
      Map<String, Long> windows,
      Set<String> quarantineTopics,
      boolean enabled,
      Ticker ticker) {
    this.ticker = ticker;
    this.inspector = inspector;
    this.neighbours = neighbours;
    this.limits = new TopicLimits(windows);
    this.quarantineTopics = quarantineTopics;
    this.enabled = enabled;
  }

  /**
   * Makes the gate stop assuming that a topic accepts a record just because the record is small.
   * For details, see {@link TopicLimits#assumeNothing}.
   */
  public synchronized void assumeNothing(KnownLimits facts) {
    limits.assumeNothing(facts);
  }

  /**
   * Selects additional records to send alone. The gate continues to send a record alone if its
   * topic might refuse it, for example because of its size.
   *
   * @param suspects selects individual records, such as the event that an earlier task was sending
   *     when it failed
   * @param refusingTopics the topics that have recently refused a record. Their next records are
   *     sent alone, so that another refusal identifies the refused record
   */
  public synchronized void isolate(Predicate<SourceRecord> suspects, List<String> refusingTopics) {
    isSuspect = suspects;
    limits.distrust(refusingTopics);
  }

  /** Appends records to the queue. The caller must not change the list afterwards. */
  public Receipt add(List<SourceRecord> records) {
    List<Shape> shapes = new ArrayList<>(records.size());
    records.forEach(record -> shapes.add(limits.shapeOf(record, inspector)));
    synchronized (this) {
      for (int i = 0; i < shapes.size(); i++) {
        SourceRecord record = records.get(i);
        waiting.add(new Entry(record, added++, shapes.get(i), neighbours.isHeartbeat(record)));
      }
      return new Receipt(this, added, records);
    }
  }

  /**
   * Whether the first {@code records} records that were added to the gate are all settled, so that
   * none of them is waiting or in flight.
   */
  synchronized boolean hasSettled(long records) {
    return hasReleased(records) && isNoneOfFirst(records, inFlight.oldest());
  }

  /** Like {@link #hasSettled(long)}, but heartbeats may still be in flight. */
  synchronized boolean hasSettledEvents(long records) {
    return hasReleased(records) && isNoneOfFirst(records, inFlight.oldestEvent());
  }

  /**
   * Whether no record of a batch is waiting or in flight. {@code end} is the number of records that
   * had been added to the gate, up to and including that batch.
   */
  synchronized boolean hasSettled(List<SourceRecord> batch, long end) {
    return lastInFlight(batch) == null && hasReleased(end);
  }

  /** Searches from the end, because the last record usually settles last. */
  private @Nullable Entry lastInFlight(List<SourceRecord> batch) {
    for (int i = batch.size() - 1; i >= 0; i--) {
      Entry entry = inFlight.get(batch.get(i));
      if (entry != null) {
        return entry;
      }
    }
    return null;
  }

  /** Waits up to the given time for {@link #hasSettled(List, long)}, and returns its result. */
  synchronized boolean awaitSettled(List<SourceRecord> batch, long end, long maxMillis)
      throws InterruptedException {
    try {
      return await(
          () -> {
            awaited = lastInFlight(batch);
            return awaited == null && hasReleased(end);
          },
          maxMillis);
    } finally {
      awaited = null;
    }
  }

  /** Returns the records of a batch that are in flight, or the whole batch while any is waiting. */
  synchronized List<SourceRecord> unsettledAmong(List<SourceRecord> batch, long end) {
    return hasReleased(end) ? batch.stream().filter(this::isInFlight).toList() : batch;
  }

  private boolean hasReleased(long records) {
    return isNoneOfFirst(records, waiting.peekFirst());
  }

  private static boolean isNoneOfFirst(long records, @Nullable Entry entry) {
    return entry == null || entry.number >= records;
  }

  /**
   * Whether the gate learns each record's outcome promptly. The result is false with {@code
   * transaction.boundary=interval}, because Connect then reports the outcomes only once per
   * interval.
   */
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
   * @return the records that are still in flight although their Kafka transaction has ended, which
   *     normally means that an SMT has dropped them
   */
  public synchronized List<SourceRecord> beginPoll() {
    polls++;
    if (!transactionEnded) {
      return List.of();
    }
    transactionEnded = false;
    transactional = true;
    return inFlight.all().stream().map(entry -> entry.record).toList();
  }

  /**
   * Waits up to the given time until the gate is open, so that the task can go on sending.
   *
   * @return whether the gate is open: no record that was sent alone is still in flight, and the
   *     first waiting record, if there is one, can be released
   */
  public synchronized boolean awaitOpen(long maxMillis) throws InterruptedException {
    return await(() -> alone == null && (waiting.isEmpty() || mayReleaseFirst()), maxMillis);
  }

  /**
   * Takes the records that can be sent now from the head of the queue. A record that has to be sent
   * alone is never returned together with other records.
   */
  public synchronized List<SourceRecord> release() {
    // Limit the size of a poll if its records are sent in one Kafka transaction, so that the
    // transaction does not time out. The first poll is always limited, because the gate learns only
    // after that poll whether the worker uses transactions.
    boolean isLimited = enabled && (transactional || polls == 1);
    long maxBytes = isLimited ? budget.bytes(ticker.nanos()) : Long.MAX_VALUE;
    long bytes = 0;
    long now = ticker.nanos();
    List<SourceRecord> records = new ArrayList<>();
    while (alone == null && bytes < maxBytes && !waiting.isEmpty()) {
      Entry entry = waiting.getFirst();
      boolean isAlone = isDoubtful(entry);
      if (!mayRelease(entry, isAlone) || (isAlone && !records.isEmpty())) {
        break;
      }
      waiting.removeFirst();
      entry.poll = polls;
      entry.releasedNanos = now;
      records.add(entry.record);
      bytes += entry.shape.size() + OVERHEAD;
      alone = isAlone ? entry : null;
      inFlight.add(entry);
      limits.useWindow(entry.shape, 1);
    }
    budget.spend(bytes);
    return records;
  }

  private boolean mayReleaseFirst() {
    Entry entry = waiting.getFirst();
    return mayRelease(entry, isDoubtful(entry));
  }

  private boolean mayRelease(Entry entry, boolean isAlone) {
    if (!isAlone) {
      return !enabled || limits.fitsWindow(entry.shape);
    }
    Entry newest = inFlight.newest();
    return newest == null
        || (ticker.nanos() - newest.releasedNanos >= STALLED_NANOS && hasNoRelatedBefore(entry));
  }

  private boolean hasNoRelatedBefore(Entry entry) {
    return neighbours.areUnrelated(inFlight.eventsBefore(entry), entry.record, inspector);
  }

  /**
   * Whether a record has to be sent alone, because it may fail. A heartbeat is never sent alone,
   * because nothing depends on its order.
   */
  private boolean isDoubtful(Entry entry) {
    return enabled
        && !entry.isHeartbeat
        && (limits.isDoubtful(entry.shape) || isSuspect.test(entry.record));
  }

  /**
   * Puts the last {@code count} released records back at the head of the queue. Call this method
   * for records that were released, but that Connect has not received. A poll returns its records
   * as a {@code Batch}, and Connect takes them from the batch's iterator. That iterator can stop
   * before the last record, for example after an SMT has failed.
   */
  public synchronized void takeBack(int count) {
    for (int left = count; left > 0; left--) {
      Entry entry = requireNonNull(inFlight.newest());
      inFlight.remove(entry.record);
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
   * Notes that a record's outcome is known, so that the record is not in flight any more.
   *
   * @param metadata Kafka's acknowledgment of the record; null if Kafka refused the record, or an
   *     SMT dropped it
   */
  public synchronized void settle(SourceRecord record, @Nullable RecordMetadata metadata) {
    Entry entry = inFlight.remove(record);
    if (entry == null) {
      return;
    }
    if (entry == alone) {
      alone = null;
      if (metadata != null && !quarantineTopics.contains(metadata.topic())) {
        limits.accepted(entry.shape);
      }
    }
    limits.useWindow(entry.shape, -1);
    if (awaited == null || awaited == entry) {
      notifyAll();
    }
  }

  /** Whether the record was released, and is not settled. */
  public synchronized boolean isInFlight(SourceRecord record) {
    return inFlight.get(record) != null;
  }

  /**
   * Forgets which record sizes a topic has accepted, so that large records are sent alone again.
   * Call it when the topic's size limit may have been lowered.
   */
  public synchronized void forgetAcceptedSize(String topic) {
    limits.forgetAccepted(topic);
  }

  /** Notes that an exactly-once worker has committed a transaction. */
  public synchronized void endTransaction() {
    transactionEnded = true;
  }

  /** Returns the record that was sent alone and is still in flight, or null if there is none. */
  public synchronized @Nullable SourceRecord alone() {
    return alone == null ? null : alone.record;
  }

  /**
   * Identifies the record that a topic has refused. Returns the record that was sent alone, if no
   * other record in flight can be the refused record. Returns null in all other cases.
   */
  public synchronized @Nullable SourceRecord aloneIn(String refusingTopic) {
    if (alone == null || refusingTopic.equals(neighbours.heartbeatTopic())) {
      return null;
    }
    // Let A be the event that was sent alone. If A is the only event in flight, Kafka must have
    // refused A. The topics need not match, because an SMT may have changed A's topic. If earlier
    // events are still in flight, their topics differ from A's, or the gate would not have released
    // A. Kafka has then refused A only if A's topic is refusingTopic.
    boolean isRefused =
        inFlight.eventsBefore(alone).findAny().isEmpty()
            || refusingTopic.equals(inspector.topic(alone.record));
    return isRefused ? alone.record : null;
  }

  /**
   * Whether the record is in flight, and all related earlier events are settled. Events are related
   * if they may have the same topic or the same aggregate; see {@link Neighbours}.
   */
  public synchronized boolean isFirstAmongRelated(SourceRecord record) {
    Entry entry = inFlight.get(record);
    return enabled && entry != null && hasNoRelatedBefore(entry);
  }

  /**
   * Waits up to the given time for the outcome of the record that is in flight alone. Returns true
   * if no such record remains.
   */
  public synchronized boolean awaitOutcome(long maxMillis) throws InterruptedException {
    return await(() -> alone == null, maxMillis);
  }

  /**
   * Returns the oldest record in flight. The result is null if no record is in flight, or if the
   * gate does not track outcomes (see {@link #tracksOutcomes}).
   */
  public synchronized @Nullable SourceRecord oldest() {
    Entry oldest = inFlight.oldest();
    return oldest == null || !enabled ? null : oldest.record;
  }

  /** Whether the oldest record in flight was released in the latest poll. */
  public synchronized boolean isOldestOfLastPoll() {
    Entry oldest = inFlight.oldest();
    return oldest != null && oldest.poll == polls;
  }

  /**
   * Whether a Kafka transaction has ended since the last poll began. Records that are still in
   * flight may then have been dropped by an SMT, without Connect having reported that yet.
   */
  public synchronized boolean hasTransactionEnded() {
    return transactionEnded;
  }

  /** Whether the worker is known to send in transactions. */
  public synchronized boolean isTransactional() {
    return transactional;
  }

  /** The records in flight, in the order of sending. */
  public synchronized List<Sent> sent() {
    long now = ticker.nanos();
    return inFlight.all().stream()
        .map(entry ->
            new Sent(
                entry.record,
                entry.shape.size() + OVERHEAD,
                TimeUnit.NANOSECONDS.toSeconds(now - entry.releasedNanos)))
        .toList();
  }

  /** Waits until a condition on the gate holds, and returns whether it does. */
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
