package org.outboxconnect.spring.internal.publish;

import java.util.ArrayDeque;
import java.util.Queue;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;

/**
 * Collects the events that a transaction's asynchronous work publishes, so that the transaction
 * itself can write them. Neither side waits for the other. Thread-safe.
 *
 * @param <T> a write that has not begun
 */
final class Handover<T> {
  private enum State {
    OPEN,
    /** The transaction has committed, but a new write would overtake those that remain. */
    DRAINING,
    COMMITTED,
    ROLLED_BACK
  }

  private final Queue<T> writes = new ArrayDeque<>(0);
  private State state = State.OPEN;

  /**
   * Leaves a write to the transaction, whose rollback discards it. Returns false if the transaction
   * has committed, so that the caller must run the write itself.
   */
  synchronized boolean offer(T write) {
    if (state == State.OPEN || state == State.DRAINING) {
      writes.add(write);
    }
    return state != State.COMMITTED;
  }

  /** Returns the next write. The previous one must have ended. */
  synchronized @Nullable T poll() {
    if (state == State.DRAINING && writes.isEmpty()) {
      state = State.COMMITTED;
    }
    return writes.poll();
  }

  /** Notes the transaction's end. After a commit, the caller must poll until it gets null. */
  synchronized void close(boolean hasRolledBack) {
    state = hasRolledBack ? State.ROLLED_BACK : State.DRAINING;
    if (hasRolledBack) {
      writes.clear();
    }
  }

  /** Logs the failure of a write after the commit, which no caller is left to receive. */
  static void reportLoss(Throwable failure) {
    LogFactory.getLog(Handover.class)
        .error(
            "An asynchronous event could not be stored after its transaction had committed, and is lost. [Hint: publish it in the transaction itself]",
            failure);
  }
}
