package org.outboxconnect.spring.internal.idempotent;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.bson.Document;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.client.InboxOutcome;
import org.outboxconnect.mongodb.MongoInbox;
import org.outboxconnect.stack.document.MongoServer;
import org.outboxconnect.stack.kafka.KafkaBroker;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.JavaCommand;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;
import org.outboxconnect.stack.sql.SqlDatabaseServer;
import org.outboxconnect.stack.sql.SqlProduct;
import org.outboxconnect.testing.RequiredTool;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;

/** Every input is in the topic twice, in different partitions. Two consumer processes die. */
@Tag("extended")
class IdempotentFaultsIT {
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final int PARTITIONS = 4;
  private static final List<String> INPUTS =
      IntStream.range(0, 200).mapToObj(i -> "v" + i).toList();

  private static WorkFolder folder;
  private static KafkaBroker broker;
  private static Map<String, Object> kafka;

  @BeforeAll
  static void start() {
    folder = WorkFolder.create();
    broker = KafkaBroker.start(folder);
    kafka = Map.of("bootstrap.servers", broker.bootstrapServers());
  }

  @AfterAll
  static void stop() {
    broker.close();
    folder.close();
  }

  @Test
  void should_apply_and_forward_each_input_once_on_postgresql() throws Exception {
    try (PostgresServer server = PostgresServer.builder().start(folder)) {
      createTable(server.connect());
      exercise(
          "postgresql",
          "spring.datasource.url=" + server.jdbcUrl(),
          "spring.datasource.username=" + server.user(),
          "spring.datasource.password=" + server.password());
    }
  }

  @Test
  @Tag("soak")
  @RequiredTool("mysqld")
  void should_apply_and_forward_each_input_once_on_mysql() throws Exception {
    try (SqlDatabaseServer server = SqlDatabaseServer.start(SqlProduct.MYSQL)) {
      server.createDatabase("shop");
      createTable(server.connect("shop"));
      exercise(
          "mysql",
          "spring.datasource.url=" + server.jdbcUrl("shop"),
          "spring.datasource.username=" + SqlDatabaseServer.USER,
          "spring.datasource.password=" + SqlDatabaseServer.PASSWORD);
    }
  }

  @Test
  @RequiredTool("mongod")
  void should_apply_and_forward_each_input_once_on_mongodb() throws Exception {
    try (MongoServer server = MongoServer.start(1);
        MongoClient client = MongoClients.create(server.url("shop"))) {
      client
          .getDatabase("admin")
          .runCommand(new Document("setParameter", 1).append("transactionLifetimeLimitSeconds", 4));
      client.getDatabase("shop").createCollection("effect");
      exercise(
          "mongodb",
          "spring.mongodb.uri=" + server.url("shop"),
          "outbox.relay.url=" + server.url("shop"));

      MongoInbox inbox = MongoInbox.of(client, "shop", "unacknowledged", Duration.ofDays(30));
      List<UUID> ids = List.of(UUID.randomUUID(), UUID.randomUUID());
      try (ClientSession session = client.startSession()) {
        session.withTransaction(() -> {
          inbox.recordAll(session, ids);
          inbox.remove(session, ids.subList(1, 2));
          return null;
        });
        assertThat(session.withTransaction(() -> inbox.recordAll(session, ids)))
            .containsExactly(InboxOutcome.DUPLICATE, InboxOutcome.FIRST_TIME);
      }
    }
  }

  private static void createTable(Connection connection) throws SQLException {
    try (connection;
        Statement statement = connection.createStatement()) {
      statement.execute("CREATE TABLE effect (input text)");
    }
  }

  private static void exercise(String name, String... store) throws Exception {
    broker.createTopic(name, PARTITIONS);
    broker.createTopic(name + "-out", 1);
    sendTwice(name);
    List<String> settings = new ArrayList<>(List.of(store));
    settings.addAll(
        List.of(
            "name=" + name,
            "outbox.kafka.topics=" + name + "-out",
            "spring.kafka.bootstrap-servers=" + broker.bootstrapServers(),
            "spring.kafka.consumer.auto-offset-reset=earliest",
            "spring.kafka.consumer.heartbeat-interval=500",
            "spring.kafka.consumer.properties.session.timeout.ms=6000",
            "logging.level.root=warn",
            "spring.main.banner-mode=off"));

    try (ConfigurableApplicationContext app =
            ForwardingService.start(
                with(settings, "outbox.relay.enabled=true", "outbox.listener.auto-startup=false"));
        ChildProcess first = consumer(name, settings, "before-commit");
        ChildProcess second = consumer(name, settings, "after-commit")) {
      for (ChildProcess process : List.of(first, second)) { // the survivor gets all partitions
        assertThat(process.awaitExit(PATIENCE)).as(process.logTail(40)).isTrue();
        assertThat(process.exitCode()).as(process.logTail(40)).hasValue(ForwardingService.HALTED);
      }
      app.getBean(KafkaListenerEndpointRegistry.class)
          .getListenerContainers()
          .forEach(container -> container.start());
      try (Admin admin = Admin.create(kafka)) {
        Wait.require(
            "all offsets",
            PATIENCE,
            () ->
                admin
                        .listConsumerGroupOffsets(name)
                        .partitionsToOffsetAndMetadata()
                        .get()
                        .values()
                        .stream()
                        .mapToLong(OffsetAndMetadata::offset)
                        .sum()
                    == 2L * INPUTS.size());
      }

      assertThat(app.getBean(ForwardingService.Effects.class).all())
          .containsExactlyInAnyOrderElementsOf(INPUTS);
      assertThat(events(name + "-out")).containsExactlyInAnyOrderElementsOf(INPUTS);
    }
  }

  private static String[] with(List<String> settings, String... more) {
    return Stream.concat(settings.stream(), Stream.of(more)).toArray(String[]::new);
  }

  private static ChildProcess consumer(String name, List<String> settings, String halt) {
    return ChildProcess.start(
        halt,
        JavaCommand.of(System.getProperty("java.class.path"), ForwardingService.class.getName())
            .arguments(with(settings, "halt=" + halt)),
        Map.of(),
        folder.path(),
        folder.log(name + "-" + halt));
  }

  private static void sendTwice(String topic) throws Exception {
    try (var producer =
        new KafkaProducer<>(kafka, new StringSerializer(), new StringSerializer())) {
      for (int i = 0; i < INPUTS.size(); i++) {
        byte[] id = UUID.randomUUID().toString().getBytes(UTF_8);
        for (int partition : List.of(i % PARTITIONS, (i + 1) % PARTITIONS)) {
          var record = new ProducerRecord<>(topic, partition, "key", INPUTS.get(i));
          record.headers().add("eventId", id);
          var _ = producer.send(record);
        }
      }
    }
  }

  /** One value for each event ID, once every input has arrived. */
  private static List<String> events(String topic) {
    Map<String, String> events = new HashMap<>();
    try (var reader =
        new KafkaConsumer<>(kafka, new StringDeserializer(), new StringDeserializer())) {
      reader.assign(List.of(new TopicPartition(topic, 0)));
      reader.seekToBeginning(reader.assignment());
      Wait.require(
          "all events",
          PATIENCE,
          () -> {
            reader
                .poll(Duration.ofMillis(100))
                .forEach(record ->
                    events.put(
                        new String(record.headers().lastHeader("eventId").value(), UTF_8),
                        record.value()));
            return events.values().containsAll(INPUTS);
          });
    }
    return List.copyOf(events.values());
  }
}
