package org.outboxconnect.spring.consuming;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.Serializer;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.spring.InboxEventListener;
import org.springframework.context.annotation.Bean;

/** Every kind of listener for a topic with binary payloads and tombstones. */
class Documents {

  static final String TOPIC = "document.events";
  static final Serializer<Scanned> SERIALIZER = (topic, event) -> new byte[] {-1, event.pages()};

  record Scanned(byte pages) {}

  final List<String> calls = new CopyOnWriteArrayList<>();

  @Bean
  static Deserializer<Scanned> scans() {
    return (topic, bytes) -> new Scanned(bytes[1]);
  }

  @InboxEventListener(consumer = "shipping", topics = TOPIC, deserializer = "scans")
  void on(Scanned event) {
    calls.add(event.toString());
  }

  @InboxEventListener(consumer = "shipping", topics = TOPIC)
  void on(byte[] payload, InboxMessage message) {
    calls.add(payload.length + " bytes of " + message.contentType());
  }

  @InboxEventListener(consumer = "shipping", topics = TOPIC)
  void on(InboxMessage message) {
    if (message.isTombstone()) {
      calls.add("tombstone");
    }
  }
}
