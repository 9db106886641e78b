package org.outboxconnect.spring;

import java.util.Map;
import org.outboxconnect.client.OutboxEvent;

/**
 * A bean that adds headers, such as the current tenant, to every event that {@link Outbox}
 * publishes. In the consuming service, a {@code MessageContext} bean can read those headers and set
 * up the listener's thread accordingly.
 */
@FunctionalInterface
public interface EventHeaders {

  /**
   * Returns the headers to add. This method is called on the thread that publishes the event. With
   * {@link ReactiveOutbox}, that can be any thread. If the event already has a header of the same
   * name, the event's value is kept.
   */
  Map<String, String> of(OutboxEvent event);
}
