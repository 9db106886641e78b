package org.outboxconnect.demo;

/** The process that carries the demo's events to Kafka. */
interface Relay {

  /** Starts relaying for the first time. */
  void create(Deadline deadline);

  /** Sends SIGKILL. */
  void kill();

  /** Starts the process that was killed. */
  void restart();

  /** Returns when nothing more will be sent, and the database has no reader. */
  void stop(Deadline deadline);

  /** Continues after a stop. */
  void resume();
}
