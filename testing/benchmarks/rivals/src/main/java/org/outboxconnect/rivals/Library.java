package org.outboxconnect.rivals;

/** A started outbox library, as a service uses it. */
interface Library {

  /** Runs the work in a transaction, and returns after its commit. */
  void inTransaction(Runnable work);

  /** Adds an event to the current transaction. */
  void schedule(String key, String payload);

  /** Keeps the events that are written from now on in the database. */
  void pause();

  /** Starts to send what was written during the pause. */
  void drain();

  /** Lets the library finish its work, and ends its threads. */
  void stop() throws InterruptedException;
}
