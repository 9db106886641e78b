package org.outboxconnect.client.consumer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Arrays;
import java.util.Map;
import java.util.UUID;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.Size;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.Deserializer;
import org.outboxconnect.client.UnreadablePayloadException;

class InboxMessageTest {

  private static final UUID ID = UUID.randomUUID();
  private static final RecordPosition POSITION = new RecordPosition("order.events", 0, 0);
  private static final Map<String, String> HEADERS = Map.of("schema", "7", "raw", "a\uFFFD");

  @Property(tries = 300, seed = "25")
  void should_keep_any_bytes_and_give_only_exact_text(@ForAll @Size(max = 6) byte[] bytes) {
    InboxMessage message = message(bytes);
    String text = new String(bytes, UTF_8);

    assertThat(message.bytes()).isEqualTo(bytes);
    assertThat(message.headers()).isEqualTo(HEADERS);
    assertThat(message.isTombstone()).isFalse();
    assertThat(message).isEqualTo(message(bytes.clone())).hasSameHashCodeAs(message(bytes));
    assertThat(message.isText()).isEqualTo(Arrays.equals(bytes, text.getBytes(UTF_8)));
    if (message.isText()) {
      assertThat(message).isEqualTo(new InboxMessage(ID, POSITION, "k", text, HEADERS));
    } else {
      assertThatThrownBy(message::value).isInstanceOf(UnreadablePayloadException.class);
    }
  }

  @Example
  void should_find_an_invalid_byte_at_the_end_of_a_large_value() {
    byte[] bytes = "ü".repeat(1 << 20).getBytes(UTF_8);

    assertThat(message(bytes).isText()).isTrue();
    assertThat(message(Arrays.copyOf(bytes, bytes.length - 1)).isText()).isFalse();
  }

  @Example
  void should_pass_topic_and_intact_headers_to_a_deserializer_but_no_tombstone() {
    Deserializer<String> echo =
        new Deserializer<>() {
          @Override
          public String deserialize(String topic, byte[] data) {
            throw new AssertionError("called without headers");
          }

          @Override
          public String deserialize(String topic, Headers headers, byte[] data) {
            return topic + Arrays.stream(headers.toArray()).map(Header::key).toList() + data[0];
          }
        };

    assertThat(message(new byte[] {-1}).value(echo)).isEqualTo("order.events[schema]-1");
    assertThat(message(null).value(echo)).isNull();
  }

  private static InboxMessage message(byte[] bytes) {
    return InboxMessage.ofBytes(ID, POSITION, "k", bytes, HEADERS);
  }
}
