package org.outboxconnect.operations.internal.find;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.operations.internal.find.Found.way;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.client.MessageIds;
import org.outboxconnect.client.internal.RecordIds;
import org.outboxconnect.client.internal.event.Uuid7;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.stack.process.Wait;

/** Searches topics whose records the test has placed, without an outbox. */
@Tag("extended")
class FindInKafkaIT {

  private final Instant morning = Instant.now().minus(Duration.ofHours(12));

  @RegisterExtension final Installation db = new Installation();

  private final String topic = db.name() + "-orders";
  private final Map<String, Object> kafka =
      Map.of("bootstrap.servers", Installation.broker().bootstrapServers());
  private final Admin admin = Admin.create(kafka);
  private final Producer<String, String> producer = producer(Map.of());
  private final Ctl ctl =
      Ctl.PLAIN.with("OUTBOXCTL_BOOTSTRAP_SERVER", Installation.broker().bootstrapServers());

  @AfterEach
  void close() {
    producer.close();
    admin.close();
  }

  private Producer<String, String> producer(Map<String, Object> further) {
    Map<String, Object> settings = new HashMap<>(kafka);
    settings.putAll(further);
    return new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
  }

  private JsonNode find(int exitCode, String... options) {
    return Found.find(
        ctl,
        exitCode,
        Stream.concat(Stream.of("--topic", topic), Stream.of(options)).toArray(String[]::new));
  }

  private static String idAt(Instant time) {
    return new Uuid7(time::toEpochMilli, ThreadLocalRandom.current()::nextLong).next().toString();
  }

  private ProducerRecord<String, String> record(
      Integer partition, String key, String id, Instant time) {
    var record = new ProducerRecord<>(topic, partition, time.toEpochMilli(), key, "value");
    record.headers().add("eventId", id.getBytes(UTF_8));
    return record;
  }

  private RecordMetadata send(String key, String id, Instant time) throws Exception {
    return producer.send(record(null, key, id, time)).get();
  }

  /** Sends one record for each second from this time. */
  private void fill(String key, Instant from, int records) {
    for (int i = 0; i < records; i++) {
      var _ = producer.send(record(null, key, idAt(from.plusSeconds(i)), from.plusSeconds(i)));
    }
    producer.flush();
  }

  @Test
  void should_read_ten_minutes_and_not_deny_an_event_that_came_later() throws Exception {
    Installation.broker().createTopic(topic, 1);
    String prompt = idAt(morning);
    String late = idAt(morning);
    String random = UUID.randomUUID().toString();
    fill("other", morning.minusSeconds(5_000), 5_000);
    send("a", prompt, morning);
    send("a", prompt, morning.plusSeconds(1));
    fill("other", morning, 30_000);
    send("a", late, morning.plus(Duration.ofHours(9)));
    send("a", random, morning.plus(Duration.ofHours(9)));

    JsonNode found = Found.find(ctl, 0, "--id", prompt);
    assertThat(found.findValuesAsText("offset")).containsExactly("5000", "5001");
    assertThat(find(0, "--id", prompt).at("/searched/0/records").asInt()).isLessThan(15_000);

    JsonNode missed = find(1, "--id", late);
    assertThat(way(missed)).containsExactly("kafka unknown");
    assertThat(Instant.parse(missed.at("/searched/0/until").asText()))
        .isBetween(morning.plusSeconds(599), morning.plusSeconds(600));
    assertThat(way(find(0, "--id", late, "--since", "4h"))).containsExactly("kafka delivered");
    assertThat(way(find(0, "--id", random))).containsExactly("kafka delivered");

    db.installSchema();
    db.run(
        "INSERT INTO inbox VALUES ('stock', '%s', '%s')"
            .formatted(late, morning.plus(Duration.ofHours(9))));
    String inbox = db.url(db.postgres().user(), db.postgres().password());
    assertThat(way(find(0, "--id", late, "--consumer-url", inbox)))
        .containsExactly("kafka delivered", "consumer applied");
  }

  @Test
  void should_follow_a_failed_record_through_its_retries_and_late_replays() throws Exception {
    for (String suffix : List.of("", "-retry", "-dlt")) {
      Installation.broker().createTopic(topic + suffix, 1);
    }
    db.installSchema();
    recordInInbox(UUID.randomUUID());
    String id = idAt(morning);
    String inbox = db.url(db.postgres().user(), db.postgres().password());
    String[] options = {"--id", id, "--consumer-url", inbox};
    RecordMetadata original = send("a", id, morning);
    fill("other", morning.plusSeconds(3_600), 1_000);

    move(original, "-retry");
    assertThat(way(find(1, options))).containsExactly("kafka delivered", "consumer retrying");
    move(original, "-dlt");
    assertThat(way(find(1, options))).containsExactly("kafka delivered", "consumer dead_letter");

    replay(id, "first");
    assertThat(way(find(1, options))).contains("consumer dead_letter");
    recordInInbox(
        MessageIds.of("replay first", RecordIds.inTopic(topic, UUID.fromString(id)).toString()));
    assertThat(way(find(0, options)))
        .containsExactly("kafka delivered", "kafka delivered", "consumer applied");

    move(replay(id, "second"), "-dlt");
    assertThat(way(find(1, "--key", "a", "--consumer-url", inbox)))
        .as("a replay that fails after the applied one")
        .endsWith("kafka delivered", "consumer applied", "consumer dead_letter");
  }

