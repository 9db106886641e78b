package org.outboxconnect.connect;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.delivery.Delivery;
import org.outboxconnect.relay.internal.engine.Message;
import org.outboxconnect.relay.internal.engine.Refusal;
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
    // One answer for each topic, so that no message passes an earlier one.
    Map<String, Optional<Refusal>> obstacles = new HashMap<>();
    List<SourceRecord> records = new ArrayList<>(messages.size());
    for (Message message : messages) {
      obstacles
          .computeIfAbsent(message.topic(), delivery::obstacleOf)
          .ifPresentOrElse(message.receipt()::settle, () -> records.add(recordOf(message)));
    }
    delivery.gate().add(records);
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
  public CompletableFuture<Boolean> probe(Message message) {
    return delivery.probe(recordOf(message));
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
