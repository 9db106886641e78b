package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.UnaryOperator;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.stack.connect.ConnectCluster;
import org.outboxconnect.stack.kafka.KafkaBroker;
import org.outboxconnect.stack.net.TcpProxy;
import org.outboxconnect.stack.process.Wait;

/**
 * A fault of one of three brokers stalls a topic, or one of its partitions. The package {@code
 * comparison} has these faults for the default preset.
 */
@Tag("extended")
class UnavailableTopicIT {

  @RegisterExtension
  static final CdcPipeline PIPELINE =
      new CdcPipeline(stack ->
          stack
              .brokers(3)
              .workersBehindProxies()
              .workerSetting("config.storage.replication.factor", "3")
              .workerSetting("offset.storage.replication.factor", "3")
              .workerSetting("status.storage.replication.factor", "3"));

  @ParameterizedTest
  @CsvSource({
    "outbox-polling.json,          disabled",
    "outbox-polling.json,          enabled",
    "outbox-cdc-exactly-once.json, enabled"
  })
  void should_hold_only_that_topic_and_resume_in_order(String preset, String exactlyOnce)
      throws Exception {
    TopicFaults faults = new TopicFaults(PIPELINE);
    String strict = "strict" + UUID.randomUUID();
    String healthy = "healthy" + UUID.randomUUID();
    KafkaBroker third = PIPELINE.stack().broker().cluster().get(2);
    if (third.alive()) {
      third.stop();
    }
    try (Admin admin = faults.admin();
        FurtherWorker worker =
            new FurtherWorker(
                PIPELINE, "group-" + strict, Map.of("exactly.once.source.support", exactlyOnce));
        ConnectCluster cluster = worker.start();
        TopicReader ofStrict = PIPELINE.reader(strict + ".events");
        TopicReader ofHealthy = PIPELINE.reader(healthy + ".events")) {
      admin.createTopics(List.of(new NewTopic(strict + ".events", 1, (short) 3))).all().get();
      requireReplicas(admin, strict + ".events", "3");
      cluster
          .rest()
          .create(
              PIPELINE
                  .packagedConnector(preset)
                  .with("database.password", CdcPipeline.PASSWORD)
                  .with("producer.override.transaction.timeout.ms", "10000"));
      // The last of these would be sent alone, and stop everything.
      faults.append(strict, "a", 1, 9, 10);
      faults.append(strict, "a", 10, 10, 5_000);
      faults.append(healthy, "a", 1, 10, 10);

      Parking.requireInOrder(ofHealthy, Parking.numbers(1, 10));
      awaitErrorFor(strict);
      requireReplicas(admin, strict + ".events", "2");
      Parking.requireInOrder(ofStrict, Parking.numbers(1, 10));

      // Now the task does not know yet. A transaction expires, and stops all topics meanwhile.
      PIPELINE.run("UPDATE outbox_registry SET publish_error = NULL");
      requireReplicas(admin, strict + ".events", "3");
      faults.append(strict, "a", 11, 20, 10);
      faults.append(healthy, "a", 11, 20, 10);
      awaitErrorFor(strict);
      requireReplicas(admin, strict + ".events", "2");

      Parking.requireInOrder(ofStrict, Parking.numbers(1, 20));
      Parking.requireInOrder(ofHealthy, Parking.numbers(1, 20));
    }
  }

  @Test
  void should_let_only_the_events_of_an_offline_partition_wait_when_polling() throws Exception {
    try (PolledTopics topics = new PolledTopics(PIPELINE, UnaryOperator.identity())) {
      topics.takePartitionOffline();
      topics.appendForEveryAggregate();
      PIPELINE.awaitStatus("last_publish_error ~ 'partition has no leader'");
      topics.appendForEveryAggregate();

      topics.requireAllButStalledPartition();

      topics.bringPartitionBack();
      topics.requireAllInOrder();
    }
  }

  @Test
  void should_keep_the_order_when_an_smt_changes_the_key_and_so_the_partition() throws Exception {
    try (PolledTopics topics =
        new PolledTopics(
            PIPELINE,
            polling ->
                polling
                    .with("transforms", "key")
                    .with(
                        "transforms.key.type", "org.apache.kafka.connect.transforms.HoistField$Key")
                    .with("transforms.key.field", "id"))) {
      assertThat(topics.stalledAggregates())
          .as("aggregates of the stalled partition whose ID belongs to another one")
          .anyMatch(id -> !topics.isKeyOfStalledPartition(id));
      topics.takePartitionOffline();
      topics.appendForEveryAggregate();
      // The mispredicted records stall in the producer, and the next task holds the whole topic.
      PIPELINE.awaitStatus("last_publish_error ~ 'Cannot send to topic.*partition has no leader'");
      topics.appendForEveryAggregate();

      topics.requireHealthyTopic();

      topics.bringPartitionBack();
      topics.appendForEveryAggregate();
      topics.requireAllInOrder();
    }
  }

  /** A task reads only while a further batch fits beside the events in flight. */
  @Test
  void should_poll_up_to_its_limit_in_flight_when_only_the_worker_cannot_reach_a_leader()
      throws Exception {
    TcpProxy proxy = PIPELINE.stack().brokerProxy();
    try (PolledTopics topics =
        new PolledTopics(
            PIPELINE, polling -> polling.with("batch.size", "10").with("batches.in.flight", "4"))) {
      assertThat(proxy.cut()).isPositive();
      topics.appendForStalledPartition(30);
      PIPELINE.awaitStatus("last_publish_error ~ 'has not acknowledged a record'");
      topics.appendForHealthyPartitions();

      topics.requireAllButStalledPartition();

      topics.appendForStalledPartition(10);
      topics.appendForHealthyPartitions();
      assertThat(Wait.until(Duration.ofSeconds(5), topics::isHealthyTopicPublished)).isFalse();

      proxy.restore();
      topics.requireAllInOrder();
    } finally {
      proxy.restore();
    }
  }

  private static void awaitErrorFor(String topic) {
    PIPELINE.awaitStatus(
        "parked_events = 0 AND last_publish_error ~ '%s.*in-sync replicas'".formatted(topic));
  }

  private static void requireReplicas(Admin admin, String topic, String count) throws Exception {
    String key = "min.insync.replicas";
    var resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
    var change = new AlterConfigOp(new ConfigEntry(key, count), AlterConfigOp.OpType.SET);
    admin.incrementalAlterConfigs(Map.of(resource, List.of(change))).all().get();
    Wait.require(
        "the brokers to apply " + key,
        CdcPipeline.GENEROUS,
        () ->
            admin
                .describeConfigs(List.of(resource))
                .all()
                .get()
                .get(resource)
                .get(key)
                .value()
                .equals(count));
  }
}
