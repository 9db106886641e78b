package org.outboxconnect.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.compatibility.Backoff.await;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.sqlite.SQLiteDataSource;

/** Resumes the replays for one consumer that have no answer about follow-up events. */
@Tag("extended")
class ReplayUpgradeIT {

  private static final Release RELEASE = Release.V0_10_0;
  private static final String TOPIC = "order.events";
  private static final int EVENTS = 100;

  @BeforeEach
  void createTopic() throws Exception {
    RELEASE.assumeBuilt();
    Servers.broker().createTopic(TOPIC, 1);
  }

  @AfterEach
  void clear() throws Exception {
    Servers.clear();
  }

  @Test
  void should_resume_a_replay_from_its_copies_in_kafka() throws Exception {
    Map<String, Object> kafka = Map.of("bootstrap.servers", Servers.kafka());
    try (var producer = new KafkaProducer<>(kafka, new StringSerializer(), new StringSerializer());
        var consumer =
            new KafkaConsumer<>(kafka, new StringDeserializer(), new StringDeserializer())) {
      for (int n = 0; n < EVENTS; n++) {
        var record = new ProducerRecord<>(TOPIC, "1", "{}");
        record.headers().add("eventId", UUID.randomUUID().toString().getBytes(UTF_8));
        producer.send(record).get();
      }
      TopicPartition partition = new TopicPartition(TOPIC, 0);
      consumer.assign(List.of(partition));
      consumer.seek(partition, EVENTS);
      List<String> copies = new ArrayList<>();

      interruptAndResume(
          Map.of("OUTBOXCTL_BOOTSTRAP_SERVER", Servers.kafka()),
          "--topic " + TOPIC,
          () -> {
            while (consumer.position(partition)
                < consumer.endOffsets(List.of(partition)).get(partition)) {
              for (var record : consumer.poll(Duration.ofMillis(100))) {
                record.headers().remove("eventId").remove("outboxReplaySource");
                copies.add(record.headers().toString());
              }
            }
            return copies;
          });
    }
  }

  @Test
  void should_resume_a_replay_of_rows_on_postgresql() throws Exception {
    Servers.postgres().createDatabase(Worker.DATABASE);
    Database database = new Database(Servers.postgres().dataSource(Worker.DATABASE));
    Map<String, String> environment = withKafka(Servers.environment(Worker.DATABASE));
    run(0, RELEASE.outboxctlJar(), environment, "install --yes --relay polling --schema public");
    database.execute(
        "SELECT outbox_append('order', '1', 'Placed', '{}') FROM generate_series(1, %d)"
            .formatted(EVENTS),
        "UPDATE outbox SET published_at = now()");

    interruptAndResume(
        environment,
        "--all",
        () ->
            database.column(
                "SELECT headers - '{__outbox.id,__outbox.eventId,__outbox.createdAt}'::text[] FROM outbox WHERE published_at IS NULL"));
  }

  @Test
  void should_resume_a_replay_of_rows_in_another_store(@TempDir Path folder) throws Exception {
    SQLiteDataSource source = new SQLiteDataSource();
    source.setUrl("jdbc:sqlite:" + folder.resolve("shop.db"));
    Database database = new Database(source);
    Map<String, String> environment = withKafka(Map.of("OUTBOXCTL_URL", source.getUrl()));
    run(0, RELEASE.outboxctlJar(), environment, "install --yes");
    for (int n = 0; n < EVENTS; n++) {
      database.execute(
          "INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload, headers, published_at) VALUES ('%s', 'order', '1', 'Placed', '{}', '{}', 1)"
              .formatted(UUID.randomUUID()));
    }

    interruptAndResume(
        environment,
        "--all",
        () -> database.column("SELECT replay FROM outbox WHERE published_at IS NULL"));
  }

  /** {@code sent} returns the replay's headers for each event that it has sent. */
  private static void interruptAndResume(
      Map<String, String> environment, String selection, Callable<List<String>> sent)
      throws Exception {
    String command = "replay --yes --for-consumer stock " + selection;
    Outboxctl released = new Outboxctl(RELEASE.outboxctlJar(), environment);
    Thread slow =
        Thread.ofPlatform().start(new FutureTask<>(() -> released.run(command + " --rate 1")));
    try {
      await("the first events")
          .atMost(UpgradeIT.TIMEOUT)
          .pollInSameThread()
          .until(() -> sent.call().size() > 1);
    } finally {
      slow.interrupt();
      slow.join();
    }
    assertThat(sent.call()).hasSizeLessThan(EVENTS);
    if (!selection.startsWith("--topic")) {
      run(0, Current.outboxctlJar(), environment, "install --yes");
    }

    assertThat(run(1, Current.outboxctlJar(), environment, command + " --follow-ups drop"))
        .contains("has --follow-ups publish");
    assertThat(run(0, Current.outboxctlJar(), environment, command + " --rate 0"))
        .contains("Resume replay");

    assertThat(sent.call()).hasSize(EVENTS);
    assertThat(sent.call().stream().distinct())
        .singleElement()
        .asString()
        .contains("outboxReplayFor")
        .doesNotContain("FollowUps");
  }

  private static Map<String, String> withKafka(Map<String, String> environment) {
    Map<String, String> all = new HashMap<>(environment);
    all.put("OUTBOXCTL_BOOTSTRAP_SERVER", Servers.kafka());
    return all;
  }

  private static String run(
      int exitCode, Path jar, Map<String, String> environment, String arguments) throws Exception {
    Outboxctl.Result result = new Outboxctl(jar, environment).run(arguments);
    assertThat(result.exitCode()).as("%s: %s", arguments, result).isEqualTo(exitCode);
    return result.out() + result.err();
  }
}
