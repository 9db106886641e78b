package org.outboxconnect.operations.internal.install;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.relay.internal.kafka.Replicas;
import org.outboxconnect.stack.connect.ConnectCluster;
import org.outboxconnect.stack.kafka.KafkaBroker;
import org.outboxconnect.stack.process.FreePorts;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;

/** The topics on three brokers that have Kafka's default of one replica. */
@Tag("extended")
@SuppressWarnings({"try", "UnusedVariable"}) // relays work in the background
class TopicReplicasIT {

  private static final int LOGIN_PORT = FreePorts.next();
  private static final String LOGIN = PlainLoginModule.class.getName() + " required ";

  private static WorkFolder folder;
  private static KafkaBroker brokers;
  private static ConnectCluster connect;
  private static Admin admin;

  @RegisterExtension final Installation shop = new Installation();

  @BeforeAll
  static void startCluster() {
    folder = WorkFolder.create();
    brokers =
        KafkaBroker.builder()
            .nodes(3)
            .setting("default.replication.factor", "1")
            .setting("min.insync.replicas", "1")
            .setting(
                "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
            .setting("super.users", "User:ANONYMOUS")
            // On a second listener, the user "shop" logs in and has only what a test allows.
            .detour(LOGIN_PORT, "127.0.0.1:" + LOGIN_PORT, null)
            .detourReachesAllNodes()
            .setting(
                "listener.security.protocol.map",
                "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,DETOUR:SASL_PLAINTEXT")
            .setting("listener.name.detour.sasl.enabled.mechanisms", "PLAIN")
            .setting("listener.name.detour.plain.sasl.jaas.config", LOGIN + "user_shop=secret;")
            .start(folder);
    String archive = "connect-plugin/target/outbox-connect-%s.zip";
    connect =
        ConnectCluster.builder()
            .pluginArchive(
                Installation.ROOT.resolve(archive.formatted(System.getProperty("outbox.version"))))
            .workerProperties(Installation.ROOT.resolve("connector-configs/worker.properties"))
            .secret("db-password", Installation.PASSWORD)
            .start(folder, brokers.bootstrapServers());
    admin = Admin.create(Map.of("bootstrap.servers", brokers.bootstrapServers()));
  }

  @AfterAll
  static void stopCluster() throws Exception {
    for (AutoCloseable part : new AutoCloseable[] {admin, connect, brokers, folder}) {
      if (part != null) {
        part.close();
      }
    }
  }

  @AfterEach
  void deleteConnectors() {
    connect.rest().get("/connectors").forEach(each -> connect.rest().delete(each.asText()));
  }

  @Test
  void should_create_three_replicas_when_install_has_created_the_connector() throws Exception {
    install(ctl(), "--schema=public").exits(0);
    shop.append(1, 1, 1);

    assertThat(
            List.of(shop.topic(), "__debezium-heartbeat." + shop.name(), "outboxctl-test.events"))
        .allSatisfy(topic -> assertThat(replicas(topic)).as(topic).isEqualTo(3));
    assertThat(ctl().run("doctor").text()).doesNotContain("topic-replicas");
  }

  @Test
  void should_refuse_a_new_connector_until_the_brokers_or_the_replicas_are_given()
      throws Exception {
    assertThat(install(ctl().withoutKafka()).exits(2).err())
        .contains("--bootstrap-server", "--set topic.creation.default.replication.factor=3");
    assertThat(shop.texts(InstallIT.LEFTOVERS)).isEmpty();

    install(
            ctl().withoutKafka(),
            "--no-test-event",
            "--set=topic.creation.default.replication.factor=3")
        .exits(0);

    assertThat(replicas("__debezium-heartbeat." + shop.name())).isEqualTo(3);
    ctl().withoutKafka().run("install", "--yes", "--name", shop.name()).exits(0);
  }

  @Test
  void should_create_three_replicas_in_the_embedded_relay_also_while_a_broker_is_down()
      throws Exception {
    shop.ctl()
        .withoutConnect()
        .withoutKafka()
        .run("install", "--yes", "--relay=polling", "--schema=public")
        .exits(0);
    KafkaBroker third = brokers.cluster().get(2);
    try (OutboxRelay relay =
        OutboxRelay.builder()
            .dataSource(shop.dataSource())
            .kafka(Map.of("bootstrap.servers", brokers.bootstrapServers()))
            .start()) {
      shop.append(1, 1, 1);
      assertThat(replicas(shop.topic())).isEqualTo(3);

      third.stop();
      try {
        Wait.require(
            "two brokers",
            Installation.DEADLINE,
            () -> admin.describeCluster().nodes().get().size() == 2);
        shop.run("SELECT outbox_append('late', '1', 'Placed', '{}')");
        assertThat(replicas("late.events")).isEqualTo(3);
      } finally {
        third.start();
      }
    }
  }

  @Test
  void should_choose_three_replicas_when_the_login_may_not_read_settings_or_create_topics()
      throws Exception {
    NewTopic creatable = new NewTopic("creatable", Optional.of(1), Optional.empty());
    NewTopic forbidden = new NewTopic("forbidden", Optional.of(1), Optional.empty());
    var topic = new ResourcePattern(ResourceType.TOPIC, creatable.name(), PatternType.LITERAL);
    var create =
        new AccessControlEntry("User:shop", "*", AclOperation.CREATE, AclPermissionType.ALLOW);
    admin.createAcls(List.of(new AclBinding(topic, create))).all().get();
    Map<String, Object> login =
        Map.of(
            "bootstrap.servers",
            "127.0.0.1:" + LOGIN_PORT,
            "security.protocol",
            "SASL_PLAINTEXT",
            "sasl.mechanism",
            "PLAIN",
            "sasl.jaas.config",
            LOGIN + "username=shop password=secret;");

    try (Admin restricted = Admin.create(login)) {
      var trial = new CreateTopicsOptions().validateOnly(true);
      Wait.require(
          "the ACL",
          Installation.DEADLINE,
          () -> restricted.createTopics(List.of(creatable), trial).all().get() == null);
      for (NewTopic each : List.of(creatable, forbidden)) {
        assertThatThrownBy(
                restricted.createTopics(List.of(each), trial).replicationFactor(each.name())::get)
            .hasCauseInstanceOf(AuthorizationException.class);

        assertThat(Replicas.applyTo(restricted, each).replicationFactor()).isEqualTo((short) 3);
      }
    }
  }

  @Test
  void should_fail_plain_doctor_when_a_topic_has_the_default_of_one_replica() throws Exception {
    // The presets create their topics in this way.
    admin
        .createTopics(List.of(new NewTopic(shop.topic(), Optional.of(6), Optional.empty())))
        .all()
        .get();
    assertThat(replicas(shop.topic())).isEqualTo(1);

    Ctl.Result doctor =
        Ctl.PLAIN.run(
            "doctor", "--bootstrap-server", brokers.bootstrapServers(), "--topic", shop.topic());

    assertThat(doctor.exits(1).out())
        .contains("topic-replicas", shop.topic(), "kafka-reassign-partitions.sh");
  }

  private Ctl ctl() {
    return shop.ctl()
        .with("OUTBOXCTL_CONNECT", connect.worker(0).restUrl())
        .with("OUTBOXCTL_BOOTSTRAP_SERVER", brokers.bootstrapServers());
  }

  private Ctl.Result install(Ctl ctl, String... arguments) {
    String reference = "--db-password-ref=${dir:%s:db-password}".formatted(connect.secretsFolder());
    return ctl.with("OUTBOX_DB_PASSWORD", Installation.PASSWORD)
        .run(
            Stream.concat(
                    Stream.of("install", "--yes", "--name", shop.name(), reference),
                    Stream.of(arguments))
                .toArray(String[]::new));
  }

  /** Waits until the topic exists, and returns its replication factor. */
  private static int replicas(String topic) {
    int[] found = {0};
    Wait.require(
        "topic " + topic,
        Installation.DEADLINE,
        () -> {
          var description = admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic);
          found[0] = description.partitions().get(0).replicas().size();
          return true;
        });
    return found[0];
  }
}
