package org.outboxconnect.smt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.smt.OutboxRecordBuilder.anOutboxInsert;

import java.util.Map;
import org.apache.kafka.connect.source.SourceRecord;
import org.junit.jupiter.api.Test;

class OutboxMessageTest {

  @Test
  void should_pass_every_record_unchanged() {
    SourceRecord event = anOutboxInsert().build();
    try (OutboxMessage<SourceRecord> smt = new OutboxMessage<>()) {
      smt.configure(Map.of());

      assertThat(smt.apply(event)).isSameAs(event);
      assertThat(DebeziumRecords.foreign().values())
          .allSatisfy(record -> assertThat(smt.apply(record)).isSameAs(record));
    }
  }
}
