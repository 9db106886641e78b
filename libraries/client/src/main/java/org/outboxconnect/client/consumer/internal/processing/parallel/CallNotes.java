package org.outboxconnect.client.consumer.internal.processing.parallel;

import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.InboxConsumerException;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.RetryState;
import org.outboxconnect.client.consumer.internal.Stopped;
import org.outboxconnect.client.consumer.internal.processing.parallel.Task.Outcome;
import org.outboxconnect.client.consumer.internal.processing.retry.HandlerFailure;
import org.outboxconnect.client.consumer.internal.processing.transaction.ConsumerDatabase;

/**
 * Stores what the next process needs to know if this one crashes during one call that runs ahead.
 * It notes the call (see {@link CrashedRange}), and counts an attempt if the call runs alone (see
 * {@link Isolation}). Both are removed when the call ends. Thread-safe.
 */
final class CallNotes {

  private final Task<Pending> task;
  private final Received record;

  /** The record's state before the attempt was counted; null while no attempt is counted. */
  private @Nullable RetryState beforeAttempt;

  private boolean isAlone;

  /** A call that runs ahead. */
  @FunctionalInterface
  interface Call {
    Outcome run() throws HandlerFailure;
  }

  CallNotes(Task<Pending> task) {
    this.task = task;
    this.record = task.record().record;
    this.isAlone = task.mode() == Task.Mode.ALONE;
  }

  TopicPartition partition() {
    return task.partition();
  }

  /**
   * Runs the call. An unexpected exception or an {@link Error} ends the consumer as a crash does,
   * so it leaves the notes in place.
   */
  Outcome around(ConsumerDatabase database, Call call) throws HandlerFailure {
    Pending pending = task.record();
    if (!task.isNoted() && !pending.hasStoredAttempts) {
      return call.run();
    }
    begin(database);
    Outcome outcome;
    try {
      outcome = call.run();
    } catch (HandlerFailure failure) {
      end(database, tables -> tables.attempts().calls().delete(List.of(record)));
      throw failure;
    } catch (Stopped | InboxConsumerException unfinished) {
      // The call has proved nothing, so keep the notes of earlier crashes.
      end(database, tables -> tables.attempts().calls().cancel(record, RetryState.UNTRIED));
      throw unfinished;
    }
    end(
        database,
        tables -> {
          tables.attempts().calls().delete(List.of(record));
          tables.attempts().delete(List.of(record));
        });
    return outcome;
  }

  private synchronized void begin(ConsumerDatabase database) {
    Pending pending = task.record();
    RetryState before =
        database.query(tables -> {
          if (pending.hasUnprovenAttempt) {
            tables.attempts().cancel(record, RetryState.UNTRIED);
          }
          tables.attempts().calls().start(record, 0);
          return isAlone ? tables.attempts().start(record, 0) : RetryState.UNTRIED;
        });
    pending.hasUnprovenAttempt = false;
    beforeAttempt = isAlone ? before : null;
  }

  private void end(ConsumerDatabase database, ConsumerDatabase.Write cleanUp) {
    // Clear the interrupt flag. An interrupt was meant for the handler, and must not prevent the
    // cleanup.
    Thread.interrupted();
    takeBackAttempt(database);
    database.execute(cleanUp);
  }

  /**
   * Makes sure that a crash does not count as an attempt of this record. Any thread may call this
   * with its own database, and must do so before another record starts beside the call.
   */
  synchronized void takeBackAttempt(ConsumerDatabase database) {
    isAlone = false;
    RetryState before = beforeAttempt;
    if (before != null) {
      database.execute(tables -> tables.attempts().cancel(record, before));
      beforeAttempt = null;
    }
  }
}
