package org.outboxconnect.spring.internal.idempotent;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.InboxListener;
import org.outboxconnect.client.consumer.RecordPosition;
import org.outboxconnect.client.internal.FollowUps;
import org.springframework.kafka.listener.BatchListenerFailedException;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.transaction.support.TransactionSynchronization;

/**
 * Represents one call from a Spring Kafka listener container to its message listener. That listener
 * in turn calls an {@code @Idempotent} method inside a database transaction. The comments in this
 * class refer to them as "the listener" and "the method". This object gives {@link InboxAdvice}
 * access to the records, and delays the method's acknowledgment until after the commit. The method
 * may acknowledge from any thread.
 *
 * <p>Each record gets an inbox row before the method is called. With a manual ack mode, a record
 * that the method has not acknowledged must be applied again when it is redelivered, but its inbox
 * row would make it a duplicate. {@link ManualAcks} therefore removes the rows of unacknowledged
 * records, normally inside the transaction. If the application has registered a transaction
 * callback, however, that callback may still acknowledge a record. The removal is then postponed
 * until the transaction has committed and its callbacks have run.
 *
 * <p>An acknowledgment is <i>late</i> if it comes after the record's inbox row has been removed.
 * The row must then be written again, in a new transaction.
 */
final class Delivery implements Acknowledgment, TransactionSynchronization {
  private static final ThreadLocal<@Nullable Delivery> CURRENT = new ThreadLocal<>();

  final IdempotentContainer container;

  private final Poll poll;

  /**
   * The polled records that remain after the listener's {@code RecordFilterStrategy} has run. Such
   * a filter can drop, reorder and replace records.
   */
  final List<? extends ConsumerRecord<?, ?>> records;

  private final @Nullable Acknowledgment target;

  /**
   * The records that the method was given, which are the {@link #records} without the duplicates.
   * The indexes that the method passes to {@code acknowledge} and {@code nack} refer to this list.
   */
  List<? extends ConsumerRecord<?, ?>> given = List.of();

  /**
   * A new inbox ID of each record in {@link #given}; null unless their transaction has committed.
   */
  @Nullable List<UUID> committedIds;

  boolean isInMethod;
  private boolean isInTransaction;
  private boolean isRunning = true;
  private boolean isRejected;
  private boolean hasRolledBack;
  private int acknowledged;
  private int rejectedAt;
  private @Nullable Runnable deferred;
  private @Nullable IntConsumer recordLate;
  private @Nullable Runnable afterCallbacks;

  /** Counts the dropped follow-up events of a replay; null unless they are being dropped. */
  private @Nullable InboxListener droppedCounter;

  /**
   * The records that the container has passed to its listener.
   *
   * @param records a copy of the records in their original order. The container's error handler
   *     commits their offsets in this order
   * @param indexed the container's own list of the records, which a filter can modify. An index
   *     that is passed to the container's {@code acknowledge(int)} refers to this list
   */
  record Poll(
      List<? extends ConsumerRecord<?, ?>> records, List<? extends ConsumerRecord<?, ?>> indexed) {
    Poll(List<? extends ConsumerRecord<?, ?>> list) {
      this(List.copyOf(list), list);
    }
  }

  Delivery(
      IdempotentContainer container,
      Poll poll,
      List<? extends ConsumerRecord<?, ?>> records,
      @Nullable Acknowledgment target) {
    this.container = container;
    this.poll = poll;
    this.records = records;
    this.target = target;
  }

  static @Nullable Delivery current() {
    return CURRENT.get();
  }

  /**
   * Calls the listener. If that throws, nothing is acknowledged, and the container's error handler
   * decides what happens to the records.
   */
  void run(Runnable listener) {
    container.givenUp.watchErrorHandler();
    Delivery outer = CURRENT.get();
    CURRENT.set(this);
    try {
      listener.run();
      RestoreGuard.delivered(this);
    } catch (RuntimeException e) {
      RestoreGuard.failed(this);
      throw e;
    } finally {
      CURRENT.set(outer);
      if (!isInTransaction()) {
        stopDropping();
      }
      // Remove the inbox rows of unacknowledged records, if ManualAcks has postponed that until
      // after the transaction's callbacks. Do so even if the listener has thrown. The exception may
      // come from a callback that ran after the commit, in which case the rows have not been rolled
      // back.
      runAfterCallbacks();
    }
    synchronized (this) {
      isRunning = false;
      // A KafkaListenerErrorHandler or an advice has caught the failure, so no retry follows.
      if (hasRolledBack && !isRejected) {
        (given.isEmpty() ? records : given).forEach(container.givenUp::swallowed);
      }
      // Send the deferred acknowledgment if the transaction has ended. If the container has started
      // the transaction, it is still open here, and afterCompletion sends the acknowledgment later.
      if (!isInTransaction) {
        sendDeferred();
      }
    }
  }

  /** Drops the events that the method and its transaction's callbacks write. */
  void dropFollowUps(InboxListener counter) {
    droppedCounter = counter;
    FollowUps.startDropping();
  }

  private void stopDropping() {
    if (droppedCounter != null) {
      int dropped = FollowUps.stopDropping();
      if (!hasRolledBack) {
        droppedCounter.followUpsDropped(dropped);
      }
      droppedCounter = null;
    }
  }

  private synchronized void runAfterCallbacks() {
    if (afterCallbacks != null) {
      afterCallbacks.run();
    }
  }

  /**
   * Returns the acknowledgment to pass to the listener; null unless the container's ack mode is
   * manual.
   */
  @Nullable Acknowledgment acknowledgment() {
    return target == null ? null : this;
  }

