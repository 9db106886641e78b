package org.outboxconnect.contract.internal;

import java.util.concurrent.ThreadFactory;

/** Creates threads that do not keep the JVM alive. */
public final class Daemons {
  private Daemons() {}

  /** The threads are not started. */
  public static ThreadFactory named(String name) {
    return work -> {
      Thread thread = new Thread(work, name);
      thread.setDaemon(true);
      return thread;
    };
  }
}
