package org.outboxconnect.spring.internal.publish;

import java.util.BitSet;
import java.util.function.Predicate;

/** The writes of the events that one transaction's {@code @Async} methods have published. */
final class AsyncWrites {
  private final Handover<Runnable> handover = new Handover<>();

  /** The numbers of the calls that a rollback to a savepoint has undone. */
  private final BitSet undoneCalls = new BitSet();

  private int calls;

  /**
   * Returns the {@link Handover#offer} for a new call of an {@code @Async} method. Another thread
   * reads {@link #undoneCalls} only after the commit, which the handover's lock publishes.
   */
  Predicate<Runnable> newCall() {
    int call = calls++;
    return write ->
        handover.offer(() -> {
          if (!undoneCalls.get(call)) {
            write.run();
          }
        })
            || undoneCalls.get(call);
  }

  /** Returns the number of the next call. */
  int nextCall() {
    return calls;
  }

  /** Discards the events of this call and of all later ones, whenever they are published. */
  void undoFrom(int call) {
    undoneCalls.set(call, calls);
  }

  /** Writes the events that have been published so far, in the transaction. */
  void writeWaiting() {
    for (Runnable write = handover.poll(); write != null; write = handover.poll()) {
      write.run();
    }
  }

  /** Notes the transaction's end. After a commit, it writes the remaining events separately. */
  void close(boolean hasRolledBack) {
    handover.close(hasRolledBack);
    for (Runnable write = handover.poll(); write != null; write = handover.poll()) {
      try {
        write.run();
      } catch (RuntimeException | Error e) {
        Handover.reportLoss(e);
      }
    }
  }
}
