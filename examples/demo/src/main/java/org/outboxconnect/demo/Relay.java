package org.outboxconnect.demo;

/** The process that carries the demo's events to Kafka. */
interface Relay {

  /** Starts relaying for the first time. */
  void create(Deadline deadline);

  /** Sends SIGKILL to the process that relays. */
  void kill();

  /** Starts the process that was killed, or waits until a standby has taken its place. */
  void recover(Deadline deadline);

  /** Returns when nothing more will be sent, and the database has no reader. */
  void stop(Deadline deadline);

  /** Continues after a stop. */
  void resume();
}
