package org.outboxconnect.spring.internal.relay;

import java.util.Map;

/** The Kafka settings of the producer that the relay replaces. */
public interface RelayConnection {

  /**
   * Returns the current settings, which change with a new login, for example. It is fast and
   * thread-safe.
   */
  Map<String, Object> settings();
}
