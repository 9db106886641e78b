package org.outboxconnect.spring.internal.idempotent;

import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.listener.BatchListenerFailedException;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.transaction.support.TransactionSynchronization;

/**
 * One call of a container's listener. It shows the records to the advice, and keeps the method's
 * acknowledgment from preceding the commit. The method may acknowledge from any thread.
 */
final class Delivery implements Acknowledgment, TransactionSynchronization {
  private static final ThreadLocal<@Nullable Delivery> CURRENT = new ThreadLocal<>();

  final IdempotentContainer container;
  final List<? extends ConsumerRecord<?, ?>> records;
  private final @Nullable Acknowledgment target;

  /** What the method was given, to which its indexes refer. */
  List<? extends ConsumerRecord<?, ?>> given = List.of();

  boolean isInMethod;
  private boolean isInTransaction;
  private boolean isRunning = true;
  private boolean isRejected;
  private @Nullable Runnable deferred;

  Delivery(
      IdempotentContainer container,
      List<? extends ConsumerRecord<?, ?>> records,
      @Nullable Acknowledgment target) {
    this.container = container;
    this.records = records;
    this.target = target;
  }

  static @Nullable Delivery current() {
    return CURRENT.get();
  }

  /** Calls the listener. If that throws, nothing is acknowledged, and the error handler decides. */
  void run(Runnable listener) {
    Delivery outer = CURRENT.get();
    CURRENT.set(this);
    try {
      listener.run();
    } finally {
      CURRENT.set(outer);
    }
    synchronized (this) {
      isRunning = false;
      if (!isInTransaction) { // otherwise the container has begun it
        sendDeferred();
      }
    }
  }

  /** What the listener gets; null unless the container's ack mode is manual. */
  @Nullable Acknowledgment acknowledgment() {
    return target == null ? null : this;
  }

  /** A retrying interceptor can call the method several times. */
  synchronized void begin() {
    isInTransaction = true;
    isRejected = false;
    deferred = null;
  }

  /** The record that an exception names; null if there is none, or the method was not called. */
  @Nullable ConsumerRecord<?, ?> recordOf(BatchListenerFailedException failure) {
    ConsumerRecord<?, ?> named = failure.getRecord();
    if (given.isEmpty()) {
      return null;
    } else if (named != null) {
      return records.stream()
          .filter(
              each ->
                  each.offset() == named.offset()
                      && each.partition() == named.partition()
                      && each.topic().equals(named.topic()))
          .findFirst()
          .orElse(null);
    }
    int index = failure.getIndex();
    List<? extends ConsumerRecord<?, ?>> indexed = index < given.size() ? given : records;
    return index >= 0 && index < indexed.size() ? indexed.get(index) : null;
  }

  synchronized boolean isInTransaction() {
    return isInTransaction;
  }

  /** Whether the method has called {@code nack}. */
  synchronized boolean isRejected() {
    return isRejected;
  }

  @Override
  public synchronized void afterCompletion(int status) {
    isInTransaction = false;
    if (!isRunning && status == STATUS_COMMITTED) {
      sendDeferred();
    }
  }

  private void sendDeferred() {
    Runnable acknowledgment = deferred;
    deferred = null;
    if (acknowledgment != null && !isRejected) {
      acknowledgment.run();
    }
  }

  private synchronized void send(Runnable acknowledgment) {
    if (isInTransaction) {
      deferred = acknowledgment;
    } else {
      acknowledgment.run();
    }
  }

  @Override
  public void acknowledge() {
    if (target != null) {
      send(target::acknowledge);
    }
  }

  @Override
  public void acknowledge(int index) {
    if (target != null) {
      int original = records.indexOf(given.get(index));
      send(index == given.size() - 1 ? target::acknowledge : () -> target.acknowledge(original));
    }
  }

  @Override
  public synchronized void nack(Duration sleep) {
    if (target != null) {
      target.nack(sleep);
      isRejected = true;
    }
  }

  /** The rollback also undoes the records before the index, so all have to come again. */
  @Override
  public synchronized void nack(int index, Duration sleep) {
    if (target != null) {
      target.nack(0, sleep);
      isRejected = true;
    }
  }

  @Override
  public boolean isOutOfOrderCommit() {
    return target != null && target.isOutOfOrderCommit();
  }
}
