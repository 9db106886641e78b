package org.outboxconnect.spring.internal.relay;

import java.util.Map;

/**
 * Supplies the Kafka settings of the application's producer. The embedded relay connects with these
 * settings, because it sends the records that this producer would have sent without the outbox.
 */
public interface RelayConnection {

  /**
   * Returns the current settings, which can change at run time, for example when the producer gets
   * new credentials. This method is fast and thread-safe.
   */
  Map<String, Object> settings();
}
