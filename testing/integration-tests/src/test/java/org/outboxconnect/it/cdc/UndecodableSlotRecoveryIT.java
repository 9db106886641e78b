package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.testing.RequiredTool;

/** Slot recovery on PostgreSQL 17 while OutboxCdcSource is not stopped, but has failed. */
@Tag("extended")
@RequiredTool("psql")
class UndecodableSlotRecoveryIT {

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline(17);

  @Test
  void should_deliver_every_event_in_order_after_the_publication_was_recreated() throws Exception {
    PIPELINE.create(CdcPipeline.confirmingOften(PIPELINE.quickConnector()));
    try (TopicReader reader = PIPELINE.reader("order.events");
        Connection superuser = PIPELINE.superuser()) {
      write(0, 1);
      reader.await(1);
      PIPELINE.run("DROP PUBLICATION outbox");
      write(1, 6);
      SchemaScripts.ADMIN.apply(superuser);
      write(6, 11);
      Wait.require(
          "the task to fail on the undecodable slot",
          CdcPipeline.GENEROUS,
          () -> PIPELINE.rest().status(CdcPipeline.CONNECTOR).traces().contains("undecodable"));

      ReadmeCommands.recoverSlot(PIPELINE);
      write(11, 12);

      assertThat(reader.awaitText("11").stream().map(TopicReader::value).distinct())
          .isEqualTo(IntStream.range(0, 12).mapToObj(Integer::toString).toList());
      assertThat(PIPELINE.texts("SELECT possible_gap IS NOT NULL FROM outbox_status"))
          .containsExactly("t");
    }
  }

  private static void write(int from, int to) throws SQLException {
    for (int number = from; number < to; number++) {
      PIPELINE.write(List.of(OutboxEvent.of("order", "one", "Happened", Integer.toString(number))));
    }
  }
}
