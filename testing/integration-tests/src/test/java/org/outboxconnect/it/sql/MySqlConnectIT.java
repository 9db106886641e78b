package org.outboxconnect.it.sql;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.it.cdc.TopicReader;
import org.outboxconnect.stack.EmbeddedStackExtension;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.sql.SqlProduct;
import org.outboxconnect.storecontract.OutboxUnderTest;
import org.outboxconnect.testing.RequiredTool;

/**
 * MySQL under {@code PollingOutboxSource}, as {@code config render} prints it. The store and the
 * host each pass their contract in another test.
 */
@Tag("extended")
@RequiredTool("mysqld")
@SuppressWarnings({"try", "UnusedVariable"}) // the relay works in the background
class MySqlConnectIT {

  @RegisterExtension
  static final EmbeddedStackExtension SERVERS =
      new EmbeddedStackExtension(
          CdcPipeline.defaults().withoutPostgres().pluginJar(SqlProduct.MYSQL.driverJar()));

  @Test
  void should_deliver_in_order_and_take_its_buckets_again_when_it_has_lost_them() throws Exception {
    try (SqlOutbox outbox = new SqlOutbox(SqlProduct.MYSQL, SERVERS.stack().connect().rest());
        OutboxUnderTest.Relay relay = outbox.startRelay(Map.of());
        TopicReader reader =
            new TopicReader(SERVERS.stack().broker().bootstrapServers(), "order.events")) {
      deliver(outbox, 0, 20);
      Wait.require("an owner", TestDatabase.PATIENCE, () -> outbox.revokeOwnership() > 0);
      deliver(outbox, 20, 40);

      Map<String, List<Integer>> expected = Map.of("é", IntStream.range(0, 40).boxed().toList());
      assertThat(AnySqlDatabaseIT.firstDeliveries(reader.awaitFirsts(expected)))
          .isEqualTo(expected);
    }
  }

  private static void deliver(SqlOutbox outbox, int from, int to) throws Exception {
    try (OutboxUnderTest.Transaction transaction = outbox.begin()) {
      for (int number = from; number < to; number++) {
        transaction.append(OutboxEvent.of("order", "é", "Happened", "" + number));
      }
      transaction.commit();
    }
    Wait.require("the marks", TestDatabase.PATIENCE, () -> outbox.status().unpublished() == 0);
  }
}
