package org.outboxconnect.spring.internal.relay;

import java.util.Map;

/** The Kafka settings of the application's producer, in whose place the relay sends the records. */
public interface RelayConnection {

  /**
   * Returns the current settings, which can change at run time, for example when the producer gets
   * new credentials. This method is fast and thread-safe.
   */
  Map<String, Object> settings();
}
