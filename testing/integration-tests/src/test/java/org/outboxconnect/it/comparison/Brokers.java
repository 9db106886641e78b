package org.outboxconnect.it.comparison;

import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.ConfigResource;
import org.outboxconnect.it.cdc.Acls;
import org.outboxconnect.stack.EmbeddedStackBuilder;
import org.outboxconnect.stack.kafka.KafkaBroker;
import org.outboxconnect.stack.process.Wait;

/** The three brokers, and what a Kafka administrator does with them. */
final class Brokers implements AutoCloseable {

  /** The presets create topics with this many partitions. */
  static final int PARTITIONS = 6;

  private static final short REPLICAS = 3;
  private static final String PROTOCOLS = "PLAINTEXT:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT";

  private final KafkaBroker first;
  private final Admin admin;

  Brokers(KafkaBroker first) {
    this.first = first;
    this.admin = Admin.create(Map.of("bootstrap.servers", first.bootstrapServers()));
  }

  /** Three brokers, of which the workers reach the first through a proxy. */
  static EmbeddedStackBuilder withProxy(EmbeddedStackBuilder stack) {
    return withAcls(stack)
        .workersBehindProxies()
        .brokerSetting("listener.security.protocol.map", PROTOCOLS + ",DETOUR:PLAINTEXT");
  }

  /**
   * Until the controllers have a quorum, their authorizer admits only superusers. They therefore
   * log in to each other, while ACLs still apply to the anonymous clients.
   */
  static EmbeddedStackBuilder withAcls(EmbeddedStackBuilder stack) {
    String login =
        "org.apache.kafka.common.security.plain.PlainLoginModule required"
            + " username=\"broker\" password=\"secret\" user_broker=\"secret\";";
    return Acls.enable(stack)
        .brokers(REPLICAS)
        .brokerSetting("super.users", "User:broker")
        .brokerSetting("listener.security.protocol.map", PROTOCOLS)
        .brokerSetting("sasl.mechanism.controller.protocol", "PLAIN")
        .brokerSetting("listener.name.controller.sasl.enabled.mechanisms", "PLAIN")
        .brokerSetting("listener.name.controller.plain.sasl.jaas.config", login);
  }

  String bootstrapServers() {
    return first.bootstrapServers();
  }

  List<KafkaBroker> all() {
    return first.cluster();
  }

  Admin admin() {
    return admin;
  }

  void createTopic(String topic, int partitions, Map<String, String> settings) throws Exception {
    admin
        .createTopics(List.of(new NewTopic(topic, partitions, REPLICAS).configs(settings)))
        .all()
        .get();
  }

  void set(String topic, String key, String value) throws Exception {
    var resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
    var change = new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET);
    admin.incrementalAlterConfigs(Map.of(resource, List.of(change))).all().get();
  }

  boolean has(String topic) throws Exception {
    return admin.listTopics().names().get().contains(topic);
  }

  /** Waits until every partition of every topic has exactly this many in-sync replicas. */
  void awaitInSyncReplicas(int count) {
    Wait.require(
        count + " in-sync replicas",
        GENEROUS,
        () -> partitions().allMatch(partition -> partition.isr().size() == count));
  }

  private Stream<TopicPartitionInfo> partitions() throws Exception {
    Set<String> topics = admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get();
    return admin.describeTopics(topics).allTopicNames().get().values().stream()
        .flatMap(topic -> topic.partitions().stream());
  }

  /** Starts the brokers that are down, and allows everything. */
  void repair() throws Exception {
    all().stream().filter(broker -> !broker.alive()).forEach(KafkaBroker::start);
    Acls.allowAll(admin);
    Wait.require(
        "all replicas to be in sync",
        GENEROUS,
        () -> partitions().allMatch(each -> each.isr().size() == each.replicas().size()));
  }

  @Override
  public void close() {
    admin.close(Duration.ZERO);
  }
}
