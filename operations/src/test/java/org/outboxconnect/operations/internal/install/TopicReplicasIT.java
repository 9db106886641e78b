package org.outboxconnect.operations.internal.install;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.contract.internal.kafka.Replicas;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.stack.connect.ConnectCluster;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.kafka.KafkaBroker;
import org.outboxconnect.stack.process.FreePorts;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;

/** The topics on three brokers that have Kafka's defaults of one replica, and one in sync. */
@Tag("extended")
@SuppressWarnings({"try", "UnusedVariable"}) // relays work in the background
class TopicReplicasIT {

  private static final String MIN_IN_SYNC = "min.insync.replicas";
  private static final String STRINGS = "org.apache.kafka.connect.storage.StringConverter";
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
            .workerSetting("offset.flush.interval.ms", "500")
            .workerSetting("config.storage.replication.factor", "3")
            .workerSetting("offset.storage.replication.factor", "3")
            .workerSetting("status.storage.replication.factor", "3")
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
        .allSatisfy(TopicReplicasIT::assertSafe);
    assertThat(ctl().run("doctor").text()).doesNotContain("topic-replicas");
  }

  @Test
  void should_require_two_replicas_when_install_has_created_a_connector_without_overrides()
      throws Exception {
    install(ctl(), "--schema=public", "--preset=no-overrides", "--no-test-event").exits(0);
    shop.append(1, 1, 1);

    assertSafe(shop.topic());
    assertSafe("__debezium-heartbeat." + shop.name());
  }

  @ParameterizedTest
  @ValueSource(strings = {"cdc", "polling", "cdc-no-overrides", "polling-no-overrides"})
  void should_create_safe_topics_with_a_preset(String name) throws Exception {
    shop.installSchema();
    connect.rest().create(preset(name));
    shop.append(1, 1, 1);

    assertSafe(shop.topic());
    assertThat(describe(shop.topic()).partitions()).hasSize(6);
    if (name.startsWith("cdc")) {
      String heartbeats = "__debezium-heartbeat." + shop.name();
      assertSafe(heartbeats);
      assertThat(describe(heartbeats).partitions()).hasSize(1);
      assertThat(setting(heartbeats, "retention.ms")).isEqualTo("86400000");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"one-table", "one-table-debezium"})
  void should_create_safe_topics_with_a_preset_for_one_table(String name) throws Exception {
    shop.run(
        "CREATE TABLE outbox (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), aggregate_type text NOT NULL, aggregate_id text NOT NULL, event_type text NOT NULL, payload jsonb NOT NULL, headers jsonb NOT NULL DEFAULT '{}', created_at timestamptz NOT NULL DEFAULT now(), published_at timestamptz)",
        "CREATE PUBLICATION outbox FOR TABLE outbox WITH (publish = 'insert')",
        "SELECT pg_create_logical_replication_slot('outbox', 'pgoutput')");
    connect
        .rest()
        .create(
            preset(name)
                .with("database.user", shop.postgres().user())
                .with("database.password", shop.postgres().password()));
    shop.run(
        "INSERT INTO outbox (aggregate_type, aggregate_id, event_type, payload) VALUES ('%s', '1', 'Placed', '{}')"
            .formatted(shop.name()));

    assertSafe(shop.topic());
  }

  @ParameterizedTest
  @ValueSource(strings = {"org.outboxconnect.connect.OutboxConverter", STRINGS})
  void should_create_a_safe_quarantine_topic_and_none_for_the_invalid_event(String converter)
      throws Exception {
    String quarantine = shop.name() + ".quarantine";
    shop.installSchema();
    connect
        .rest()
        .create(
            preset("cdc")
                .with("value.converter", converter)
                .with("transforms.guard.on.violation", "quarantine")
                .with("transforms.guard.quarantine.topic", quarantine)
                .with("transforms.guard.aggregate.types", shop.name()));
    shop.run("SELECT outbox_append('unlisted', '1', 'Placed', '{}')");
    shop.append(1, 1, 1);

    assertSafe(quarantine);
    assertSafe(shop.topic());
    assertThat(admin.listTopics().names().get()).doesNotContain("unlisted.events");
  }

  @Test
  void should_create_a_safe_topic_when_the_polling_connector_has_another_converter()
      throws Exception {
    shop.installSchema();
    connect.rest().create(preset("polling").with("value.converter", STRINGS));
    shop.append(1, 1, 1);

    assertSafe(shop.topic());
  }

  @Test
  void should_create_only_the_topic_that_an_smt_chooses() throws Exception {
    shop.installSchema();
    connect
        .rest()
        .create(
            preset("polling")
                .with("transforms", "route")
                .with("transforms.route.type", "org.apache.kafka.connect.transforms.RegexRouter")
                .with("transforms.route.regex", ".*")
                .with("transforms.route.replacement", "routed.$0"));
    shop.append(1, 1, 1);

    assertSafe("routed." + shop.topic());
    assertThat(admin.listTopics().names().get()).doesNotContain(shop.topic());
  }

  @ParameterizedTest
  @CsvSource({
    "replication.factor, 2, 2, 1",
    "replication.factor, 3, 3, 2",
    "min.insync.replicas, 1, 3, 1"
  })
  void should_keep_what_the_user_has_chosen(String key, String value, int replicas, String inSync)
      throws Exception {
    shop.installSchema();
    connect.rest().create(preset("polling").with("topic.creation.default." + key, value));
    shop.append(1, 1, 1);

    assertThat(replicas(shop.topic())).isEqualTo(replicas);
    assertThat(setting(shop.topic(), MIN_IN_SYNC)).isEqualTo(inSync);
  }

  @Test
  void should_leave_an_existing_topic_as_it_is_and_report_it_in_plain_doctor() throws Exception {
    admin.createTopics(List.of(new NewTopic(shop.topic(), 6, (short) 3))).all().get();
    shop.installSchema();
    connect.rest().create(preset("polling"));
    shop.append(1, 1, 1);
    shop.await("SELECT count(*) = 0 FROM outbox WHERE published_at IS NULL");

    Ctl.Result doctor =
        Ctl.PLAIN.run(
            "doctor", "--bootstrap-server", brokers.bootstrapServers(), "--topic", shop.topic());

    assertThat(setting(shop.topic(), MIN_IN_SYNC)).isEqualTo("1");
    assertThat(doctor.out()).contains("topic-replicas", shop.topic(), "min.insync.replicas=2");
  }

  @Test
  void should_keep_the_rows_while_two_brokers_are_down() throws Exception {
    install(ctl(), "--schema=public", "--no-test-event").exits(0);
    shop.append(1, 1, 1);
    String waiting = "SELECT count(*) = %d FROM outbox WHERE published_at IS NULL";
    shop.await(waiting.formatted(0));
    List<KafkaBroker> others = brokers.cluster().subList(1, 3);

    others.forEach(KafkaBroker::stop);
    try {
      Wait.require(
          "one replica in sync",
          Installation.DEADLINE,
          () ->
              describe(shop.topic()).partitions().stream()
                  .allMatch(partition -> partition.isr().size() == 1));
      shop.append(2, 51, 10);
      shop.await(
          "SELECT EXISTS (SELECT FROM outbox_registry WHERE publish_error IS NOT NULL) OR EXISTS (SELECT FROM outbox_held) OR (%s)"
              .formatted(waiting.formatted(0)));

      assertThat(
              shop.texts(
                  "SELECT count(*) FROM (SELECT id FROM outbox WHERE published_at IS NULL UNION SELECT event_id FROM outbox_held) AS kept"))
          .containsExactly("50");
    } finally {
      others.forEach(KafkaBroker::start);
    }
    shop.await(waiting.formatted(0) + " AND NOT EXISTS (SELECT FROM outbox_held)");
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

    assertSafe("__debezium-heartbeat." + shop.name());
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
      assertSafe(shop.topic());

      third.stop();
      try {
        Wait.require(
            "two brokers",
            Installation.DEADLINE,
            () -> admin.describeCluster().nodes().get().size() == 2);
        shop.run("SELECT outbox_append('late', '1', 'Placed', '{}')");
        assertSafe("late.events");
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

        NewTopic chosen = Replicas.applyTo(restricted, each);
        assertThat(chosen.replicationFactor()).isEqualTo((short) 3);
        assertThat(chosen.configs()).containsEntry(MIN_IN_SYNC, "2");
      }
    }
  }

  @Test
  void should_fail_plain_doctor_when_a_topic_has_the_default_of_one_replica() throws Exception {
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

  /** A preset with only its addresses and names changed. */
  private ConnectorFile preset(String name) {
    ConnectorFile file =
        ConnectorFile.read(Installation.ROOT.resolve("connector-configs/outbox-" + name + ".json"))
            .secretsFolder(connect.secretsFolder())
            .named(shop.name())
            .with("database.hostname", shop.postgres().host())
            .with("database.port", String.valueOf(shop.postgres().port()))
            .with("database.dbname", shop.name())
            .with("database.user", Installation.RELAY_USER);
    return name.startsWith("polling") ? file : file.with("topic.prefix", shop.name());
  }

  private static void assertSafe(String topic) {
    assertThat(replicas(topic)).as("replicas of " + topic).isEqualTo(3);
    assertThat(setting(topic, MIN_IN_SYNC)).as(MIN_IN_SYNC + " of " + topic).isEqualTo("2");
  }

  private static int replicas(String topic) {
    return describe(topic).partitions().get(0).replicas().size();
  }

  private static TopicDescription describe(String topic) {
    return once(topic, () -> admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic));
  }

  private static String setting(String topic, String key) {
    ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
    return once(
        topic,
        () -> admin.describeConfigs(List.of(resource)).all().get().get(resource).get(key).value());
  }

  /** Returns the answer to a question about a topic, once the topic exists. */
  private static <T> T once(String topic, Callable<T> question) {
    List<T> answer = new ArrayList<>();
    Wait.require("topic " + topic, Installation.DEADLINE, () -> answer.add(question.call()));
    return answer.get(0);
  }
}
