package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.stack.connect.ConnectorFile;

/** Rows and tables that stop the packaged relay: what it says, and how it goes on. */
@Tag("extended")
class OutboxGuardFailIT {

  private static final String MARK = "DE00MARKED";
  private static final String POLICY = "transforms.guard.on.violation";

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

  private static final HostileRows ROWS = new HostileRows(PIPELINE);

  @BeforeAll
  static void prepareTables() throws SQLException {
    // Before the constraints go: outbox_create takes them from this outbox.
    PIPELINE.run(
        "CREATE SCHEMA shop",
        "SELECT outbox_create('shop', 'outbox')",
        "SELECT outbox_create('sales', 'messages')");
    ROWS.dropConstraints();
  }

  @BeforeEach
  void stop() {
    if (!PIPELINE.rest().get("/connectors").isEmpty()) {
      PIPELINE.stopConnector();
    }
  }

  @Test
  void should_name_the_event_when_it_fails_and_go_on_when_it_is_taken_aside() throws Exception {
    ConnectorFile packaged = packaged();
    String id =
        ROWS.insertWith(
            Map.of(
                "aggregate_type",
                "my order/v1",
                "aggregate_id",
                MARK,
                "payload",
                "{\"iban\": \"%s\"}".formatted(MARK),
                "headers",
                "{\"iban\": \"%s\"}".formatted(MARK)));
    ROWS.insert("Next", "{}");

    // The control: without the guard it fails, too, and nobody learns which event it is.
    PIPELINE.reconfigure(
        packaged
            .with("transforms", "headers,outbox")
            .without("transforms.guard.type")
            .without(POLICY));
    assertThat(PIPELINE.awaitFailure()).containsIgnoringCase("topic").doesNotContain(id);

    PIPELINE.reconfigure(packaged);
    assertThat(PIPELINE.awaitFailure())
        .contains("Cannot send event [" + id + "] of table [sales.outbox] on topic [outbox.sales")
        .contains("rule [aggregate-type]", "[Hint: ")
        .doesNotContain(MARK);

    PIPELINE.reconfigure(packaged.with(POLICY, "quarantine"));
    try (TopicReader quarantine = PIPELINE.reader("outbox.quarantine");
        TopicReader events = PIPELINE.reader("Next.events")) {
      assertThat(TopicReader.key(quarantine.awaitHeader("outbox.id", id))).isEqualTo(MARK);
      assertThat(events.await(1)).hasSize(1);
    }
    assertThat(PIPELINE.reconfigure(packaged).running()).isTrue();
  }

  @Test
  void should_deliver_the_event_when_the_setting_that_forbids_it_is_changed() throws Exception {
    ConnectorFile packaged = packaged();
    String id = ROWS.insert("Unlisted", "{\"n\": 1}");

    PIPELINE.reconfigure(packaged.with("transforms.guard.aggregate.types", "Good,Next"));
    assertThat(PIPELINE.awaitFailure())
        .contains("Cannot send event [" + id + "] of table [sales.outbox]")
        .contains("rule [aggregate-type-not-listed], Aggregate type [Unlisted] is not listed")
        .contains("its topic would be [Unlisted.events]");

    PIPELINE.reconfigure(packaged.with("transforms.guard.aggregate.types", "Good,Next,Unlisted"));
    try (TopicReader events = PIPELINE.reader("Unlisted.events")) {
      assertThat(events.await(1)).extracting(TopicReader::value).containsExactly("{\"n\": 1}");
    }
  }

