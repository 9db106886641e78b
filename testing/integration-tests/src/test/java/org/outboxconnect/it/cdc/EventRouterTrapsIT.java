package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.process.Wait;

/**
 * What stops EventRouter or the producer behind it on a real worker, with the guard and without.
 */
@Tag("extended")
class EventRouterTrapsIT {

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

  @BeforeEach
  void stop() {
    if (!PIPELINE.rest().get("/connectors").isEmpty()) {
      PIPELINE.stopConnector();
    }
  }

  @Test
  void should_stop_without_the_guard_and_warn_once_with_it_when_truncates_are_captured()
      throws Exception {
    ConnectorFile captured = PIPELINE.debeziumConnector().with("skipped.operations", "none");
    PIPELINE.run("ALTER PUBLICATION outbox SET (publish = 'insert, truncate')");
    // The control: EventRouter alone.
    PIPELINE.reconfigure(
        captured.with("transforms", "outbox").without("transforms.outbox.predicate"));

    PIPELINE.run(
        "UPDATE outbox SET published_at = now()",
        "TRUNCATE outbox",
        "TRUNCATE outbox",
        "ALTER PUBLICATION outbox SET (publish = 'insert')");
    write("Truncated");
    assertThat(PIPELINE.awaitFailure()).contains("io.debezium.transforms.outbox.EventRouter");

    PIPELINE.reconfigure(captured);
    try (TopicReader events = PIPELINE.reader("Truncated.events")) {
      assertThat(events.await(1)).hasSize(1); // it stands behind both in the WAL
    }
    assertThat(logLines("Dropped change [t] of table [sales.outbox]")).hasSize(1);
  }

  @Test
  void should_name_event_and_topic_when_a_type_is_not_listed_whose_topic_nobody_made()
      throws Exception {
    ConnectorFile listed = topicsByHand().with("transforms.guard.aggregate.types", "Listed");
    PIPELINE.stack().broker().createTopic("Listed.events", 1);
    PIPELINE.reconfigure(listed);
    write("Listed");
    OutboxEvent unlisted = write("Unlisted");
    write("Listed");

    try (TopicReader made = PIPELINE.reader("Listed.events");
        TopicReader missing = PIPELINE.reader("Unlisted.events")) {
      assertThat(PIPELINE.awaitFailure())
          .contains("event [%s]".formatted(unlisted.id()), "[Unlisted.events]");

      PIPELINE.stack().broker().createTopic("Unlisted.events", 1);
      PIPELINE.reconfigure(listed.with("transforms.guard.aggregate.types", "Listed,Unlisted"));

      made.await(2);
      missing.await(1);
    }
  }

  /** The control: nobody told the guard which topics there are. */
  @Test
  void should_wait_with_a_running_task_when_a_topic_is_missing_and_no_type_is_listed()
      throws Exception {
    PIPELINE.stack().broker().createTopic("Made.events", 1);
    PIPELINE.reconfigure(topicsByHand());
    write("Made");
    write("Missing");
    write("Made");

    try (TopicReader made = PIPELINE.reader("Made.events");
        TopicReader missing = PIPELINE.reader("Missing.events")) {
      Wait.require(
          "the producer's complaint",
          CdcPipeline.GENEROUS,
          () -> !logLines("{Missing.events=UNKNOWN_TOPIC_OR_PARTITION}").isEmpty());
      assertThat(PIPELINE.rest().status(CdcPipeline.CONNECTOR).running()).isTrue();
      assertThat(made.await(1)).hasSize(1);

      PIPELINE.stack().broker().createTopic("Missing.events", 1);

      missing.await(1);
      made.await(2);
    }
  }

  /** Anybody who may connect can emit it. The control is the pattern that everybody writes. */
  @Test
  void should_keep_a_message_away_when_its_prefix_has_a_line_end() throws Exception {
    String everything = PIPELINE.debeziumConnector().value("message.prefix.exclude.list");
    assertThat(everything).isEqualTo("(?s).*");
    String emit = "SELECT pg_logical_emit_message(true, E'outbox.\\nx', 'hostile')";
    PIPELINE.reconfigure(PIPELINE.debeziumConnector());

    PIPELINE.run(emit);
    write("Behind");
    try (TopicReader events = PIPELINE.reader("Behind.events")) {
      assertThat(events.await(1)).hasSize(1); // it stands behind the message in the WAL
    }
    String broker = PIPELINE.stack().broker().bootstrapServers();
    try (Admin admin = Admin.create(Map.<String, Object>of("bootstrap.servers", broker))) {
      assertThat(admin.listTopics().names().get()).doesNotContain("outbox.message");
    }

    PIPELINE.stopConnector();
    PIPELINE.reconfigure(PIPELINE.debeziumConnector().with("message.prefix.exclude.list", ".*"));
    PIPELINE.run(emit);
    try (TopicReader messages = PIPELINE.reader("outbox.message")) {
      assertThat(messages.await(1)).isNotEmpty();
    }
  }

  /** Neither Connect nor the broker makes topics. */
  private static ConnectorFile topicsByHand() {
    ConnectorFile connector = PIPELINE.debeziumConnector();
    for (String key : connector.keys()) {
      if (key.startsWith("topic.creation.") || key.startsWith("heartbeat.")) {
        connector = connector.without(key); // a heartbeat would wait for its topic first
      }
    }
    return connector;
  }

  private static List<String> logLines(String part) throws Exception {
    return Files.readAllLines(PIPELINE.stack().connect().worker(0).logFile()).stream()
        .filter(line -> line.contains(part))
        .toList();
  }

  private static OutboxEvent write(String aggregateType) throws SQLException {
    OutboxEvent event = OutboxEvent.of(aggregateType, "one", "Happened", "{}");
    PIPELINE.write(List.of(event));
    return event;
  }
}
