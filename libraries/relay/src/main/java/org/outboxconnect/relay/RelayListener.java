package org.outboxconnect.relay;

import java.time.Duration;

/**
 * Receives notifications of a relay's activity, so that an application can record metrics. The
 * relay's thread calls the listener, so its methods must not block. If a method throws an
 * exception, the relay logs it, and delivery is not affected.
 */
public interface RelayListener {

  /** This many events were passed to the Kafka producer. The number includes retries. */
  default void onSent(int events) {}

  /** Kafka has acknowledged an event. */
  default void onPublished() {}

  /** An attempt to send an event has failed. */
  default void onRefused() {}

  /**
   * An event was <i>parked</i>: the relay could not send it, and has recorded it as undeliverable.
   * The event waits until an operator retries or discards it. If an SMT or a converter caused the
   * failure, the relay also retries the event automatically.
   */
  default void onParked() {}

  /**
   * A database session was opened. Every call after the first means that the relay has reconnected.
   */
  default void onSessionOpened() {}

  /** The outbox was polled, and the query took the given time. */
  default void onQuery(Duration time) {}
}
