package org.outboxconnect.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.outboxconnect.schema.SchemaMigrator;
import org.outboxconnect.schema.SchemaScripts;

/**
 * {@code @Idempotent} derives the ID in the inbox from the record. The current starter must derive
 * the same, or it would apply the records that a release has applied once more.
 */
@Tag("extended")
class IdempotentUpgradeIT {

  private final List<String> sent = new ArrayList<>();

  static List<Release> earlierReleases() {
    return Release.earlier().stream().filter(each -> each.isAtLeast(Release.V0_4_0)).toList();
  }

  @AfterEach
  void clear() throws Exception {
    Servers.clear();
  }

  @Test
  void should_skip_the_records_that_the_latest_release_has_applied() throws Exception {
    should_skip_the_records_that_a_release_has_applied(Release.LATEST);
  }

  @ParameterizedTest(name = "from {0}")
  @MethodSource("earlierReleases")
  void should_skip_the_records_that_a_release_has_applied(Release release) throws Exception {
    release.assumeBuilt();
    Servers.broker().createTopic(Listeners.ORDERS, 1);
    Servers.broker().createTopic(Listeners.PAYMENTS, 1);
    Servers.postgres().createDatabase("consumer");
    Database database = new Database(Servers.postgres().dataSource("consumer"));
    database.execute("CREATE TABLE effects (value text)");
    send(
        withEventId("by event ID", UUID.randomUUID().toString()),
        withEventId("by event ID that is not a UUID", "Müller-1"),
        new ProducerRecord<>(Listeners.ORDERS, "by position"),
        new ProducerRecord<>(Listeners.PAYMENTS, "by expression, for Müller"));
    consume(Listeners.released(release), database);

    try (Admin admin = Servers.kafkaAdmin()) { // so that every record is redelivered
      admin.deleteConsumerGroups(List.of(Listeners.ORDERS, Listeners.PAYMENTS)).all().get();
    }
    send(
        new ProducerRecord<>(Listeners.ORDERS, "new order"),
        new ProducerRecord<>(Listeners.PAYMENTS, "new payment"));
    consume(Listeners.current(), database);

    assertThat(database.column("SELECT value FROM effects"))
        .containsExactlyInAnyOrderElementsOf(sent);
  }

  @Test
  void should_start_with_a_role_that_may_not_apply_the_new_migrations() throws Exception {
    Release.LATEST.assumeBuilt();
    Servers.broker().createTopic(Listeners.ORDERS, 1);
    Servers.broker().createTopic(Listeners.PAYMENTS, 1);
    Servers.postgres().createDatabase("consumer");
    Database owner = new Database(Servers.postgres().dataSource("consumer"));
    owner.execute("CREATE TABLE effects (value text)");
    consume(Listeners.released(Release.LATEST), owner);
    SchemaMigrator.migrate(owner.dataSource(), SchemaScripts.INBOX, "public"); // an upgrade step
    owner.execute(
        "CREATE ROLE service LOGIN PASSWORD '%s'".formatted(Database.PASSWORD),
        "GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA public TO service",
        "GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA public TO service");
    send(new ProducerRecord<>(Listeners.ORDERS, "after the upgrade"));

    consume(Listeners.current(), Database.login(Servers.postgres(), "consumer", "service"));

    try (Connection connection = owner.dataSource().getConnection()) {
      List<String> released = Release.LATEST.files("schema/migrations/outbox");
      assertThat(SchemaMigrator.versions(connection, SchemaScripts.OUTBOX).values())
          .containsExactly((int) released.stream().filter(file -> file.startsWith("V")).count());
    }
  }

  private static ProducerRecord<String, String> withEventId(String value, String id) {
    ProducerRecord<String, String> record = new ProducerRecord<>(Listeners.ORDERS, value);
    record.headers().add("eventId", id.getBytes(UTF_8));
    return record;
  }

  @SafeVarargs
  private void send(ProducerRecord<String, String>... records) throws Exception {
    Map<String, Object> settings = Map.of("bootstrap.servers", Servers.kafka());
    try (var producer =
        new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      for (ProducerRecord<String, String> record : records) {
        producer.send(record).get();
        sent.add(record.value());
      }
    }
  }

  @SuppressWarnings("try") // the listeners work in the background
  private void consume(Listeners listeners, Database database) throws Exception {
    try (AutoCloseable application = listeners.start(database.dataSource(), Servers.kafka())) {
      await()
          .atMost(UpgradeIT.TIMEOUT)
          .untilAsserted(
              () -> assertThat(database.column("SELECT value FROM effects")).containsAll(sent));
    }
  }
}
