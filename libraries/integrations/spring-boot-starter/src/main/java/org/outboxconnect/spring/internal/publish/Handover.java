package org.outboxconnect.spring.internal.publish;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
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
    COMMITTED,
    ROLLED_BACK
  }

  private final Queue<T> writes = new ConcurrentLinkedQueue<>();
  private State state = State.OPEN;

  /**
   * Leaves a write to the transaction, whose rollback discards it. Returns false if the transaction
   * has committed, so that the caller must run the write itself.
   */
  synchronized boolean offer(T write) {
    if (state == State.OPEN) {
      writes.add(write);
    }
    return state != State.COMMITTED;
  }

  @Nullable T poll() {
    return writes.poll();
  }

  /** Notes the transaction's end. After a commit, the caller must run the remaining writes. */
  synchronized void close(boolean hasRolledBack) {
    state = hasRolledBack ? State.ROLLED_BACK : State.COMMITTED;
    if (hasRolledBack) {
      writes.clear();
    }
  }
}
