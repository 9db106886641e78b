package org.outboxconnect.connect;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.delivery.Delivery;
import org.outboxconnect.connect.internal.delivery.TopicAccess;
import org.outboxconnect.relay.internal.engine.Message;
import org.outboxconnect.relay.internal.engine.Partition;
import org.outboxconnect.relay.internal.engine.Refusal;
import org.outboxconnect.relay.internal.engine.Sender;
import org.outboxconnect.relay.internal.kafka.TopicFacts.Access;
import org.outboxconnect.relay.store.Event;

/**
 * Converts messages to Connect records, and adds the records to the task's {@code SendGate}. A
 * message is an event that the polling loop ({@code Engine}) has prepared for sending. The gate is
 * the queue from which the task returns records to Connect.
 */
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
    // Refuse the messages whose topic or partition cannot be written to, and queue the others.
    // Suppose that A and B are messages of one aggregate, and that A is refused because its topic
    // is unavailable. If this method checked the topic's state again for B, the topic could be
    // available by then, and B would reach Kafka before A. To prevent that, the method checks each
    // topic only once per call. Similarly, suppose that A is refused because its partition is
    // unavailable. If B's topic has any unavailable partition, B is then refused too, even if B's
    // own partition is available.
    Map<String, TopicAccess> topics = new HashMap<>();
    Map<String, Refusal> refusedAggregates = new HashMap<>();
    List<SourceRecord> records = new ArrayList<>(messages.size());
    for (Message message : messages) {
      SourceRecord record = recordOf(message);
      TopicAccess topic = topics.computeIfAbsent(message.topic(), delivery::accessTo);
      Refusal refusal =
          switch (topic.access()) {
            case EXISTS, UNKNOWN -> null;
            case DENIED -> Refusal.ofTopic("TopicAuthorizationException");
            case MISSING -> Refusal.ofTopic("it does not exist, and nothing creates it");
            case UNAVAILABLE ->
                refusedAggregates.computeIfAbsent(
                    EventRecord.INSPECTOR.aggregate(record), any -> refusalOf(record, topic));
          };
      if (refusal == null) {
        records.add(record);
      } else {
        message.receipt().settle(refusal);
      }
    }
    delivery.gate().add(records);
  }

  /**
   * Decides about a record whose topic has an unavailable partition. Returns a refusal if the
   * record has to wait for such a partition, or null if the record can be sent.
   */
  private static @Nullable Refusal refusalOf(SourceRecord record, TopicAccess topic) {
    if (topic.accessFor(record, EventRecord.INSPECTOR) != Access.UNAVAILABLE) {
      return null;
    }
    OptionalInt index = EventRecord.INSPECTOR.partition(record, topic.partitions());
    return Refusal.ofPartition(
        "a partition has no leader, or too few in-sync replicas",
        index.isPresent() ? new Partition(index.getAsInt(), topic.partitions()) : Partition.ALL);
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