  @Test
  void should_fail_with_the_tables_name_when_another_table_is_captured() throws Exception {
    ConnectorFile packaged = packaged();
    PIPELINE.run(
        "CREATE TABLE orders (id int PRIMARY KEY, iban text)",
        "GRANT SELECT ON orders TO outbox_relay",
        "ALTER PUBLICATION outbox ADD TABLE orders",
        "INSERT INTO orders VALUES (1, '%s')".formatted(MARK));
    ROWS.insert("AfterOrders", "{}");

    PIPELINE.reconfigure(
        packaged
            .with("table.include.list", "sales\\.(outbox|orders)")
            .with("guardrail.collections.max", "2")
            .with(POLICY, "quarantine"));
    assertThat(PIPELINE.awaitFailure())
        .contains("Table [sales.orders] is not an outbox table (operation [c], LSN [")
        .contains("found columns [id, iban]")
        .doesNotContain(MARK);

    PIPELINE.reconfigure(packaged);
    try (TopicReader events = PIPELINE.reader("AfterOrders.events")) {
      assertThat(events.await(1)).hasSize(1);
    }
    PIPELINE.run("ALTER PUBLICATION outbox DROP TABLE orders", "DROP TABLE orders");
  }

  @Test
  void should_take_the_second_of_two_colliding_topics_aside_where_the_broker_stops_the_task()
      throws Exception {
    ConnectorFile packaged = packaged();
    PIPELINE.reconfigure(packaged.with(POLICY, "quarantine"));
    ROWS.insert("line.item", "{}");
    String taken = ROWS.insert("line_item", "{}");
    try (TopicReader quarantine = PIPELINE.reader("outbox.quarantine")) {
      assertThat(TopicReader.header(quarantine.awaitHeader("outbox.id", taken), "outbox.rule"))
          .isEqualTo("topic-name");
    }
    assertThat(PIPELINE.rest().status(CdcPipeline.CONNECTOR).running()).isTrue();

    // The control: the same without the guard.
    PIPELINE.reconfigure(
        packaged
            .with("transforms", "headers,outbox")
            .without("transforms.guard.type")
            .without(POLICY));
    ROWS.insert("order.item", "{}");
    ROWS.insert("order_item", "{}");
    assertThat(PIPELINE.awaitFailure()).contains("order_item.events", "collides with");

    // Leaves the slot behind them.
    PIPELINE.reconfigure(
        packaged
            .with(POLICY, "quarantine")
            .with("transforms.guard.aggregate.types", "AfterCollision,order.item"));
    ROWS.insert("AfterCollision", "{}");
    try (TopicReader events = PIPELINE.reader("AfterCollision.events")) {
      assertThat(events.await(1)).hasSize(1);
    }
  }

  /** Each time one key differs from the packaged file, none of them one of the chain's. */
  @Test
  void should_need_one_key_when_prefix_schema_or_table_is_renamed() throws Exception {
    ConnectorFile packaged = PIPELINE.debeziumConnector();
    PIPELINE.run(
        "ALTER PUBLICATION outbox ADD TABLE shop.outbox, sales.messages",
        "GRANT USAGE ON SCHEMA shop TO outbox_relay",
        "GRANT SELECT ON shop.outbox, sales.messages TO outbox_relay");

    requireDelivery(packaged.with("table.include.list", "shop\\.outbox"), "shop.outbox", "Schema");
    requireDelivery(
        packaged.with("table.include.list", "sales\\.messages"), "sales.messages", "Table");
    requireDelivery(
        packaged.with("table.include.list", "sales\\.outbox").with("topic.prefix", "renamed"),
        "sales.outbox",
        "Prefix");
  }

  private static ConnectorFile packaged() {
    return PIPELINE.debeziumConnector();
  }

  private static void requireDelivery(ConnectorFile connector, String table, String aggregateType)
      throws SQLException {
    PIPELINE.reconfigure(connector);
    PIPELINE.run(
        ("INSERT INTO %s (id, aggregate_type, aggregate_id, event_type, payload)"
                + " VALUES (gen_random_uuid(), '%s', 'one', 'Happened', '{}')")
            .formatted(table, aggregateType));
    try (TopicReader events = PIPELINE.reader(aggregateType + ".events")) {
      assertThat(events.await(1)).hasSize(1);
    }
  }
}
