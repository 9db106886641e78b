package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.process.Wait;

/**
 * Topics with a small size limit, and deleted topics. Both relays read one outbox at the same time:
 * CDC writes to {@code <type>.events}, and polling to {@code <type>.polled}.
 */
public final class TopicFaults {

  static final String POLLING = "outbox-polling";
  private static final String LIMIT = "max.message.bytes";
  private static final List<String> SUFFIXES = List.of(".events", ".polled");

  private final CdcPipeline pipeline;

  /** Removes the connectors and events of an earlier test. */
  public TopicFaults(CdcPipeline pipeline) throws SQLException {
    this.pipeline = pipeline;
    removeRelays();
    pipeline.run(
        "SELECT pg_create_logical_replication_slot('outbox', 'pgoutput')",
        "GRANT outbox_poller TO " + CdcPipeline.RELAY);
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

  ConnectorFile polling() {
    return pipeline
        .packagedConnector("outbox-polling.json")
        .with("topic.pattern", "${aggregate_type}.polled")
        .with("park.attempts", "2");
  }

  /** An oversized event between two small ones stops its aggregate, until the limit is lifted. */
  public void requireOrderAroundOversizedEvent(ConnectorFile cdc) throws Exception {
    createLimitedTopics("Large");
    append("Large", "a", 1, 1, 10);
    append("Large", "a", 2, 2, 51_000);
    append("Large", "a", 3, 3, 10);
    append("Large", "b", 4, 4, 10);
    String id = pipeline.texts("SELECT id FROM outbox WHERE payload::text LIKE '\"2 %'").get(0);
    pipeline.rest().create(CdcPipeline.failing(cdc));
    pipeline.rest().create(polling());

    try (TopicReader captured = pipeline.reader("Large.events");
        TopicReader polled = pipeline.reader("Large.polled")) {
      assertThat(pipeline.awaitFailure()).contains("[" + id + "]", "[Large.events]");
      Wait.require(
          "the event to be parked",
          CdcPipeline.GENEROUS,
          () ->
              pipeline
                  .watch("SELECT event_id FROM outbox_parked WHERE state = 'parked'")
                  .contains(id));
      assertThat(numbers(polled, 4)).containsExactly(1, 4);
      assertThat(numbers(captured, 1)).containsExactly(1);
      Wait.require("the log", CdcPipeline.GENEROUS, () -> log().contains("Parked event [" + id));
      assertThat(log()).containsPattern("Parked event \\[" + id + ".*\\[Large.polled]");

      liftLimits("Large");
      pipeline.rest().restartTask(CdcPipeline.CONNECTOR, 0);
      pipeline.run("SELECT outbox_release()");
      assertThat(numbers(captured, 4)).containsExactly(1, 2, 3, 4);
      assertThat(numbers(polled, 3)).containsExactly(1, 4, 2, 3);
    }
  }

  /** Events that fit the topic arrive, although a batch of them does not fit. */
  void requireDeliveryOfOversizedBatches(ConnectorFile cdc) throws Exception {
    createLimitedTopics("Batch");
    append("Batch", "a", 1, 200, 1_000);
    // Otherwise the producer may send the records as fast as a busy worker hands them over.
    pipeline.rest().create(cdc.with("producer.override.linger.ms", "400"));
    pipeline.rest().create(polling().with("producer.override.linger.ms", "400"));

    for (String suffix : SUFFIXES) {
      try (TopicReader reader = pipeline.reader("Batch" + suffix)) {
        assertThat(numbers(reader, 200)).isEqualTo(IntStream.rangeClosed(1, 200).boxed().toList());
      }
      assertThat(log()).containsPattern("Batch" + suffix + "-0, splitting and retrying");
    }
  }

  /** Connect creates the topic again, and the events of another topic arrive too. */
  void requireRecoveryFromDeletedTopic(ConnectorFile cdc) throws Exception {
    pipeline.rest().create(cdc);
    pipeline.rest().create(polling());
    deleteAfterFirstEvent("Deleted");
    append("Deleted", "a", 2, 3, 10);
    append("Other", "a", 4, 4, 10);

    for (String suffix : SUFFIXES) {
      try (TopicReader deleted = pipeline.reader("Deleted" + suffix);
          TopicReader other = pipeline.reader("Other" + suffix)) {
        assertThat(numbers(deleted, 3)).endsWith(2, 3);
        assertThat(numbers(other, 4)).containsExactly(4);
      }
    }
  }

  /** The producer's metadata still has the old partitions when the next events arrive. */
  void requireRecoveryFromTopicWithFewerPartitions(ConnectorFile cdc) throws Exception {
    pipeline.rest().create(cdc);
    pipeline.rest().create(polling());
    SUFFIXES.forEach(suffix -> pipeline.stack().broker().createTopic("Shrunk" + suffix, 6));
    deleteAfterFirstEvent("Shrunk");
    createLimitedTopics("Shrunk");
    append("Shrunk", "a", 2, 3, 10);

    for (String suffix : SUFFIXES) {
      try (TopicReader reader = pipeline.reader("Shrunk" + suffix)) {
        assertThat(numbers(reader, 3)).endsWith(2, 3);
      }
      assertThat(log()).contains("[Shrunk" + suffix + "] was recreated with fewer partitions");
    }
  }

  /**
   * If nothing creates the topic, CDC with the policy {@code fail} fails with its name, and a
   * restart loses nothing. Polling holds the topic, and resumes by itself.
   */
  void requireFailureThatNamesMissingTopic(ConnectorFile cdc) throws Exception {
    createLimitedTopics("Missing");
    pipeline.stack().broker().createTopic("__debezium-heartbeat.missing", 1);
    pipeline
        .rest()
        .create(withoutTopicCreation(CdcPipeline.failing(cdc).with("topic.prefix", "missing")));
    pipeline.rest().create(withoutTopicCreation(polling()));
    deleteAfterFirstEvent("Missing");
    append("Missing", "a", 2, 3, 10);

    assertThat(pipeline.awaitFailure()).contains("Missing.events", "does not exist");
    pipeline.awaitStatus("last_publish_error ~ 'Cannot send to.*Missing.polled.*does not exist'");

    createLimitedTopics("Missing");
    pipeline.rest().restart(CdcPipeline.CONNECTOR);
    for (String suffix : SUFFIXES) {
      try (TopicReader reader = pipeline.reader("Missing" + suffix)) {
        assertThat(numbers(reader, 3)).endsWith(2, 3);
      }
    }
  }

  static ConnectorFile withoutTopicCreation(ConnectorFile connector) {
    ConnectorFile result = connector;
    for (String key : List.copyOf(connector.keys())) {
      result = key.startsWith("topic.creation.") ? result.without(key) : result;
    }
    return result;
  }

  private void deleteAfterFirstEvent(String type) throws Exception {
    append(type, "a", 1, 1, 10);
    List<String> topics = SUFFIXES.stream().map(suffix -> type + suffix).toList();
    for (String topic : topics) {
      try (TopicReader reader = pipeline.reader(topic)) {
        reader.await(1);
      }
    }
    try (Admin admin = admin()) {
      admin.deleteTopics(topics).all().get();
      Wait.require(
          "the topics to be deleted",
          CdcPipeline.GENEROUS,
          () -> admin.listTopics().names().get().stream().noneMatch(topics::contains));
    }
  }

  private void createLimitedTopics(String type) {
    SUFFIXES.forEach(
        suffix -> pipeline.stack().broker().createTopic(type + suffix, 1, Map.of(LIMIT, "20000")));
  }

  private void liftLimits(String type) throws Exception {
    AlterConfigOp lift = new AlterConfigOp(new ConfigEntry(LIMIT, ""), AlterConfigOp.OpType.DELETE);
    try (Admin admin = admin()) {
      for (String suffix : SUFFIXES) {
        ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, type + suffix);
        admin.incrementalAlterConfigs(Map.of(topic, List.of(lift))).all().get();
        Wait.require(
            "the broker to apply the limit",
            CdcPipeline.GENEROUS,
            () ->
                admin
                    .describeConfigs(List.of(topic))
                    .all()
                    .get()
                    .get(topic)
                    .get(LIMIT)
                    .isDefault());
      }
    }
  }

  /** Each payload starts with its number. */
  void append(String type, String aggregate, int first, int last, int bytes) throws SQLException {
    pipeline.run(
        """
        SELECT outbox_append(ARRAY[NULL::uuid], '{%s}', '{%s}', '{Made}',
          ARRAY[to_jsonb(n || ' ' || repeat('x', %d))::text], '{NULL}')
        FROM generate_series(%d, %d) AS n"""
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
