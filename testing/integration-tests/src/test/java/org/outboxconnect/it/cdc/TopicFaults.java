package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.process.Wait;

/**
 * Topics with a small size limit, and deleted topics. The relays take turns, because each settles
 * the rows that it sends. Polling writes to {@code <type>.polled}, and then CDC to {@code
 * <type>.events}.
 */
public final class TopicFaults {

  static final String POLLING = "outbox-polling";
  private static final String LIMIT = "max.message.bytes";

  private final CdcPipeline pipeline;

  /** Removes the connectors and events of an earlier test. */
  public TopicFaults(CdcPipeline pipeline) throws SQLException {
    this.pipeline = pipeline;
    removeRelays();
    pipeline.createSlot();
    pipeline.run("GRANT outbox_poller TO " + CdcPipeline.RELAY);
  }

  /** Leaves no connector, slot or event. */
  public void removeRelays() throws SQLException {
    if (pipeline.rest().get("/connectors").toString().contains(POLLING)) {
      pipeline.stopTasks(POLLING);
      pipeline.rest().delete(POLLING);
    }
    pipeline.removeRelay();
    pipeline.run("TRUNCATE outbox_parked");
  }

  /** Ends the polling connector, and prepares a slot that has none of its events. */
  void switchToCdc() throws SQLException {
    if (pipeline.rest().get("/connectors").toString().contains(POLLING)) {
      pipeline.stopTasks(POLLING);
      pipeline.rest().delete(POLLING);
    }
    pipeline.run(
        "SELECT pg_drop_replication_slot('outbox')",
        "SET outbox.marking = on", // allows the removal of pending rows
        "TRUNCATE outbox, outbox_parked",
        "SELECT outbox_set_relay('unknown')");
    pipeline.createSlot();
  }

  private interface Check {
    void run(ConnectorFile connector, String suffix) throws Exception;
  }

  private void withEachRelay(ConnectorFile cdc, Check check) throws Exception {
    check.run(polling(), ".polled");
    switchToCdc();
    check.run(cdc, ".events");
  }

  ConnectorFile polling() {
    return pipeline
        .packagedConnector("outbox-polling.json")
        .with("topic.pattern", "${aggregate_type}.polled")
        .with("park.attempts", "2");
  }

  /** An oversized event between two small ones stops its aggregate, until the limit is lifted. */
  public void requireOrderAroundOversizedEvent(ConnectorFile cdc) throws Exception {
    String polledId = appendAroundOversizedEvent("Large.polled");
    pipeline.rest().create(polling());
    try (TopicReader polled = pipeline.reader("Large.polled")) {
      pipeline.awaitRow(
          "SELECT 1 FROM outbox_parked WHERE state = 'parked' AND event_id = '%s'"
              .formatted(polledId));
      assertThat(numbers(polled, 4)).containsExactly(1, 4);
      Wait.require(
          "the log", CdcPipeline.GENEROUS, () -> log().contains("Parked event [" + polledId));
      assertThat(log()).containsPattern("Parked event \\[" + polledId + ".*\\[Large.polled]");

      liftLimit("Large.polled");
      pipeline.run("SELECT outbox_release()");
      assertThat(numbers(polled, 3)).containsExactly(1, 4, 2, 3);
    }

    switchToCdc();
    String id = appendAroundOversizedEvent("Large.events");
    pipeline.rest().create(CdcPipeline.failing(cdc));
    try (TopicReader captured = pipeline.reader("Large.events")) {
      assertThat(pipeline.awaitFailure()).contains("[" + id + "]", "[Large.events]");
      assertThat(numbers(captured, 1)).containsExactly(1);

      liftLimit("Large.events");
      pipeline.rest().restartTasks(CdcPipeline.CONNECTOR);
      assertThat(numbers(captured, 4)).containsExactly(1, 2, 3, 4);
    }
  }

  /** Returns the ID of the oversized event. */
  private String appendAroundOversizedEvent(String topic) throws SQLException {
    createLimitedTopic(topic);
    append("Large", "a", 1, 1, 10);
    append("Large", "a", 2, 2, 51_000);
    append("Large", "a", 3, 3, 10);
    append("Large", "b", 4, 4, 10);
    return pipeline.texts("SELECT id FROM outbox WHERE payload::text LIKE '\"2 %'").get(0);
  }

  /** Events that fit the topic arrive, although a batch of them does not fit. */
  void requireDeliveryOfOversizedBatches(ConnectorFile cdc) throws Exception {
    withEachRelay(
        cdc,
        (connector, suffix) -> {
          createLimitedTopic("Batch" + suffix);
          append("Batch", "a", 1, 200, 1_000);
          // Otherwise the producer may send the records as fast as a busy worker hands them over.
          pipeline.rest().create(connector.with("producer.override.linger.ms", "400"));

          try (TopicReader reader = pipeline.reader("Batch" + suffix)) {
            assertThat(numbers(reader, 200)).isEqualTo(Parking.numbers(1, 200));
          }
          assertThat(log()).containsPattern("Batch" + suffix + "-0, splitting and retrying");
        });
  }

