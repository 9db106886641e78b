package org.outboxconnect.it.comparison;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.it.comparison.Takeovers.Fault;
import org.outboxconnect.it.comparison.Takeovers.Role;
import org.outboxconnect.it.failure.TimedFlow;
import org.outboxconnect.stack.connect.ConnectorFile;

/**
 * Measures the longest wait of any event when the reader's worker is lost, with Connect's default
 * rebalance delay. {@code takeover.runs} and {@code takeover.debezium.runs} set the number of
 * kills, and of freezes, for each side. The table is written to {@code
 * target/TakeoverComparisonIT.md}.
 */
@Tag("soak")
@Timeout(value = 2, unit = TimeUnit.HOURS)
@TestMethodOrder(OrderAnnotation.class)
class TakeoverComparisonIT {

  private static final Path TABLE = Path.of("target", "TakeoverComparisonIT.md");

  @RegisterExtension
  static final CdcPipeline PIPELINE =
      new CdcPipeline(
          stack -> stack.workers(2).workerSetting("scheduled.rebalance.max.delay.ms", "300000"));

  private static final TakeoverTable WAITS = new TakeoverTable();

  @Test
  @Order(1)
  void should_take_over_within_2_seconds_of_a_kill_and_15_of_a_freeze() throws Exception {
    int runs = Integer.getInteger("takeover.runs", 10);
    assumeTrue(runs > 0);
    PIPELINE.createConnector();

    try (TimedFlow flow =
        new TimedFlow(
            PIPELINE, OutboxWriter.builder().build()::appendAll, "order", "order.events")) {
      measure(TakeoverTable.OURS, PIPELINE.packagedConnector(), flow, runs);
    }

    assertThat(WAITS.longest(TakeoverTable.OURS, Fault.KILL))
        .isLessThanOrEqualTo(Duration.ofSeconds(2));
    assertThat(WAITS.longest(TakeoverTable.OURS, Fault.FREEZE))
        .isLessThanOrEqualTo(Duration.ofSeconds(15));
  }

  @Test
  @Order(2)
  void should_lose_nothing_with_plain_debezium_either() throws Exception {
    int runs = Integer.getInteger("takeover.debezium.runs", 2);
    assumeTrue(runs > 0);
    PIPELINE.run(
        "CREATE ROLE %s LOGIN REPLICATION PASSWORD '%s'"
            .formatted(Database.DEBEZIUM_ROLE, Database.PASSWORD),
        "SET search_path = public",
        Database.DEBEZIUM_OUTBOX);
    Connectors.Setup debezium = Connectors.debezium();
    ConnectorFile connector =
        debezium
            .connector()
            .with("topic.prefix", "debezium")
            .with("database.dbname", "${env:OUTBOX_DB_NAME}")
            .secretsFolder(PIPELINE.stack().secretsFolder());
    PIPELINE.create(connector);
    PIPELINE.awaitRow(
        "SELECT 1 FROM pg_stat_replication WHERE usename = '%s' AND state = 'streaming'"
            .formatted(Database.DEBEZIUM_ROLE));

    try (TimedFlow flow =
        new TimedFlow(
            PIPELINE,
            TakeoverComparisonIT::insertAndDelete,
            "order",
            debezium.topics().apply("order"))) {
      measure(TakeoverTable.DEBEZIUM, connector, flow, runs);
    }
  }

  /** The follower and the leader take turns, because Connect waits only for a follower. */
  private static void measure(String side, ConnectorFile connector, TimedFlow flow, int runs)
      throws Exception {
    try (Takeovers takeovers = new Takeovers(PIPELINE, connector, flow)) {
      for (Fault fault : Fault.values()) {
        for (int run = 0; run < runs; run++) {
          Role role = run % 2 == 0 ? Role.FOLLOWER : Role.LEADER;
          Duration wait = takeovers.longestWait(fault, role);
          Trial.log("%s, %s of the %s: %d ms".formatted(side, fault, role, wait.toMillis()));
          WAITS.add(side, fault, role, wait);
          Files.writeString(TABLE, WAITS.markdown());
        }
      }
      flow.requireAllInOrder();
    } finally {
      // The logs explain the figures, also of a test that has passed.
      PIPELINE.stack().copyLogsTo(Path.of("target", "stack-logs", "TakeoverComparisonIT"));
    }
  }

  private static void insertAndDelete(Connection service, List<OutboxEvent> events)
      throws SQLException {
    try (PreparedStatement insert =
            service.prepareStatement(
                "INSERT INTO public.outboxevent VALUES (?, ?, ?, 'Counted', '{\"n\": 1}')");
        PreparedStatement delete =
            service.prepareStatement("DELETE FROM public.outboxevent WHERE id = ?")) {
      for (OutboxEvent event : events) {
        insert.setObject(1, event.id());
        insert.setString(2, event.aggregateType());
        insert.setString(3, event.aggregateId());
        insert.addBatch();
        delete.setObject(1, event.id());
        delete.addBatch();
      }
      insert.executeBatch();
      delete.executeBatch();
    }
  }
}
