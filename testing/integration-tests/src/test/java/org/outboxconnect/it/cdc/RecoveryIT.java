package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.testing.RequiredTool;

/**
 * Events that were written without a usable slot reach Kafka by the procedure of
 * docs/operations/slot-recovery.md, with the ids that the writer was told.
 */
@RequiredTool("psql")
@Tag("ci")
class RecoveryIT {

  private static final String KEPT =
      "SELECT id FROM outbox WHERE published_at IS NULL ORDER BY position";

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

  @BeforeEach
  void startAnew() throws SQLException {
    PIPELINE.removeRelay();
    PIPELINE.run("SELECT outbox_set_relay('unknown')");
  }

  @Test
  void should_deliver_the_events_of_a_retired_slot_in_order_and_report_no_gap() throws Exception {
    List<String> retire = ReadmeCommands.of("slot-recovery.md", "## Retiring a slot");
    List<String> events = write("Retired", "before the first slot");
    makeSlot();
    PIPELINE.run("SELECT outbox_clear_gap()");
    PIPELINE.createConnector();
    try (TopicReader reader = PIPELINE.reader("Retired.events")) {
      assertThat(deliveredIds(reader, 1)).isEqualTo(events);
      PIPELINE.stopConnector();
      events.addAll(write("Retired", "1", "2", "3"));

      ReadmeCommands.run(PIPELINE, retire.get(0));
      events.addAll(write("Retired", "without a slot"));
      ReadmeCommands.recoverSlot(PIPELINE);
      events.addAll(write("Retired", "in the new slot"));

      Wait.require("an empty outbox", CdcPipeline.GENEROUS, () -> PIPELINE.watch(KEPT).isEmpty());
      reader.awaitText("in the new slot");
      assertThat(deliveredIds(reader, events.size()).stream().distinct()).isEqualTo(events);
      assertThat(PIPELINE.texts("SELECT concat(problem, possible_gap) FROM outbox_status"))
          .containsExactly("");
    }
  }

  private static void makeSlot() throws SQLException {
    try (Connection superuser = PIPELINE.superuser()) {
      SchemaScripts.ADMIN.apply(superuser);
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
