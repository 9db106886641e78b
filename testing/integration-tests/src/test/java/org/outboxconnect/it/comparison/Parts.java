package org.outboxconnect.it.comparison;

import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.outboxconnect.stack.process.Wait;

/** Ends resources and threads. */
final class Parts {

  private Parts() {}

  /** Closes and removes each one, from the top of the stack, even if another fails. */
  static void closeAll(Deque<AutoCloseable> parts) {
    List<Exception> failures = new ArrayList<>();
    while (!parts.isEmpty()) {
      try {
        parts.pop().close();
      } catch (Exception failure) {
        failures.add(failure);
      }
    }
    if (!failures.isEmpty()) {
      RuntimeException all = new IllegalStateException("Cannot close", failures.remove(0));
      failures.forEach(all::addSuppressed);
      throw all;
    }
  }

  /** Waits for a thread that has been asked to end. */
  static void awaitEnd(Thread thread) {
    Wait.require("the end of " + thread, GENEROUS, () -> !thread.isAlive());
  }
}