  @Test
  void should_keep_a_dead_letter_that_a_later_row_does_not_disprove() throws Exception {
    Installation.broker().createTopic(topic, 1);
    Installation.broker().createTopic(topic + "-dlt", 1);
    db.installSchema();
    String id = idAt(morning);
    UUID row = RecordIds.inTopic(topic, UUID.fromString(id));
    String inbox = db.url(db.postgres().user(), db.postgres().password());
    String[] options = {"--key", "a", "--consumer-url", inbox};
    recordInInbox(row);
    move(replay(id, "first"), "-dlt");

    send("a", id, Instant.now());
    assertThat(way(find(1, options))).as("after a duplicate").contains("consumer dead_letter");

    replay(id, "second");
    recordInInbox(MessageIds.of("replay second", row.toString()));
    assertThat(way(find(0, options))).doesNotContain("consumer dead_letter");

    recordInInbox(RecordIds.reuseMarkOf(MessageIds.of("replay first", row.toString())));
    assertThat(way(find(1, options))).as("with a reused ID").contains("consumer dead_letter");
  }

  @Test
  void should_let_a_newer_row_end_a_dead_letter_only_beside_a_further_copy() throws Exception {
    Installation.broker().createTopic(topic, 1);
    Installation.broker().createTopic(topic + "-dlt", 1);
    db.installSchema();
    String id = idAt(morning);
    String inbox = db.url(db.postgres().user(), db.postgres().password());
    String[] options = {"--key", "a", "--consumer-url", inbox};
    move(send("a", id, morning), "-dlt");
    send("b", id, morning);
    recordInInbox(RecordIds.inTopic(topic, UUID.fromString(id)));

    assertThat(way(find(1, options)))
        .containsExactly("kafka delivered", "consumer dead_letter", "consumer unknown");

    send("a", id, Instant.now());
    assertThat(way(find(0, options))).endsWith("kafka delivered", "consumer applied");
  }

  @Test
  void should_not_take_one_row_as_proof_for_records_with_different_keys() throws Exception {
    Installation.broker().createTopic(topic, 1);
    db.installSchema();
    String id = idAt(morning);
    send("a", id, morning);
    send("b", id, morning);
    recordInInbox(UUID.fromString(id));

    String inbox = db.url(db.postgres().user(), db.postgres().password());
    assertThat(way(find(1, "--id", id, "--consumer-url", inbox))).endsWith("consumer unknown");
  }

  private void recordInInbox(UUID id) throws SQLException {
    db.run("INSERT INTO inbox VALUES ('stock', '%s')".formatted(id));
  }

  private RecordMetadata replay(String id, String replayId) throws Exception {
    var copy = record(null, "a", id, Instant.now());
    copy.headers()
        .add("outboxReplayId", replayId.getBytes(UTF_8))
        .add("outboxReplayFor", "stock".getBytes(UTF_8));
    return producer.send(copy).get();
  }

  /** Sends the record with which Spring Kafka moves a failed one to another topic. */
  private void move(RecordMetadata failed, String suffix) throws Exception {
    var moved = new ProducerRecord<>(topic + suffix, "a", "value");
    String prefix = suffix.equals("-dlt") ? "kafka_dlt-original-" : "kafka_original-";
    moved
        .headers()
        .add("kafka_dlt-original-consumer-group", "stock".getBytes(UTF_8))
        .add(prefix + "topic", topic.getBytes(UTF_8))
        .add(prefix + "partition", ByteBuffer.allocate(4).putInt(failed.partition()).array())
        .add(prefix + "offset", ByteBuffer.allocate(8).putLong(failed.offset()).array());
    producer.send(moved).get();
  }

  @Test
  void should_not_stop_at_a_timestamp_from_the_future() throws Exception {
    Installation.broker().createTopic(topic, 1);
    String id = idAt(morning);
    send("other", idAt(morning), morning.plus(Duration.ofHours(5)));
    fill("other", morning.minusSeconds(20_000), 20_000);
    send("a", id, morning);

    assertThat(way(find(0, "--id", id))).containsExactly("kafka delivered");
  }

