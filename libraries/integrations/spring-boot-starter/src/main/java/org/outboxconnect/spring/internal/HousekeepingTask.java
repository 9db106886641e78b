package org.outboxconnect.spring.internal;

/** Work that one instance of the application runs every {@code outbox.housekeeping.interval}. */
public interface HousekeepingTask {

  /**
   * Returns the name by which all instances of the application that share a database identify this
   * task.
   */
  String name();

  /** Runs the task once. A failure is logged, and the task runs again at the next interval. */
  void run() throws Exception;
}
