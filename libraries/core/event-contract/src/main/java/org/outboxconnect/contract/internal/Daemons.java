package org.outboxconnect.contract.internal;

import java.util.concurrent.ThreadFactory;
import org.outboxconnect.contract.internal.tracing.JavaAgent;
import org.outboxconnect.contract.internal.tracing.Scope;

/** Creates threads that do not keep the JVM alive. */
public final class Daemons {
  private Daemons() {}

  /**
   * Returns a factory of daemon threads with this name. The factory does not start the threads.
   * OpenTelemetry's Java agent creates no traces for the work that these threads do.
   */
  public static ThreadFactory named(String name) {
    return work -> {
      Thread thread = new Thread(() -> runUntraced(work), name);
      thread.setDaemon(true);
      return thread;
    };
  }

  @SuppressWarnings("try") // The try block opens the scope only to close it afterwards.
  private static void runUntraced(Runnable work) {
    try (Scope untraced = JavaAgent.untraced()) {
      work.run();
    }
  }

  /**
   * Wraps a periodic task so that it survives a virtual machine error. Without the wrapper, an
   * executor would never run the task again after an {@link OutOfMemoryError}.
   */
  public static Runnable repeatable(Runnable task) {
    return () -> {
      try {
        task.run();
      } catch (VirtualMachineError retriedByTheNextRun) {
        // Ignore the error without logging it, because logging needs memory, which may have run
        // out.
      }
    };
  }

  /**
   * Runs the work on a new thread, and waits at most {@code maxMillis} for it to finish. Use this
   * method for work that may hang.
   */
  public static void runAndWait(String name, Runnable work, long maxMillis) {
    Thread thread = named(name).newThread(work);
    thread.start();
    try {
      thread.join(maxMillis);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
