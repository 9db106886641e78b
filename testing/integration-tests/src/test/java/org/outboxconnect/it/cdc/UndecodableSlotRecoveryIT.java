package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.it.cdc.CdcPipeline.CONNECTOR;

import java.sql.SQLException;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.testing.RequiredTool;

/**
 * Up to PostgreSQL 17, a slot cannot pass a change from before its publication existed. The
 * connector advances such a slot.
 */
@Tag("extended")
@RequiredTool("psql")
class UndecodableSlotRecoveryIT {

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline(17);

  @Test
  void should_deliver_every_event_in_order_after_the_publication_was_recreated() throws Exception {
    PIPELINE.create(CdcPipeline.confirmingOften(PIPELINE.quickConnector()));
    try (TopicReader reader = PIPELINE.reader("order.events")) {
      write(0, 1);
      reader.await(1);
      PIPELINE.stopConnector();
      PIPELINE.run("DROP PUBLICATION outbox");
      write(1, 6);
      ReadmeCommands.run(PIPELINE, "psql -v ON_ERROR_STOP=1 -f schema/admin/2_publication.sql");
      write(6, 11);
      assertThatThrownBy(() ->
              PIPELINE.run(
                  "SELECT pg_logical_slot_peek_binary_changes('outbox', NULL, NULL, 'proto_version', '1', 'publication_names', 'outbox')"))
          .hasMessageContaining("does not exist");

      PIPELINE.rest().resume(CONNECTOR);
      reader.awaitText("10");
      write(11, 12);

      assertThat(reader.awaitText("11").stream().map(TopicReader::value).distinct())
          .isEqualTo(IntStream.range(0, 12).mapToObj(Integer::toString).toList());
      String end = PIPELINE.texts("SELECT pg_current_wal_insert_lsn()").get(0);
      PIPELINE.awaitRow("SELECT 1 WHERE " + Parking.isConfirmed(end));
      PIPELINE.awaitStreaming();
      PIPELINE.awaitStatus("problem IS NULL AND possible_gap IS NULL");
    }
  }

  private static void write(int from, int to) throws SQLException {
    for (int number = from; number < to; number++) {
      PIPELINE.write(List.of(OutboxEvent.of("order", "one", "Happened", Integer.toString(number))));
    }
  }
}
