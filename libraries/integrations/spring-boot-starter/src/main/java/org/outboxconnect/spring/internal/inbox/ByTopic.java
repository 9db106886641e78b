package org.outboxconnect.spring.internal.inbox;

import java.sql.Connection;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.outboxconnect.client.consumer.InboxMessage;

/**
 * During a redrive, passes each dead letter to the listeners of its original topic. A {@link
 * Subscription} is a set of topics together with their listeners. The given subscriptions belong to
 * one consumer group, and so share one dead-letter topic. The dead-letter topic therefore mixes the
 * messages of all these subscriptions, and each message has to be routed to its own subscription.
 */
record ByTopic(List<Subscription> subscriptions) implements Dispatch {

  private Dispatch of(InboxMessage message) {
    return subscriptions.stream()
        .filter(each -> each.topics().contains(message.topic()))
        .findFirst()
        .orElseThrow(
            () ->
                new IllegalStateException(
                    "Consumer [%s] no longer reads topic [%s]"
                        .formatted(subscriptions.get(0).name(), message.topic())))
        .dispatch();
  }

  @Override
  public void handle(Connection connection, InboxMessage message) throws Exception {
    of(message).handle(connection, message);
  }

  @Override
  public boolean handles(InboxMessage message) {
    return of(message).handles(message);
  }

  @Override
  public Set<ListenerTransaction> transactions() {
    return subscriptions.stream()
        .flatMap(each -> each.dispatch().transactions().stream())
        .collect(Collectors.toSet());
  }

  @Override
  public ListenerTransaction transaction(InboxMessage message) {
    return of(message).transaction(message);
  }
}
