package org.outboxconnect.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.client.TestEvents.anEvent;

import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.Serializer;
import org.junit.jupiter.api.Test;

/** What the writer does with bytes, serializers and a store before it sends anything. */
class BinaryPayloadTest {

  private static final OutboxWriter WRITER = OutboxWriter.builder().build();

  private final MemoryStore store = new MemoryStore();

  @Test
  void should_keep_its_own_copy_of_the_bytes() {
    byte[] bytes = {1, 2};
    OutboxEvent.Builder builder = anEvent().payloadBytes(bytes, "image/png");
    OutboxEvent event = builder.build();
    bytes[0] = 9;
    event.payloadBytes()[1] = 9;

    assertThat(event.payloadBytes()).containsExactly(1, 2);
    assertThat(event.headers()).isEqualTo(Map.of("content-type", "image/png"));
    assertThatThrownBy(event::payloadJson).hasMessageContaining("payloadBytes()");
    assertThat(builder.payloadJson("{}").build().headers()).isEmpty();
  }

  @Test
  void should_never_make_a_tombstone_of_a_null() {
    assertThatThrownBy(() -> anEvent().payloadBytes(null, "a/b"))
        .hasMessageContainingAll("payload is null", "tombstone()");
    assertThatThrownBy(() -> anEvent().payload(null, adding(headers -> {})))
        .hasMessageContainingAll("payload is null", "tombstone()");
    assertThatThrownBy(() -> anEvent().payload("x", (topic, headers, x) -> null).build())
        .isInstanceOf(InvalidEventException.class)
        .hasMessageContainingAll("was serialized to null", "tombstone()");
  }

  @Test
  void should_reject_the_marker_header_from_a_caller_or_a_serializer() {
    String marker = "__connect.outbox.payload";
    assertRejected(WRITER, anEvent().header(marker, "bytes"), "reserved");
    assertRejected(WRITER, anEvent().tombstone().header(marker, "bytes"), "reserved");
    assertRejected(
        WRITER, anEvent().payload("x", adding(all -> all.add(marker, new byte[0]))), "reserved");
  }

  @Test
  void should_give_a_serializer_the_real_topic_and_keep_its_text_headers() {
    OutboxWriter writer = OutboxWriter.builder().topicPattern("prod.${aggregate_type}").build();
    BinarySerializer<String> serializer =
        adding(all -> all.add("echo", all.lastHeader("own").value()));
    OutboxEvent event =
        writer
            .event()
            .payload("x", serializer)
            .aggregateType("order")
            .aggregateId("42")
            .eventType("OrderPlaced")
            .header("own", "ü")
            .build();

    assertThat(event.payloadBytes()).asString(UTF_8).isEqualTo("prod.order x");
    assertThat(event.headers()).isEqualTo(Map.of("own", "ü", "echo", "ü", "content-type", "a/b"));
    assertThat(writer.commands(List.of(event))).hasSize(1);
    assertRejected(
        writer,
        anEvent().header("own", "").payload("x", serializer),
        "serialized for topic [order.events], but goes to [prod.order]");
  }

  @Test
  void should_reject_headers_of_a_serializer_that_cannot_be_carried_exactly() {
    Map.<Consumer<Headers>, String>of(
            all -> all.add("schema", new byte[] {(byte) 0x80}), "with a binary value",
            all -> all.add("schema", new byte[] {0, 0, 0, 7}), "with a binary value",
            all -> all.add("schema", null), "without a value",
            all -> all.add("schema", new byte[] {'a'}).add("schema", new byte[] {'b'}), "twice")
        .forEach((change, problem) ->
            assertThatThrownBy(() -> anEvent().payload("x", adding(change)).build())
                .isInstanceOf(InvalidEventException.class)
                .hasMessageContaining("header [schema] " + problem));
  }

  @Test
  void should_not_repeat_the_message_of_a_failing_serializer() {
    BinarySerializer<String> failing =
        (topic, headers, payload) -> {
          throw new IllegalArgumentException(payload);
        };

    assertThatThrownBy(() -> anEvent().payload("secret", failing).build())
        .hasMessageContaining("IllegalArgumentException")
        .hasMessageNotContaining("secret")
        .rootCause()
        .hasMessageNotContaining("secret");
  }

  @Test
  void should_reject_too_many_bytes_and_a_blank_content_type() {
    assertRejected(WRITER, anEvent().payloadBytes(new byte[900_001], "a/b"), "has 900001 bytes");
    assertRejected(WRITER, anEvent().payloadBytes(new byte[1], " "), "content type is blank");
  }

  @Test
  void should_upload_only_above_the_threshold_and_never_overwrite_another_payload() {
    OutboxWriter writer = OutboxWriter.builder().payloadStore(store, 4, 100).build();
    OutboxEvent.Builder event = anEvent().id(UUID.randomUUID());

    writer.commands(List.of(event.payloadBytes(new byte[4], "a/b").build()));
    writer.commands(List.of(event.tombstone().build()));
    assertThat(store.objects()).isEmpty();

    writer.commands(List.of(event.payloadBytes(new byte[5], "a/b").build()));
    writer.commands(List.of(event.payloadJson("[1,  2]").build()));
    assertThat(store.objects().values())
        .containsExactlyInAnyOrder(new byte[5], "[1,  2]".getBytes(UTF_8));
  }

  @Test
  void should_upload_nothing_when_any_event_of_the_list_is_invalid() {
    OutboxWriter writer = OutboxWriter.builder().payloadStore(store, 4, 100).build();
    OutboxEvent large = anEvent().payloadBytes(new byte[100], "a/b").build();

    assertThatThrownBy(() -> writer.commands(List.of(large, anEvent().eventType("").build())))
        .isInstanceOf(InvalidEventException.class);
    assertRejected(writer, anEvent().payloadBytes(new byte[101], "a/b"), "store's limit of 100");
    assertRejected(writer, anEvent().payloadJson("{not JSON}"), "JSON");
    assertThat(store.objects()).isEmpty();
  }

  private static void assertRejected(OutboxWriter writer, OutboxEvent.Builder event, String why) {
    assertThatThrownBy(() -> writer.append(UnsentConnection.inTransaction(), event.build()))
        .isInstanceOf(InvalidEventException.class)
        .hasMessageContaining(why);
  }

  /** Like a registry's serializer, it uses the topic and changes the headers. */
  private static BinarySerializer<String> adding(Consumer<Headers> change) {
    return KafkaPayloadSerializer.of(
        new Serializer<String>() {
          @Override
          public byte[] serialize(String topic, String payload) {
            throw new AssertionError("called without headers");
          }

          @Override
          public byte[] serialize(String topic, Headers headers, String payload) {
            change.accept(headers);
            return (topic + " " + payload).getBytes(UTF_8);
          }
        },
        "a/b");
  }
}
