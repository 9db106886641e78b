package org.outboxconnect.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.outboxconnect.client.CurrentTransaction;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxProducer;

/** Creates events with an explicit topic. Loaded once per version of the client since 0.4.0. */
final class ProducerAdapter implements CurrentTransaction {

  private static final byte[] BINARY = {0, -1, 34};

  private final List<OutboxEvent> events = new ArrayList<>();

  private ProducerAdapter() {}

  /** One event of each stored form. Two calls give the same records, apart from their IDs. */
  static List<OutboxEvent> events(String topic) {
    ProducerAdapter transaction = new ProducerAdapter();
    var bytes = new ByteArraySerializer();
    try (var producer = new OutboxProducer<>(Map.of(), bytes, bytes, transaction)) {
      for (ProducerRecord<byte[], byte[]> record : records(topic)) {
        var _ = producer.send(record); // a failure calls preventCommit
      }
    }
    transaction.append(
        OutboxEvent.builder()
            .topic(topic)
            .aggregateType("order")
            .aggregateId("explicit")
            .eventType("Changed")
            .payloadJson(Event.PAYLOAD)
            .build());
    return transaction.events;
  }

  private static List<ProducerRecord<byte[], byte[]>> records(String topic) {
    byte[] key = "Müller".getBytes(UTF_8);
    long time = Event.TIMESTAMP;
    var binary = new ProducerRecord<>(topic, 1, time, BINARY, BINARY);
    binary.headers().add("twice", BINARY).add("twice", key).add("null", null);
    return List.of(
        binary,
        new ProducerRecord<>(topic, null, time, key, Event.PAYLOAD.getBytes(UTF_8)),
        new ProducerRecord<>(topic, null, time, key, null, List.of()),
        new ProducerRecord<>(topic, key, BINARY),
        new ProducerRecord<>(topic, 2, time, null, new byte[0]));
  }

  @Override
  public String id() {
    return "transaction";
  }

  @Override
  public void append(OutboxEvent event) {
    events.add(event);
  }

  @Override
  public void preventCommit() {
    throw new AssertionError("OutboxProducer has refused a record");
  }
}
