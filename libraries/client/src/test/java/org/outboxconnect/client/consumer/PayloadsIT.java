package org.outboxconnect.client.consumer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.Timestamp;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.avro.Schema;
import org.apache.avro.SchemaBuilder;
import org.apache.avro.generic.GenericData;
import org.apache.avro.generic.GenericRecord;
import org.apache.avro.generic.GenericRecordBuilder;
import org.apache.avro.message.BinaryMessageDecoder;
import org.apache.avro.message.BinaryMessageEncoder;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.Serializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.client.KafkaPayloadSerializer;
import org.outboxconnect.client.MemoryStore;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.client.PayloadStore;
import org.outboxconnect.contract.internal.PayloadFormat;
import org.outboxconnect.stack.process.Wait;

/** Binary payloads, tombstones and references at the consumer. */
@Tag("extended")
class PayloadsIT {

  @RegisterExtension static final ConsumerStack stack = new ConsumerStack();

  private static final byte[] BINARY = {(byte) 0xff, 0, 1};
  private static final Schema ORDER =
      SchemaBuilder.record("Order").fields().requiredLong("total").endRecord();

  @AutoClose private final Scene scene = new Scene(stack, 1);
  private final MemoryStore store = new MemoryStore();
  private final OutboxWriter writer = OutboxWriter.builder().payloadStore(store, 50, 999).build();
  private final List<InboxMessage> handled = new CopyOnWriteArrayList<>();

  static OutboxEvent.Builder order(OutboxWriter writer, String id, String eventType) {
    return writer.event().aggregateType("order").aggregateId(id).eventType(eventType);
  }

  static OutboxEvent shipped(OutboxWriter writer, String id, byte[] protobuf) {
    return order(writer, id, "OrderShipped")
        .payloadBytes(protobuf, "application/x-protobuf")
        .build();
  }

  static OutboxEvent deleted(OutboxWriter writer, String id) {
    return order(writer, id, "OrderDeleted").tombstone().build();
  }

  static <T> OutboxEvent placed(OutboxWriter writer, String id, T order, Serializer<T> avro) {
    return order(writer, id, "OrderPlaced")
        .payload(order, KafkaPayloadSerializer.of(avro, "application/avro"))
        .build();
  }

  static Object decode(InboxMessage message, Deserializer<?> avro) throws IOException {
    if (message.isTombstone()) {
      return "deleted";
    } else if ("application/avro".equals(message.contentType())) {
      return message.value(avro);
    } else if ("application/x-protobuf".equals(message.contentType())) {
      return Timestamp.parseFrom(message.bytes());
    }
    return message.value();
  }

