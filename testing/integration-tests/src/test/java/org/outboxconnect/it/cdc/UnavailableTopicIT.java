package org.outboxconnect.it.cdc;

import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.DisplayNameGeneration;
import org.junit.jupiter.api.DisplayNameGenerator.ReplaceUnderscores;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.stack.connect.ConnectCluster;
import org.outboxconnect.stack.kafka.KafkaBroker;
import org.outboxconnect.stack.process.Wait;

/**
 * One of three brokers is down, and a topic requires all three. {@code DebeziumComparisonIT} has
 * the default preset.
 */
@Tag("extended")
@DisplayNameGeneration(ReplaceUnderscores.class)
class UnavailableTopicIT {

  @RegisterExtension
  static final CdcPipeline PIPELINE =
      new CdcPipeline(
          stack ->
              stack
                  .brokers(3)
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
