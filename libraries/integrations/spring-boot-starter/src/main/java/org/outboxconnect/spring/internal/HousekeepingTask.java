package org.outboxconnect.spring.internal;

/** Work that one instance of the application runs every {@code outbox.housekeeping.interval}. */
public interface HousekeepingTask {

  /** Identifies the task among the instances that share a database. */
  String name();

  /** Runs the task once. A failure is logged, and the task runs again at the next interval. */
  void run() throws Exception;
}
