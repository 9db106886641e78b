package org.outboxconnect.connect.internal.cdc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.UUID;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.source.SourceRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.connect.internal.cdc.change.ChangeInspector;
import org.outboxconnect.connect.internal.cdc.config.Chain;

/** WAL messages that the task leaves to the SMTs. */
class RawMessagesTest {

  private static final String TEST_EVENT =
      """
      {"id":"%s","aggregate_type":"outboxctl-test","aggregate_id":"a","event_type":"Test","headers":{},"payload":1}"""
          .formatted(new UUID(1, 1));

  @ParameterizedTest
  @CsvSource({
    "org.outboxconnect.smt.OutboxMessage, false",
    "OutboxMessage, false",
    "com.example.OutboxMessage, true"
  })
  void should_be_left_to_another_smt_with_the_same_name(String type, boolean staysRaw) {
    Chain chain = new Chain(Map.of("transforms", "first", "transforms.first.type", type));

    assertThat(chain.needsRawMessages()).isEqualTo(staysRaw);
  }

  @Test
  void should_count_as_test_events_only_if_they_are_valid() {
    assertThat(isTestEvent(TEST_EVENT, 7L)).isTrue();
    assertThat(isTestEvent(TEST_EVENT.replace("outboxctl-test", "order"), 7L)).isFalse();
    assertThat(isTestEvent(TEST_EVENT.replace("1}", ""), 7L)).as("truncated").isFalse();
    assertThat(isTestEvent(TEST_EVENT, null)).as("outside a transaction").isFalse();
  }

  private static boolean isTestEvent(String content, Long transaction) {
    Schema source = SchemaBuilder.struct().field("txId", Schema.OPTIONAL_INT64_SCHEMA).build();
    Schema message =
        SchemaBuilder.struct()
            .field("prefix", Schema.STRING_SCHEMA)
            .field("content", Schema.BYTES_SCHEMA)
            .build();
    Schema change =
        SchemaBuilder.struct()
            .name("io.debezium.connector.postgresql.MessageValue")
            .field("source", source)
            .field("message", message)
            .build();
    Struct body = new Struct(message).put("prefix", "outbox.public.outbox");
    body.put("content", content.getBytes(UTF_8));
    Struct value = new Struct(change).put("message", body);
    value.put("source", new Struct(source).put("txId", transaction));
    return ChangeInspector.isTestEvent(new SourceRecord(Map.of(), Map.of(), "t", change, value));
  }
}