  /**
   * Resets the state for a new call of the method. A retrying interceptor can call the method
   * several times during one delivery.
   */
  synchronized void begin() {
    isInTransaction = true;
    isRejected = false;
    hasRolledBack = false;
    acknowledged = 0;
    rejectedAt = 0;
    deferred = null;
    recordLate = null;
    afterCallbacks = null;
  }

  /** How many of the records in {@link #given} the method has acknowledged. */
  synchronized int acknowledged() {
    return target instanceof ListenerAdapters.Implied ? given.size() : acknowledged;
  }

  /**
   * Sets the action that runs before a late acknowledgment is passed to the container. {@link
   * ManualAcks} uses the action to write the removed inbox rows again. The action gets the number
   * of acknowledged records, and runs only if the transaction commits.
   */
  synchronized void beforeLateAcknowledgment(IntConsumer action) {
    recordLate = action;
  }

  /**
   * Sets the action that runs when the listener ends, before the container gets an acknowledgment.
   * {@link ManualAcks} uses it to remove the inbox rows of unacknowledged records. The action runs
   * only if the transaction commits. While it runs, no other thread can acknowledge.
   */
  synchronized void afterCallbacks(Runnable action) {
    afterCallbacks = action;
  }

  static RecordPosition positionOf(ConsumerRecord<?, ?> record) {
    return new RecordPosition(record.topic(), record.partition(), record.offset());
  }

  /** Returns the positions of the polled records that precede all records in {@code later}. */
  Set<RecordPosition> polledBefore(List<? extends ConsumerRecord<?, ?>> later) {
    Set<RecordPosition> ends = later.stream().map(Delivery::positionOf).collect(Collectors.toSet());
    return poll.records.stream()
        .map(Delivery::positionOf)
        .takeWhile(each -> !ends.contains(each))
        .collect(Collectors.toSet());
  }

  /**
   * Returns the polled record that the exception names as the failed record, directly or by its
   * index. Returns null if the exception names no polled record.
   */
  @Nullable ConsumerRecord<?, ?> recordOf(BatchListenerFailedException failure) {
    ConsumerRecord<?, ?> named = failure.getRecord();
    int index = failure.getIndex();
    if (named == null && index >= 0 && index < records.size()) {
      named = index < given.size() ? given.get(index) : records.get(index);
    }
    RecordPosition position = named == null ? null : positionOf(named);
    return poll.records.stream()
        .filter(each -> positionOf(each).equals(position))
        .findFirst()
        .orElse(null);
  }

  synchronized boolean isInTransaction() {
    return isInTransaction;
  }

  /** Whether the method has called {@code nack}. */
  synchronized boolean isRejected() {
    return isRejected;
  }

  /**
   * Returns the positions of the records in {@link #given} whose index is lower than the index that
   * was passed to {@code nack}.
   */
  synchronized Set<RecordPosition> beforeRejected() {
    return given.stream()
        .limit(Math.max(0, rejectedAt))
        .map(Delivery::positionOf)
        .collect(Collectors.toSet());
  }

  @Override
  public synchronized void afterCompletion(int status) {
    isInTransaction = false;
    hasRolledBack = status == STATUS_ROLLED_BACK;
    // What an error handler sends after a failure is not a follow-up.
    if (status != STATUS_COMMITTED || current() != this) {
      stopDropping();
    }
    if (status != STATUS_COMMITTED) {
      recordLate = null;
      afterCallbacks = null;
    } else if (!isRunning) {
      sendDeferred();
    }
  }

  private void sendDeferred() {
    Runnable acknowledgment = deferred;
    deferred = null;
    if (acknowledgment != null && !isRejected) {
      sendNow(acknowledgment);
    }
  }

  private void sendNow(Runnable acknowledgment) {
    if (recordLate != null) {
      recordLate.accept(acknowledged);
    }
    acknowledgment.run();
  }

  /**
   * Passes an acknowledgment to the container, or defers it while the transaction is open.
   *
   * <p>A late acknowledgment needs a new transaction, which writes the removed inbox rows again.
   * Suppose that a late acknowledgment comes from a callback that runs just after the commit. The
   * committed transaction still holds its connection at that time, so the new transaction could
   * have to wait for that connection. A late acknowledgment is therefore deferred until the
   * listener has returned, even if the method's transaction has already ended.
   */
  private synchronized void send(int count, Runnable acknowledgment) {
    acknowledged = Math.max(acknowledged, count);
    if (isInTransaction || (isRunning && recordLate != null)) {
      deferred = acknowledgment;
    } else {
      sendNow(acknowledgment);
    }
  }

  @Override
  public void acknowledge() {
    if (target != null) {
      send(given.size(), target::acknowledge);
    }
  }

  @Override
  public void acknowledge(int index) {
    if (Objects.checkIndex(index, given.size()) == given.size() - 1) {
      acknowledge();
    } else if (target != null) {
      Set<RecordPosition> done = polledBefore(given.subList(index + 1, given.size()));
      int complete =
          (int) poll.indexed.stream().map(Delivery::positionOf).takeWhile(done::contains).count();
      send(index + 1, complete == 0 ? () -> {} : () -> target.acknowledge(complete - 1));
    }
  }

  @Override
  public synchronized void nack(Duration sleep) {
    if (target != null) {
      target.nack(sleep);
      isRejected = true;
    }
  }

  /**
   * Rejects the whole batch, whatever the index. A {@code nack} from the method rolls the
   * transaction back. The rollback also undoes the work for the records before the index, so those
   * records must be redelivered too.
   */
  @Override
  public synchronized void nack(int index, Duration sleep) {
    if (target != null) {
      target.nack(0, sleep);
      rejectedAt = index;
      isRejected = true;
    }
  }

  @Override
  public boolean isOutOfOrderCommit() {
    return target != null && target.isOutOfOrderCommit();
  }
}