  @Test
  void should_read_only_the_partition_of_a_key() throws Exception {
    Installation.broker().createTopic(topic, 3);
    String hashed = idAt(morning);
    String chosen = idAt(morning);
    int home = send("o-42", hashed, morning).partition();
    producer.send(record((home + 1) % 3, "o-42", chosen, morning.plusSeconds(1))).get();
    producer.send(record((home + 2) % 3, "other", idAt(morning), morning)).get();

    JsonNode own = find(0, "--key", "o-42");
    assertThat(own.findValuesAsText("id")).containsExactly(hashed);
    assertThat(own.at("/searched/0/records").asInt()).isOne();
    assertThat(own.at("/searched/0/partitions/" + topic)).hasToString("[" + home + "]");
    assertThat(own.get("not_searched").toString()).contains("--all-partitions");
    assertThat(find(0, "--key", "o-42", "--all-partitions").findValuesAsText("id"))
        .containsExactly(hashed, chosen);
  }

  @Test
  void should_show_the_newest_events_of_a_busy_key_with_a_small_heap(@TempDir Path folder)
      throws Exception {
    Installation.broker().createTopic(topic, 1);
    fill("busy", morning.minusSeconds(300_000), 300_000);
    String last = idAt(morning);
    send("busy", last, morning);
    Path log = folder.resolve("find.log");

    Process find =
        ctl.with("JAVA_TOOL_OPTIONS", "-Xmx48m")
            .start(log, "find", "--key", "busy", "--topic", topic, "--limit", "3");

    assertThat(find.waitFor()).as(Files.readString(log)).isZero();
    assertThat(Files.readAllLines(log).stream().filter(line -> line.startsWith("Event ")))
        .hasSize(3)
        .last()
        .asString()
        .contains(last);
    assertThat(log).content().contains("read 300001 record", "Only the newest 3 events");
  }

  @Test
  void should_skip_an_aborted_record_and_name_an_open_transaction() throws Exception {
    Installation.broker().createTopic(topic, 1);
    Instant now = Instant.now();
    String aborted = idAt(now);
    String hidden = idAt(now);
    try (Producer<String, String> other = producer(Map.of("transactional.id", topic))) {
      other.initTransactions();
      other.beginTransaction();
      other.send(record(null, "a", aborted, now)).get();
      other.abortTransaction();
      other.beginTransaction();
      other.send(record(null, "b", idAt(now), now)).get();
      send("a", hidden, now);

      JsonNode blocked = find(1, "--id", hidden);
      assertThat(way(blocked)).containsExactly("kafka unknown");
      assertThat(blocked.get("not_searched").toString()).contains("open Kafka transaction");
      other.commitTransaction();
    }
    db.records(topic, 3);
    Wait.require(
        "the commit marker",
        Installation.DEADLINE,
        () -> ctl.run("find", "--id", hidden, "--topic", topic).code() == 0);
    assertThat(find(0, "--key", "a").findValuesAsText("id")).containsExactly(hidden);
  }

  @Test
  void should_name_deleted_and_compacted_records() throws Exception {
    Installation.broker().createTopic(topic, 1, Map.of("cleanup.policy", "compact,delete"));
    String expired = idAt(morning);
    send("a", expired, morning);
    send("b", idAt(morning), morning.plusSeconds(3_600));
    admin
        .deleteRecords(Map.of(new TopicPartition(topic, 0), RecordsToDelete.beforeOffset(1)))
        .all()
        .get();

    JsonNode result = find(1, "--id", expired);

    assertThat(way(result)).containsExactly("kafka unknown");
    assertThat(result.get("not_searched").toString()).contains("have expired", "is compacted");
  }

  @Test
  void should_create_no_topic_and_no_group() throws Exception {
    assertThat(find(1, "--key", "a").get("not_searched").toString()).contains("does not exist");
    assertThat(admin.listTopics().names().get()).doesNotContain(topic);

    Installation.broker().createTopic(topic, 1);
    send("a", idAt(morning), morning);
    List<String> before = groups();
    find(0, "--key", "a");
    assertThat(groups()).isSubsetOf(before);
  }

  private List<String> groups() throws Exception {
    return admin.listGroups().all().get().stream().map(GroupListing::groupId).toList();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "--id 42",
        "--key a",
        "--key a --topic t --id 0f8c6a52-3b1d-4c7e-9a45-6d2e8b7f1c30",
        "--key a --topic t --limit 0",
        "--key a --topic t --since 1h --until 2h",
        "--key a --topic t --consumer-url nosuch://127.0.0.1/shop"
      })
  void should_refuse_invalid_options(String options) {
    assertThat(ctl.run(("find " + options).strip().split(" ", -1)).exits(2).err())
        .contains("[Hint:");
  }
}
