package org.outboxconnect.smt;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.smt.OutboxRecordBuilder.EVENT_ID;
import static org.outboxconnect.smt.OutboxRecordBuilder.anOutboxInsert;

import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.connect.header.Header;
import org.apache.kafka.connect.source.SourceRecord;
import org.junit.jupiter.api.Test;
import org.springframework.kafka.support.SimpleKafkaHeaderMapper;
import org.springframework.kafka.support.converter.MessagingMessageConverter;
import org.springframework.messaging.Message;
import org.springframework.messaging.support.MessageBuilder;

/** What a Spring listener sees of the headers that the packaged SMT chain writes. */
class SpringHeadersTest {

  private final ConsumerRecord<Object, Object> record =
      consumed(new PackagedChain(Map.of()).relayed(anOutboxInsert().build()));
  private final MessagingMessageConverter converter = new MessagingMessageConverter();

  /** Spring reserves the header {@code id}, which is why the relay also writes {@code eventId}. */
  @Test
  void should_keep_the_event_id_when_spring_replaces_the_id_header() {
    Message<?> message = converter.toMessage(record, null, null, null);
    Message<?> copy = MessageBuilder.fromMessage(message).setHeader("step", 2).build();

    assertThatThrownBy(() -> message.getHeaders().getId())
        .isInstanceOf(IllegalArgumentException.class);
    assertThat(copy.getHeaders().getId()).isNotNull().isNotEqualTo(UUID.fromString(EVENT_ID));
    assertThat(copy.getHeaders().get("eventId", byte[].class)).asString(UTF_8).isEqualTo(EVENT_ID);
  }

  @Test
  void should_give_the_event_id_as_a_string_when_the_header_is_mapped_raw() {
    SimpleKafkaHeaderMapper mapper = new SimpleKafkaHeaderMapper();
    mapper.addRawMappedHeader("eventId", true);
    converter.setHeaderMapper(mapper);

    Message<?> message = converter.toMessage(record, null, null, null);

    assertThat(message.getHeaders()).containsEntry("eventId", EVENT_ID);
  }

  private static ConsumerRecord<Object, Object> consumed(SourceRecord relayed) {
    ConsumerRecord<Object, Object> consumed =
        new ConsumerRecord<>(relayed.topic(), 0, 0, relayed.key(), relayed.value());
    for (Header header : relayed.headers()) {
      consumed.headers().add(header.key(), PackagedChain.bytes(relayed, header.key()));
    }
    return consumed;
  }
}
