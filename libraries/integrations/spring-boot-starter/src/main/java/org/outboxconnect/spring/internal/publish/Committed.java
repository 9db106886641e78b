package org.outboxconnect.spring.internal.publish;

import java.util.List;
import java.util.function.BiConsumer;
import org.outboxconnect.client.OutboxEvent;

/**
 * An action that notifies a listener after an event's transaction has committed. It keeps only the
 * aggregate type and the event type, because the event itself may be large.
 */
record Committed(BiConsumer<String, String> listener, String aggregateType, String eventType)
    implements Runnable {

  static List<Committed> of(List<OutboxEvent> events, BiConsumer<String, String> listener) {
    return events.stream()
        .map(event -> new Committed(listener, event.aggregateType(), event.eventType()))
        .toList();
  }

  @Override
  public void run() {
    listener.accept(aggregateType, eventType);
  }
}
