package org.outboxconnect.test;

import static java.util.Objects.requireNonNull;

import java.util.List;
import javax.sql.DataSource;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.client.InboxOutcome;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.client.consumer.MessageHandler;
import org.outboxconnect.client.internal.ConsumedIds;

/**
 * Delivers events to a handler through the real inbox, without Kafka. Each delivery is a
 * transaction of its own. A handler's exception rolls that transaction back and reaches the test;
 * there are no retries and no dead letters.
 */
public final class InboxTester {

  private final DataSource dataSource;
  private final Inbox inbox;
  private final MessageHandler handler;

  /**
   * Creates a tester for a consumer's inbox and handler. The inbox migrations must have been
   * applied to the database of {@code dataSource}.
   */
  public InboxTester(DataSource dataSource, Inbox inbox, MessageHandler handler) {
    this.dataSource = requireNonNull(dataSource, "dataSource");
    this.inbox = requireNonNull(inbox, "inbox");
    this.handler = requireNonNull(handler, "handler");
  }

  /** Delivers a message once. The handler is called unless the inbox has recorded its ID. */
  public InboxOutcome deliver(InboxMessage message) throws Exception {
    ConsumedIds.set(message.headers());
    return inbox.apply(
        dataSource, message.id(), (connection, id) -> handler.handle(connection, message));
  }

  /** Delivers a message and then its duplicate, and returns both outcomes. */
  public List<InboxOutcome> deliverTwice(InboxMessage message) throws Exception {
    return List.of(deliver(message), deliver(message));
  }

  /** Delivers an event twice, as the message that a relay would send to the default topic. */
  public List<InboxOutcome> deliverTwice(OutboxEvent event) throws Exception {
    return deliverTwice(CommittedEvent.of(event, dataSource).toMessage());
  }
}
