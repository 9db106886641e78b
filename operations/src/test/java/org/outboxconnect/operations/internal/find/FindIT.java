package org.outboxconnect.operations.internal.find;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.operations.internal.find.Found.way;

import com.fasterxml.jackson.databind.JsonNode;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.LongSerializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.client.CurrentTransaction;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxProducer;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.client.consumer.IdentifyBy;
import org.outboxconnect.client.consumer.InboxConsumer;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.client.consumer.KeyPolicy;
import org.outboxconnect.client.internal.event.Uuid7;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;

/** Follows events that real writers, relays and consumers have handled. */
@Tag("extended")
@SuppressWarnings("try") // a consumer only has to run
class FindIT {

  private static final String TRACE = "4bf92f3577b34da6a3ce929d0e0e4736";

  @RegisterExtension final Installation db = new Installation();

  private JsonNode find(int exitCode, String... options) {
    return Found.find(db.ctl().withoutConnect(), exitCode, options);
  }

  private String write(String function, String key, String payload) throws SQLException {
    String id = Uuid7.SHARED.next().toString();
    db.run(
        "SELECT %s('%s', '%s', 'OrderPlaced', to_jsonb('%s'::text), '{\"traceparent\": \"00-%s-00f067aa0ba902b7-01\"}', '%s')"
            .formatted(function, db.name(), key, payload, TRACE, id));
    return id;
  }

  private InboxConsumer consume(String topic) {
    return start(builder(topic).handler(FindIT::failOnPoison));
  }

  private InboxConsumer.Builder builder(String topic) {
    String servers = Installation.broker().bootstrapServers();
    return InboxConsumer.builder()
        .kafka(Map.of("bootstrap.servers", servers, "group.id", db.name()))
        .topics(topic)
        .dataSource(db.dataSource())
        .attempts(1);
  }

  private static void failOnPoison(Connection connection, InboxMessage message) {
    if (message.value().contains("poison")) {
      throw new IllegalStateException();
    }
  }

  private static InboxConsumer start(InboxConsumer.Builder builder) {
    InboxConsumer consumer = builder.build();
    new Thread(consumer::run).start();
    return consumer;
  }

