package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.stack.process.Wait;

/**
 * Rows are marked or deleted once Kafka has acknowledged them, and not when the relay has read
 * them.
 */
@Tag("extended")
class RetainedMarksIT {

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

  private final OutboxWriter writer = OutboxWriter.builder().mode(OutboxMode.RETAINED).build();

  @BeforeAll
  static void createConnector() {
    PIPELINE.create(CdcPipeline.confirmingOften(PIPELINE.packagedConnector()));
  }

  @Test
  void should_mark_all_rows_when_the_events_are_on_Kafka() throws Exception {
    int events = 200;
    write("Plain", events);

    awaitAllMarked("Plain");

    try (TopicReader reader = PIPELINE.reader("Plain.events")) {
      assertThat(reader.await(events)).hasSize(events);
    }
    assertThat(PIPELINE.texts("SELECT count(*) FROM outbox WHERE aggregate_type = 'Plain'"))
        .containsExactly(Integer.toString(events));
  }

  @Test
  void should_settle_no_row_when_the_relay_has_read_it_and_the_broker_is_down() throws Exception {
    write("Blocked", 1);
    awaitAllMarked("Blocked"); // so that the topic is there and the producer knows it
    PIPELINE.stack().broker().kill();
    write("Blocked", 1);
    PIPELINE.write(List.of(OutboxEvent.of("Blocked", "one", "Happened", "7")));

    Wait.require(
        "a publish error",
        CdcPipeline.GENEROUS,
        () -> !PIPELINE.watch("SELECT 1 FROM outbox_status WHERE publish_errors > 0").isEmpty());

    assertThat(unmarked("Blocked")).hasSize(2);
    PIPELINE.stack().broker().start();
    awaitAllMarked("Blocked");
    try (TopicReader reader = PIPELINE.reader("Blocked.events")) {
      assertThat(reader.awaitText("7")).extracting(TopicReader::value).startsWith("0", "0");
    }
  }

  private static void awaitAllMarked(String aggregateType) {
    Wait.require(
        "all rows to be marked", CdcPipeline.GENEROUS, () -> unmarked(aggregateType).isEmpty());
  }

  private static List<String> unmarked(String aggregateType) throws SQLException {
    return PIPELINE.watch(
        "SELECT id FROM outbox WHERE aggregate_type = '%s' AND published_at IS NULL"
            .formatted(aggregateType));
  }

  private void write(String aggregateType, int events) throws SQLException {
    try (Connection service = PIPELINE.service()) {
      writer.appendAll(
          service,
          IntStream.range(0, events)
              .mapToObj(n -> OutboxEvent.of(aggregateType, "one", "Happened", "" + n))
              .toList());
      service.commit();
    }
  }
}
