package org.outboxconnect.connect;

import java.util.List;
import java.util.function.Predicate;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.delivery.Delivery;
import org.outboxconnect.relay.internal.engine.Message;
import org.outboxconnect.relay.internal.engine.Sender;
import org.outboxconnect.relay.store.Event;

/** Queues the engine's messages in a task's gate, from which the task returns them to Connect. */
record GateSender(Delivery delivery, String table, boolean carriesBytes) implements Sender {

  @Override
  public boolean awaitReady(long maxMillis) throws InterruptedException {
    return delivery.gate().awaitOpen(maxMillis);
  }

  @Override
  public boolean hasQueued() {
    return !delivery.gate().isEmpty();
  }

  @Override
  public void add(List<Message> messages) {
    delivery.gate().add(messages.stream().map(this::recordOf).toList());
  }

  private SourceRecord recordOf(Message message) {
    return new EventRecord(message, table);
  }

  @Override
  public List<Event> withdraw(Predicate<Event> unwanted) {
    return delivery
        .gate()
        .withdraw(record -> unwanted.test(EventRecord.receiptOf(record).event()))
        .stream()
        .map(record -> EventRecord.receiptOf(record).event())
        .toList();
  }

  @Override
  public boolean admitsTestEvent(Message message) throws InterruptedException {
    return delivery.admitsTestEvent(recordOf(message));
  }

  @Override
  public void reportError(String cause) {
    delivery.reports().error(cause);
  }

  @Override
  public void reportRefusal(String topic, String cause) {
    delivery.reports().refusal(cause);
    delivery.gate().forgetAcceptedSize(topic);
  }
}
