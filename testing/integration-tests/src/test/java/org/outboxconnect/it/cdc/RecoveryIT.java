package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.CONNECTOR;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.OutboxEvent;

/** An operator drops the slot for good, and later brings it back. Delivery goes on meanwhile. */
@Tag("ci")
class RecoveryIT {

  private static final String SLOTS = "SELECT slot_name FROM pg_replication_slots";

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

  @Test
  void should_deliver_in_order_without_a_slot_until_it_is_recovered_and_report_no_gap()
      throws Exception {
    PIPELINE.create(CdcPipeline.confirmingOften(PIPELINE.quickConnector()));
    List<String> events = write("Dropped", "in the first slot");
    try (TopicReader reader = PIPELINE.reader("Dropped.events")) {
      assertThat(deliveredIds(reader, 1)).isEqualTo(events);

      ReadmeCommands.outboxctl(PIPELINE, "drop-slot");
      events.addAll(write("Dropped", "1", "2", "without a slot"));
      reader.awaitText("without a slot");
      PIPELINE.awaitEmpty("outbox");
      String delivered = PIPELINE.texts("SELECT now()").get(0);
      PIPELINE.awaitStatus(
          "problem_code = 'slot_dropped' AND now() - relay_delay > '%s'".formatted(delivered));
      assertThat(PIPELINE.texts(SLOTS)).isEmpty();

      ReadmeCommands.outboxctl(
          PIPELINE,
          "recover --connect %s --connector %s"
              .formatted(PIPELINE.stack().connect().worker(0).restUrl(), CONNECTOR));
      PIPELINE.awaitStreaming();
      events.addAll(write("Dropped", "in the new slot"));

      reader.awaitText("in the new slot");
      assertThat(deliveredIds(reader, events.size()).stream().distinct()).isEqualTo(events);
      PIPELINE.awaitEmpty("outbox");
      PIPELINE.awaitStatus("problem IS NULL AND possible_gap IS NULL");
    }
  }

  /** Writes one transaction each, all of one aggregate, and returns their ids. */
  private static List<String> write(String aggregateType, String... payloads) throws SQLException {
    List<String> ids = new ArrayList<>();
    for (String text : payloads) {
      OutboxEvent event = OutboxEvent.of(aggregateType, "one", "Happened", '"' + text + '"');
      PIPELINE.write(List.of(event));
      ids.add(event.id().toString());
    }
    return ids;
  }

  private static List<String> deliveredIds(TopicReader reader, int count) {
    return reader.await(count).stream().map(record -> TopicReader.header(record, "id")).toList();
  }
}