  /** Sends a record without the outbox, and returns its offset. */
  private long send(String key, String id, String value) throws Exception {
    try (Producer<String, String> producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", Installation.broker().bootstrapServers()),
            new StringSerializer(),
            new StringSerializer())) {
      var record = new ProducerRecord<>(db.topic(), key, value);
      record
          .headers()
          .add("eventId", id.getBytes(UTF_8))
          .add("eventType", "Placed".getBytes(UTF_8));
      return producer.send(record).get().offset();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"outbox-cdc.json", "outbox-polling.json"})
  void should_show_each_state_in_the_outbox(String preset) throws Exception {
    db.installSchema();
    boolean isCdc = preset.contains("cdc");
    String plain = write("outbox_write", "a", "secret");
    JsonNode pending = find(1, "--id", plain.toUpperCase(Locale.ROOT));
    assertThat(way(pending)).containsExactly("outbox pending");
    assertThat(pending.at("/events/0/trace_id").asText()).isEqualTo(TRACE);
    assertThat(pending.toString()).doesNotContain("secret");

    db.start(
        db.connector(preset)
            .with((isCdc ? "transforms.guard." : "") + "payload.max.bytes", "5000"));
    String retained = write("outbox_append", "a", "kept");
    String parked = write("outbox_write", "b", "x".repeat(6_000));
    String held = write("outbox_write", "b", "behind");
    db.await("SELECT parked_events = 1 FROM outbox_status");
    db.await("SELECT count(*) = 0 FROM outbox WHERE aggregate_id = 'a' AND published_at IS NULL");
    db.await(isCdc ? "SELECT count(*) = 2 FROM outbox_held" : "SELECT true");

    assertThat(way(find(0, "--id", plain)))
        .containsExactly(isCdc ? "outbox absent" : "outbox retained", "kafka delivered");
    assertThat(way(find(0, "--id", retained)))
        .containsExactly("outbox retained", "kafka delivered");
    JsonNode waiting = find(1, "--key", "b", "--aggregate-type", db.name());
    assertThat(way(waiting)).containsExactly("outbox parked", "outbox held");
    assertThat(waiting.findValuesAsText("id")).containsExactly(parked, held);
    assertThat(waiting.at("/events/0/steps/0/detail").asText()).contains("record-size");
    assertThat(waiting.findValuesAsText("next"))
        .allMatch(next -> next.contains("parked show " + parked));

    db.ctl().run("parked", "discard", parked, "--yes").exits(0);
    db.delivered(3);
    assertThat(way(find(1, "--id", parked))).containsExactly("outbox discarded");
    assertThat(way(find(0, "--id", held))).endsWith("kafka delivered");
    assertThat(db.ctl().run("find", "--id", plain, "--payload").exits(0).out())
        .contains("kafka " + db.topic(), "offset 0", "trace " + TRACE, "\"secret\"", "Searched ");
  }

  @Test
  void should_show_what_a_consumer_has_done_with_each_copy() throws Exception {
    db.installSchema();
    db.start(db.connector("outbox-cdc.json"));
    String applied = write("outbox_append", "a", "fine");
    String dead = write("outbox_write", "b", "poison");
    db.delivered(2);
    try (InboxConsumer consumer = consume(db.topic())) {
      db.await(
          "SELECT (SELECT count(*) FROM inbox) = 1 AND (SELECT count(*) FROM inbox_parked) = 1");
    }
    String late = write("outbox_write", "a", "late");
    db.await("SELECT count(*) = 0 FROM outbox WHERE published_at IS NULL");

    JsonNode ofKey = find(0, "--key", "a", "--topic", db.topic());
    assertThat(ofKey.findValuesAsText("id")).containsExactly(applied, late);
    assertThat(way(ofKey))
        .containsExactly(
            "outbox retained",
            "kafka delivered",
            "consumer applied",
            "outbox absent",
            "kafka delivered",
            "consumer not_reached");
    JsonNode letter = find(1, "--id", dead).at("/events/0/steps/2");
    assertThat(letter.get("state").asText()).isEqualTo("dead_letter");
    assertThat(letter.get("next").asText())
        .contains("dead-letters show " + dead)
        .doesNotContain(":" + db.postgres().password() + "@");

    db.ctl()
        .run(
            "replay", "--id", applied, "--for-consumer", db.name(), "--follow-ups=publish", "--yes")
        .exits(0);
    db.records(db.topic(), 4);
    assertThat(way(find(0, "--id", applied)))
        .endsWith("kafka delivered", "kafka delivered", "consumer applied", "consumer not_reached");
    try (InboxConsumer consumer = consume(db.topic())) {
      db.await("SELECT count(*) = 3 FROM inbox");
    }
    assertThat(way(find(0, "--id", applied))).endsWith("consumer applied", "consumer applied");

    db.run("SELECT inbox_prune('0 seconds')");
    JsonNode pruned = find(1, "--id", late);
    assertThat(way(pruned)).endsWith("consumer unknown");
    assertThat(pruned.toString()).contains("may be pruned");
  }

  @Test
  void should_not_call_a_record_applied_that_only_shares_the_id_of_an_applied_one()
      throws Exception {
    db.installSchema();
    Installation.broker().createTopic(db.topic(), 1);
    String id = Uuid7.SHARED.next().toString();
    send("a", id, "fine");
    send("b", id, "poison");
    send("c", id, "fine");
    long other = send("e", id, "poison");
    try (InboxConsumer consumer = consume(db.topic())) {
      db.await("SELECT count(*) = 2 FROM inbox_parked");
    }
    db.ctl().run("dead-letters", "discard", id, "--yes").exits(2);
    db.ctl().run("dead-letters", "discard", db.topic() + ":0:" + other, "--yes").exits(0);
    send("d", id, "fine");

    assertThat(way(find(0, "--key", "a", "--topic", db.topic()))).endsWith("consumer applied");
    assertThat(way(find(0, "--key", "c", "--topic", db.topic()))).endsWith("consumer applied");
    assertThat(way(find(1, "--id", id, "--topic", db.topic())))
        .endsWith(
            "consumer applied",
            "consumer dead_letter",
            "consumer applied",
            "consumer unknown",
            "consumer not_reached");

    db.run("DELETE FROM inbox_parked");
    assertThat(way(find(1, "--key", "b", "--topic", db.topic())))
        .as("the discarded record")
        .doesNotContain("consumer applied");
  }

  @Test
  void should_follow_and_name_each_of_many_records_that_share_an_id() throws Exception {
    db.installSchema();
    Installation.broker().createTopic(db.topic(), 1);
    String id = Uuid7.SHARED.next().toString();
    for (int key = 1; key <= 30; key++) {
      send("k-" + key, id, key == 30 ? "poison" : "fine");
    }
    try (InboxConsumer consumer = consume(db.topic())) {
      db.await("SELECT count(*) = 1 FROM inbox_parked");
    }
    db.ctl().run("dead-letters", "discard", id, "--yes").exits(0);

    JsonNode found = find(1, "--id", id, "--topic", db.topic());

    assertThat(way(found)).filteredOn("consumer applied"::equals).hasSize(29);
    assertThat(way(found)).endsWith("consumer unknown");
    assertThat(found.findValuesAsText("detail").getLast()).startsWith("key k-30");
  }

  @Test
  void should_tell_records_with_one_text_id_apart() throws Exception {
    db.installSchema();
    Installation.broker().createTopic(db.topic(), 1);
    send("a", "order-17", "poison");
    send("b", "order-17", "fine");
    try (InboxConsumer consumer = consumeAnyId()) {
      db.await("SELECT count(*) > 0 FROM inbox");
    }

    assertThat(way(find(1, "--key", "a", "--topic", db.topic())))
        .endsWith("kafka delivered", "consumer dead_letter");
    assertThat(way(find(0, "--key", "b", "--topic", db.topic())))
        .endsWith("kafka delivered", "consumer applied");
  }

  private InboxConsumer consumeAnyId() {
    return start(
        builder(db.topic())
            .identifyBy(IdentifyBy.TOPIC_EVENT_ID_OR_POSITION)
            .handler(FindIT::failOnPoison));
  }

  @Test
  void should_show_a_dead_letter_for_as_long_as_the_inbox_has_it() throws Exception {
    db.installSchema();
    Installation.broker().createTopic(db.topic(), 1);
    String id = Uuid7.SHARED.next().toString();
    send("a", id, "poison");
    try (InboxConsumer consumer = consume(db.topic())) {
      db.await("SELECT count(*) = 1 FROM inbox_parked");
    }
    send("b", id, "fine");
    db.run("INSERT INTO inbox (consumer, message_id) VALUES ('%s', '%s')".formatted(db.name(), id));

    assertThat(way(find(1, "--key", "a", "--topic", db.topic())))
        .as("after another instance has applied a record with its ID")
        .endsWith("consumer dead_letter", "consumer unknown");
    assertThat(way(find(0, "--key", "b", "--topic", db.topic()))).endsWith("consumer applied");
  }

  @Test
  void should_advise_to_discard_a_dead_letter_whose_event_a_replay_has_applied() throws Exception {
    db.installSchema();
    Installation.broker().createTopic(db.topic(), 1);
    String id = Uuid7.SHARED.next().toString();
    send("a", id, "poison");
    try (InboxConsumer consumer =
        start(builder(db.topic()).keyPolicy(KeyPolicy.PASS).handler(FindIT::failOnPoison))) {
      db.await("SELECT count(*) = 1 FROM inbox_parked");
    }
    db.ctl()
        .run(
            "replay",
            "--topic",
            db.topic(),
            "--since=1h",
            "--for-consumer",
            db.name(),
            "--follow-ups=publish",
            "--yes")
        .exits(0);
    try (InboxConsumer consumer =
        start(builder(db.topic()).keyPolicy(KeyPolicy.PASS).handler((_, _) -> {}))) {
      db.await("SELECT count(*) > 0 FROM inbox");
    }

    JsonNode found = find(1, "--key", "a", "--topic", db.topic());
    assertThat(way(found)).endsWith("consumer dead_letter", "consumer applied");
    assertThat(found.toString()).contains("discard it");
  }

  @Test
  void should_follow_the_record_of_a_producer_by_its_own_id_and_binary_key() throws Exception {
    String topic = db.name() + "-orders";
    Installation.broker().createTopic(topic, 5);
    db.installSchema();
    db.start(db.connector("outbox-cdc.json"));
    db.ctl().run("install", "--explicit-topics", db.name() + "-.*", "--yes").exits(0);
    db.await("SELECT topics <> '{}' FROM outbox_relay_topics");
    db.stopConnector();
    String own = Uuid7.SHARED.next().toString();
    try (Connection connection = db.dataSource().getConnection();
        Producer<Long, String> producer =
            new OutboxProducer<>(
                Map.of(OutboxProducer.KEEP_EVENT_ID_CONFIG, true),
                new LongSerializer(),
                new StringSerializer(),
                CurrentTransaction.jdbc(OutboxWriter.builder().build(), () -> connection))) {
      connection.setAutoCommit(false);
      long yesterday = Instant.now().minus(Duration.ofDays(1)).toEpochMilli();
      var record = new ProducerRecord<>(topic, null, yesterday, 42L, "placed");
      record.headers().add("eventId", own.getBytes(UTF_8));
      producer.send(record).get();
      connection.commit();
    }
    String key = "0x000000000000002a";
    assertThat(way(find(1, "--id", own))).containsExactly("outbox pending");
    assertThat(find(1, "--key", key, "--topic", topic).findValuesAsText("id")).containsExactly(own);

    db.rest().resume(db.name());
    db.await("SELECT count(*) = 0 FROM outbox");
    try (InboxConsumer consumer = consume(topic)) {
      db.await("SELECT count(*) = 1 FROM inbox");
    }

    List<String> whole = List.of("outbox absent", "kafka delivered", "consumer applied");
    assertThat(way(find(0, "--id", own))).isEqualTo(whole);
    assertThat(way(find(0, "--key", key, "--topic", topic))).isEqualTo(whole);
    assertThat(find(1, "--key", "42", "--topic", topic).get("not_searched").toString())
        .contains(key);
  }

  @Test
  void should_follow_events_in_the_one_table_setup() throws Exception {
    String service = db.name() + "_service";
    db.run("CREATE ROLE " + service);
    db.ctl()
        .run("install", "--one-table", "--yes", "--name", db.name(), "--writer", service)
        .exits(0);
    String delivered = writeToOneTable();
    db.delivered(1);
    assertThat(way(Found.find(db.ctl(), 0, "--id", delivered)))
        .containsExactly("outbox absent", "kafka delivered");

    db.stopConnector();
    JsonNode inSlot = find(1, "--id", writeToOneTable());
    assertThat(way(inSlot)).containsExactly("outbox absent", "kafka unknown");
    assertThat(inSlot.toString()).contains("wait in the slot");

    db.run("SELECT pg_drop_replication_slot('%s')".formatted(db.name()));
    String stayed = writeToOneTable();
    assertThat(way(find(1, "--id", stayed))).containsExactly("outbox held");
    assertThat(find(1, "--key", "a", "--aggregate-type", db.name()).findValuesAsText("id"))
        .containsExactly(delivered, stayed);
  }

  private String writeToOneTable() throws SQLException {
    OutboxEvent event = OutboxEvent.of(db.name(), "a", "Placed", "1");
    try (Connection connection = db.dataSource().getConnection()) {
      connection.setAutoCommit(false);
      OutboxWriter.builder().oneTable().build().append(connection, event);
      connection.commit();
    }
    return event.id().toString();
  }

  @Test
  void should_show_a_quarantined_event_and_its_discard() throws Exception {
    db.installSchema();
    String topic = db.name() + ".quarantine";
    db.start(
        db.connector("outbox-cdc.json")
            .with("transforms.guard.on.violation", "quarantine")
            .with("transforms.guard.quarantine.topic", topic)
            .with("transforms.guard.aggregate.types", "other"));
    String id = write("outbox_write", "a", "misnamed");
    db.await("SELECT quarantined_events = 1 AND NOT EXISTS (TABLE outbox) FROM outbox_status");

    JsonNode quarantined = Found.find(db.ctl(), 1, "--id", id);
    assertThat(way(quarantined)).containsExactly("outbox quarantined");
    String next = quarantined.findValue("next").asText().replace("outboxctl ", "");
    db.ctl().run(next.split(" ", -1)).exits(0);
    db.ctl().run("quarantine", "discard", id, "--topic", topic, "--yes").exits(0);
    assertThat(way(Found.find(db.ctl(), 1, "--key", "a", "--aggregate-type", db.name())))
        .containsExactly("outbox discarded");
  }

  @Test
  void should_name_each_place_that_it_could_not_search() throws Exception {
    db.installSchema();
    String id = write("outbox_write", "a", "waiting");
    String login = db.name() + "_housekeeper";
    db.run("CREATE ROLE %s LOGIN PASSWORD 'secret' IN ROLE outbox_housekeeper".formatted(login));
    Ctl housekeeper = db.ctl().withoutConnect().with("OUTBOXCTL_URL", db.url(login, "secret"));

    JsonNode denied = Found.find(housekeeper, 1, "--id", id, "--topic", db.topic());
    assertThat(way(denied)).containsExactly("kafka unknown");
    assertThat(denied.get("not_searched").toString())
        .contains("permission denied", "does not exist", "inbox");

    JsonNode partial = find(3, "--id", id, "--consumer-url", db.url(login, "wrong-password"));
    assertThat(way(partial)).containsExactly("outbox pending");
    assertThat(partial.toString()).contains("The inbox of").doesNotContain("wrong-password");
  }
}
