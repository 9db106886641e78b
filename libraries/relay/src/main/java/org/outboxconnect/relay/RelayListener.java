package org.outboxconnect.relay;

import java.time.Duration;

/**
 * Is notified of a relay's activity, for metrics. The relay's thread calls it, so it must not
 * block. An exception is logged, and does not affect delivery.
 */
public interface RelayListener {

  /** Events were passed to the producer, including retries. */
  default void onSent(int events) {}

  /** Kafka has acknowledged an event. */
  default void onPublished() {}

  /** An attempt to send an event has failed. */
  default void onRefused() {}

  /** An event was parked, and waits for an operator. */
  default void onParked() {}

  /**
   * A database session was opened. Every call after the first means that the relay has reconnected.
   */
  default void onSessionOpened() {}

  /** The outbox was polled. */
  default void onQuery(Duration time) {}
}