  /** Connect creates the topic again, and the events of another topic arrive too. */
  void requireRecoveryFromDeletedTopic(ConnectorFile cdc) throws Exception {
    withEachRelay(
        cdc,
        (connector, suffix) -> {
          pipeline.rest().create(connector);
          deleteAfterFirstEvent("Deleted", suffix);
          append("Deleted", "a", 2, 3, 10);
          append("Other", "a", 4, 4, 10);

          try (TopicReader deleted = pipeline.reader("Deleted" + suffix);
              TopicReader other = pipeline.reader("Other" + suffix)) {
            assertThat(numbers(deleted, 3)).endsWith(2, 3);
            assertThat(numbers(other, 4)).containsExactly(4);
          }
        });
  }

  /** The producer's metadata still has the old partitions when the next events arrive. */
  void requireRecoveryFromTopicWithFewerPartitions(ConnectorFile cdc) throws Exception {
    withEachRelay(
        cdc,
        (connector, suffix) -> {
          pipeline.rest().create(connector);
          pipeline.stack().broker().createTopic("Shrunk" + suffix, 6);
          deleteAfterFirstEvent("Shrunk", suffix);
          createLimitedTopic("Shrunk" + suffix);
          append("Shrunk", "a", 2, 3, 10);

          try (TopicReader reader = pipeline.reader("Shrunk" + suffix)) {
            assertThat(numbers(reader, 3)).endsWith(2, 3);
          }
          assertThat(log()).contains("[Shrunk" + suffix + "] was recreated with fewer partitions");
        });
  }

  /**
   * If nothing creates the topic, CDC with the policy {@code fail} fails with its name, and a
   * restart loses nothing. Polling holds the topic, and resumes by itself.
   */
  void requireFailureThatNamesMissingTopic(ConnectorFile cdc) throws Exception {
    pipeline.stack().broker().createTopic("__debezium-heartbeat.missing", 1);
    withEachRelay(
        CdcPipeline.failing(cdc).with("topic.prefix", "missing"),
        (connector, suffix) -> {
          createLimitedTopic("Missing" + suffix);
          pipeline.rest().create(withoutTopicCreation(connector));
          deleteAfterFirstEvent("Missing", suffix);
          append("Missing", "a", 2, 3, 10);

          if (connector.name().equals(POLLING)) {
            pipeline.awaitStatus(
                "last_publish_error ~ 'Cannot send to.*Missing.polled.*does not exist'");
            createLimitedTopic("Missing" + suffix);
          } else {
            assertThat(pipeline.awaitFailure()).contains("Missing.events", "does not exist");
            createLimitedTopic("Missing" + suffix);
            pipeline.rest().restart(CdcPipeline.CONNECTOR);
          }
          try (TopicReader reader = pipeline.reader("Missing" + suffix)) {
            assertThat(numbers(reader, 3)).endsWith(2, 3);
          }
        });
  }

  static ConnectorFile withoutTopicCreation(ConnectorFile connector) {
    ConnectorFile result = connector;
    for (String key : List.copyOf(connector.keys())) {
      result = key.startsWith("topic.creation.") ? result.without(key) : result;
    }
    return result;
  }

  private void deleteAfterFirstEvent(String type, String suffix) throws Exception {
    append(type, "a", 1, 1, 10);
    String topic = type + suffix;
    try (TopicReader reader = pipeline.reader(topic)) {
      reader.await(1);
    }
    try (Admin admin = admin()) {
      admin.deleteTopics(List.of(topic)).all().get();
      Wait.require(
          "the topic to be deleted",
          CdcPipeline.GENEROUS,
          () -> !admin.listTopics().names().get().contains(topic));
    }
  }

  private void createLimitedTopic(String topic) {
    pipeline.stack().broker().createTopic(topic, 1, Map.of(LIMIT, "20000"));
  }

  private void liftLimit(String name) throws Exception {
    AlterConfigOp lift = new AlterConfigOp(new ConfigEntry(LIMIT, ""), AlterConfigOp.OpType.DELETE);
    ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, name);
    try (Admin admin = admin()) {
      admin.incrementalAlterConfigs(Map.of(topic, List.of(lift))).all().get();
      Wait.require(
          "the broker to apply the limit",
          CdcPipeline.GENEROUS,
          () ->
              admin.describeConfigs(List.of(topic)).all().get().get(topic).get(LIMIT).isDefault());
    }
  }

  /** Each payload starts with its number. */
  void append(String type, String aggregate, int first, int last, int bytes) throws SQLException {
    pipeline.run(
        """
        SELECT outbox_append(ARRAY[NULL::uuid], '{%s}', '{%s}', '{Made}',
          ARRAY[to_jsonb(n || ' ' || repeat('x', %d))::text], '{NULL}')
        FROM generate_series(%d, %d) AS n\
        """
            .formatted(type, aggregate, bytes, first, last));
  }

  /** The numbers in the order of their first delivery, once this one has arrived. */
  static List<Integer> numbers(TopicReader reader, int awaited) {
    return reader.awaitText("\"" + awaited + " ").stream()
        .map(TopicReader::value)
        .map(value -> Integer.valueOf(value.substring(1, value.indexOf(' '))))
        .distinct()
        .toList();
  }

  String log() throws Exception {
    return Files.readString(
        pipeline.stack().connect().worker(0).logFile(), StandardCharsets.ISO_8859_1);
  }

  Admin admin() {
    return Admin.create(Map.of("bootstrap.servers", pipeline.stack().broker().bootstrapServers()));
  }
}
