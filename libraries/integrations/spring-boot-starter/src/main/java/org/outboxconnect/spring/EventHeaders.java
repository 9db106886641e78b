package org.outboxconnect.spring;

import java.util.Map;
import org.outboxconnect.client.OutboxEvent;

/**
 * A bean that adds headers to every event that {@link Outbox} publishes, such as the current
 * tenant. A {@code MessageContext} bean reads them again for the listeners.
 */
@FunctionalInterface
public interface EventHeaders {

  /**
   * Returns the headers to add. It is called on the publishing thread; with {@link ReactiveOutbox}
   * that can be any thread. If the event already has a header of the same name, the event's value
   * is kept.
   */
  Map<String, String> of(OutboxEvent event);
}