  @Test
  void should_decode_avro_protobuf_and_tombstones_after_a_failed_batch() throws Exception {
    GenericRecord order = new GenericRecordBuilder(ORDER).set("total", 1L << 40).build();
    Timestamp time = Timestamp.newBuilder().setSeconds(1_800_000_000L).setNanos(255).build();
    String largeJson = "{\"b\":1,   \"a\":\"%s\"}".formatted("ü".repeat(50));
    publish(placed(writer, "a", order, PayloadsIT::toAvro));
    publish(shipped(writer, "a", time.toByteArray()));
    publish(order(writer, "a", "Large").payloadJson(largeJson).build());
    publish(deleted(writer, "a"));
    AtomicInteger calls = new AtomicInteger();
    List<Object> decoded = new CopyOnWriteArrayList<>();

    scene.start(
        scene
            .builder()
            .payloadStore(store)
            .handler((connection, message) -> {
              assertThat(calls.incrementAndGet()).as("fails twice").isGreaterThan(2);
              decoded.add(decode(message, PayloadsIT::fromAvro));
              handled.add(message);
            }));
    scene.awaitCommitted(4);

    assertThat(decoded).containsExactly(order, time, largeJson, "deleted");
    assertThat(store.objects()).hasSize(1);
    assertThat(handled.get(2).contentType()).isNull();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void should_dead_letter_bytes_for_a_text_handler_and_redrive_them_exactly(boolean releasedRow)
      throws Exception {
    publish(shipped(writer, "a", BINARY));
    publish(deleted(writer, "a"));
    publish(order(writer, "b", "Text").payloadJson("1").build());
    RunningConsumer first = scene.start(scene.builder());
    scene.awaitCommitted(3);
    first.close();

    assertThat(scene.effects()).containsExactly("1");
    assertThat(scene.parked())
        .containsExactly("a unreadable 0 the value is not valid UTF-8", "a waits 0");
    if (releasedRow) {
      stack.execute(ownRows("SET message_id = NULL") + " AND reason = 'unreadable'");
    }
    assertThat(DeadLetters.redrive(scene.builder()).left()).isEqualTo(2);
    assertThat(scene.parked()).first().isEqualTo("a unreadable 1 the value is not valid UTF-8");

    scene.resetOffset(0); // a redelivery must recognise the row, and so must a requested retry
    stack.execute(ownRows("SET retry = 'requested'"));
    scene.start(collecting());
    Wait.require("no dead letters", Scene.PATIENCE, () -> scene.parked().isEmpty());
    scene.awaitCommitted(3);

    assertThat(handled).extracting(InboxMessage::bytes).containsExactly(BINARY, null);
    assertThat(handled.get(0).contentType()).isEqualTo("application/x-protobuf");
  }

  @Test
  void should_dead_letter_a_reference_until_the_consumer_has_a_store() throws Exception {
    publish(shipped(writer, "a", new byte[60]));
    scene.start(collecting());
    scene.awaitCommitted(1);

    assertThat(scene.parked())
        .containsExactly(
            "a unreadable 0 the payload is a reference, and the consumer has no payloadStore");
    String reference = new String(scene.deadLetters().get(0).value(), UTF_8);
    ObjectMapper lenient =
        new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
    assertThatThrownBy(() -> lenient.readValue(reference, Shipment.class))
        .isInstanceOf(JsonMappingException.class);

    assertThat(DeadLetters.redrive(collecting().payloadStore(store)).left()).isZero();
    assertThat(handled).extracting(InboxMessage::bytes).containsExactly(new byte[60]);
  }

  record Shipment(String orderId) {}

  @Test
  void should_bound_the_bytes_of_a_batch_and_not_fetch_duplicates() throws Exception {
    OutboxEvent last = shipped(writer, "b", new byte[70]);
    publish(shipped(writer, "a", new byte[60]));
    publish(last);
    List<Integer> sizes = new CopyOnWriteArrayList<>();
    scene.start(
        scene
            .builder()
            .payloadStore(store, 100)
            .batchHandler((connection, messages) -> sizes.add(messages.size())));
    scene.awaitCommitted(2);

    store.objects().clear();
    publish(last, OutboxWriter.builder().payloadStore(new MemoryStore(), 50, 999).build());
    scene.awaitCommitted(3);

    assertThat(sizes).containsExactly(1, 1);
    assertThat(scene.parked()).isEmpty();
  }

  @Test
  void should_count_no_attempt_when_it_is_closed_during_an_outage_of_the_store() throws Exception {
    publish(shipped(writer, "a", new byte[60]));
    publish(shipped(writer, "b", new byte[70]));
    AtomicInteger opened = new AtomicInteger();
    PayloadStore failsAfterOne =
        new PayloadStore() {
          @Override
          public String put(String name, byte[] payload) {
            throw new AssertionError();
          }

          @Override
          public InputStream open(String location) throws IOException {
            if (opened.incrementAndGet() > 1) {
              throw new IOException("unavailable");
            }
            return store.open(location);
          }
        };
    RunningConsumer first = scene.start(collecting().payloadStore(failsAfterOne, 100));
    Wait.require("a retry", Scene.PATIENCE, () -> opened.get() > 2);
    first.close();

    List<String> attempts = new CopyOnWriteArrayList<>();
    scene.start(
        scene
            .builder()
            .payloadStore(store)
            .handler((connection, message) -> attempts.add(message.key() + scene.attempts())));
    scene.awaitCommitted(2);

    assertThat(attempts).containsExactly("b[]");
  }

  private String ownRows(String change) {
    return "UPDATE inbox_parked %s WHERE consumer = '%s'".formatted(change, scene.name());
  }

  private InboxConsumer.Builder collecting() {
    return scene.builder().handler((connection, message) -> handled.add(message));
  }

  private void publish(OutboxEvent event) throws IOException {
    publish(event, writer);
  }

  /** Sends what the writer would store, decoded as a relay does it. */
  private void publish(OutboxEvent event, OutboxWriter with) throws IOException {
    List<String[]> columns = with.commands(List.of(event)).get(0).parameters();
    Map<String, String> headers =
        new ObjectMapper().readValue(columns.get(5)[0], new TypeReference<>() {});
    PayloadFormat format = PayloadFormat.named(headers.remove(PayloadFormat.MARKER));
    headers.put("id", event.id().toString());
    scene.sendBytes(
        scene.topic(), 0, event.aggregateId(), format.decode(columns.get(4)[0]), headers);
    scene.flush();
  }

  private static byte[] toAvro(String topic, GenericRecord order) {
    try {
      return new BinaryMessageEncoder<>(GenericData.get(), ORDER).encode(order).array();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static GenericRecord fromAvro(String topic, byte[] bytes) {
    try {
      return new BinaryMessageDecoder<GenericRecord>(GenericData.get(), ORDER).decode(bytes);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
