package org.outboxconnect.client.consumer.internal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.junit.jupiter.api.Test;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.client.consumer.IdentifyBy;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.client.internal.RecordIds;

/** What is read of a record, and what makes it unreadable. */
class RecordReaderTest {

  private static final String ID = "0198f1c7-9a3e-7b60-8a52-3f0d2c4b5a69";
  private static final RecordReader READER = reader(Map.of());
  private static final byte[] NO_UTF_8 = {'a', (byte) 0xC3, '('};

  @Test
  void should_read_key_value_and_the_last_value_of_each_header() {
    ConsumerRecord<byte[], byte[]> record = record("a".getBytes(UTF_8), "{}".getBytes(UTF_8));
    record.headers().add("id", "overwritten".getBytes(UTF_8)).add("id", ID.getBytes(UTF_8));
    record.headers().add("empty", null).add("binary", NO_UTF_8);

    InboxMessage message = ((Received.WithMessage) READER.read(record)).message();

    assertThat(message.id()).isEqualTo(UUID.fromString(ID));
    assertThat(message.key()).isEqualTo("a");
    assertThat(message.value()).isEqualTo("{}");
    assertThat(message.eventType()).isNull();
    assertThat(message.headers())
        .containsEntry("id", ID)
        .containsEntry("binary", "a\uFFFD(")
        .doesNotContainKey("empty");
    assertThat(message.position()).hasToString("order.events-2@42");
  }

  @Test
  void should_take_the_id_from_the_second_header_when_a_framework_has_hidden_the_first() {
    ConsumerRecord<byte[], byte[]> record = record(null, null);
    record.headers().add("eventId", ID.getBytes(UTF_8));

    InboxMessage message = ((Received.WithMessage) READER.read(record)).message();

    assertThat(message.id()).hasToString(ID);
    assertThat(message.key()).isNull();
    assertThat(message.value()).isNull();
  }

  @Test
  void should_map_a_numeric_id_by_the_source_of_its_topic_or_else_by_event_id() {
    ConsumerRecord<byte[], byte[]> record = record(null, null);
    record.headers().add("id", "42".getBytes(UTF_8));
    UUID fromPreviousRelay = id(Map.of("order.events", "orders"), record);
    record.headers().add("eventId", ID.getBytes(UTF_8));

    // Stored in inboxes, so it must never change.
    assertThat(fromPreviousRelay).hasToString("dae65d1d-d109-3ce3-bd39-d54ee8701703");
    assertThat(id(Map.of("order.events", "orders"), record)).isEqualTo(fromPreviousRelay);
    assertThat(id(Map.of("order.events", "billing"), record)).isNotEqualTo(fromPreviousRelay);
    assertThat(id(Map.of("other.events", "orders"), record)).hasToString(ID);
  }

  private static UUID id(Map<String, String> sources, ConsumerRecord<byte[], byte[]> record) {
    return ((Received.WithMessage) reader(sources).read(record)).message().id();
  }

  @Test
  void should_say_what_can_not_be_read_and_show_none_of_it() {
    assertThat(problem(record(null, null), "secret")).startsWith("header id is not a UUID");
    assertThat(problem(record(null, null), ID.replace('0', 'x')))
        .startsWith("header id is not a UUID");
    assertThat(problem(record(null, null))).startsWith("header id is missing");
  }

  @Test
  void should_keep_the_replacement_character_when_it_stands_there_by_right() {
    assertThat(problem(record("\uFFFD".getBytes(UTF_8), null), ID)).isNull();
  }

  @Test
  void should_know_the_key_of_a_record_without_an_id_so_that_later_ones_can_wait() {
    assertThat(READER.read(record("a".getBytes(UTF_8), null)).key()).isEqualTo("a");
  }

  @Test
  void should_read_the_binary_key_of_a_producer_and_ignore_its_own_id_header() {
    ConsumerRecord<byte[], byte[]> record = record(new byte[] {0, 42}, null);
    record
        .headers()
        .add("id", UUID.randomUUID().toString().getBytes(UTF_8))
        .add("eventId", ID.getBytes(UTF_8));

    Received.WithMessage read = (Received.WithMessage) READER.read(record);

    assertThat(read.key()).isEqualTo("0x002a");
    assertThat(read.message().keyBytes()).containsExactly(0, 42);
    assertThat(read.message().headers()).containsOnlyKeys("id", "eventId");
    assertThat(read.inboxId()).hasToString(ID);
    assertThat(read.formerMessageId()).as("as a release has dead-lettered it").isNull();
  }

  /** Inboxes store them. */
  @Test
  void should_never_change_the_identities_within_a_topic() {
    assertThat(RecordIds.ofEvent("orders", new RecordHeaders().add("eventId", ID.getBytes(UTF_8))))
        .hasToString("0198f1c7-9a3e-3cd8-92b1-9ee5a6470839");
    assertThat(RecordIds.ofPosition("orders", 2, 42, 0x0198f1c79a3eL))
        .hasToString("0198f1c7-9a3e-38e2-8dc1-03f3865b0fa1");
    assertThat(RecordIds.ofKey("orders", "42")).hasToString("d1af2e48-efa5-3647-b013-799dbd9fdc99");
    assertThat(RecordIds.ofKeyAndType(UUID.fromString(ID), "a".getBytes(UTF_8), "Placed"))
        .hasToString("0198f1c7-9a3e-3bd2-bbea-7b0f3f477ca5");
  }

  private static String problem(ConsumerRecord<byte[], byte[]> record, String id) {
    record.headers().add("id", id.getBytes(UTF_8));
    return problem(record);
  }

  private static String problem(ConsumerRecord<byte[], byte[]> record) {
    return READER.read(record) instanceof Received.Unreadable unreadable
        ? unreadable.problem()
        : null;
  }

  private static ConsumerRecord<byte[], byte[]> record(byte[] key, byte[] value) {
    return new ConsumerRecord<>("order.events", 2, 42, key, value);
  }

  private static RecordReader reader(Map<String, String> sources) {
    return new RecordReader(sources, IdentifyBy.EVENT_ID, message -> null, Inbox.forConsumer("c"));
  }
}
