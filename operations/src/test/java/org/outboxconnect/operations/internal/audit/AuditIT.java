package org.outboxconnect.operations.internal.audit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;

/** Most tests write the records themselves, to stage what a healthy relay would never send. */
@Tag("extended")
class AuditIT {

  private static final String PAYLOAD = "\"confidential\"";

  @RegisterExtension final Installation shop = new Installation();

  private Admin admin;
  private KafkaProducer<String, String> producer;

  @BeforeEach
  void install() throws Exception {
    shop.installSchema();
    admin = Admin.create(settings());
    producer = producer(settings());
  }

  @AfterEach
  void close() {
    producer.close();
    admin.close();
  }

  @Test
  void should_name_each_damaged_event_in_one_pass_or_several() throws Exception {
    createTopic("delete");
    for (int n = 1; n <= 9; n++) {
      row(n, n <= 2 ? "a" : "key" + n, "now()");
    }
    send(record(2, "a"), record(1, "a"), record(3, "key3"), record(3, "key3"));
    send(record(4, "other key"), record(5, "key5", "\"changed\""), record(99, "transient"));
    send(with(record(6, "key6"), "tenant", "other"), with(record(7, "key7"), "extra", "fine"));
    send(with(record(8, "key8"), "outboxReplayId", "1"));
    abort(record(9, "key9"));

    for (String rows : List.of("100", "2")) {
      Ctl.Result result = audit("--rows-per-pass", rows).exits(1);

      assertThat(result.json().get("events").valueStream().map(AuditIT::describe))
          .containsExactlyInAnyOrder(
              "out_of_order 1 after " + id(2),
              "duplicated 3 second record",
              "altered 4 key",
              "altered 5 payload",
              "altered 6 headers",
              "missing 9 position 9");
      assertThat(result.text()).doesNotContain("confidential", "changed", "key4");
    }
    assertThat(audit("--until", "2020-01-01").exits(1).err()).contains("needs retained rows");
    assertThat(audit("--aggregate-type", "it's?").exits(1).err()).contains("needs retained rows");
  }

  @Test
  void should_ask_for_retained_rows_when_transient_events_are_lost() throws Exception {
    createTopic("delete");
    shop.run(
        "SELECT outbox_write('%s', n::text, 'Placed', '{}') FROM generate_series(1, 20) AS n"
            .formatted(shop.name()));
    shop.removeRows("DELETE FROM outbox");

    assertThat(audit().exits(1).text())
        .contains("needs retained rows")
        .doesNotContain("No findings");

    row(1, "a", "NULL");
    shop.run("UPDATE outbox SET transient = true");
    send(record(1, "a"));

    assertThat(audit().exits(1).text())
        .contains("needs retained rows")
        .doesNotContain("No findings");
  }

  @Test
  void should_compare_every_value_of_a_repeated_header() throws Exception {
    createTopic("delete");
    row(1, "a", "now()");
    row(2, "b", "now()");
    send(with(record(1, "a"), "tenant", "7"));
    send(with(with(record(2, "b"), "tenant", "other"), "tenant", "7"));

    assertThat(audit().exits(1).json().get("events").valueStream().map(AuditIT::describe))
        .containsExactly("altered 2 headers");
  }

  @Test
  void should_compare_the_decoded_value() throws Exception {
    createTopic("delete");
    for (int n = 1; n <= 4; n++) {
      row(n, "a", "now()");
    }
    shop.run(
        """
        UPDATE outbox SET payload = CASE WHEN position <= 2 THEN '"YWJj"' ELSE 'null' END::jsonb,
          headers = headers || jsonb_build_object('__connect.outbox.payload', CASE WHEN position <= 2 THEN 'bytes' ELSE 'tombstone' END)\
        """);
    send(
        record(1, "a", "abc"),
        record(2, "a", "\"YWJj\""),
        record(3, "a", null),
        record(4, "a", ""));

    assertThat(audit().exits(1).json().get("events").valueStream().map(AuditIT::describe))
        .containsExactlyInAnyOrder("altered 2 payload", "altered 4 payload");
  }

  @Test
  void should_excuse_only_what_retention_can_have_removed() throws Exception {
    createTopic("delete");
    row(1, "a", "now()");
    row(2, "a", "now()");
    row(3, "a", "now()");
    send(record(1, "a"), record(2, "a"), record(3, "a"), record(2, "a"));
    admin
        .deleteRecords(Map.of(new TopicPartition(shop.topic(), 0), RecordsToDelete.beforeOffset(2)))
        .all()
        .get();

    assertThat(totals(audit().exits(1))).isEqualTo(Map.of("expired", 1));

    row(4, "a", "now()");
    shop.run("UPDATE outbox SET created_at = now() + interval '1 minute' WHERE position = 4");

    assertThat(totals(audit().exits(1))).isEqualTo(Map.of("expired", 1, "missing", 1));
  }

  @Test
  void should_excuse_only_what_compaction_can_have_removed() throws Exception {
    createTopic("compact");
    for (int n = 1; n <= 3; n++) {
      row(n, "a", "now()");
    }
    send(record(2, "a"));

    assertThat(totals(audit().exits(1))).isEqualTo(Map.of("expired", 1, "missing", 1));
  }

  @Test
  void should_miss_only_a_row_that_was_marked_as_delivered() throws Exception {
    row(1, "a", "NULL");
    row(2, "b", "NULL");
    shop.run(
        "INSERT INTO outbox_parked (event_id, aggregate_type, aggregate_id, reason, state)"
            + " VALUES ('%s', 'x', 'b', 'size', 'parked')".formatted(id(2)));

    assertThat(totals(audit().exits(1))).isEqualTo(Map.of("in_flight", 1, "parked", 1));
    assertThat(shop.ctl().withoutConnect().run("audit").exits(1).text())
        .contains("2 events are undelivered")
        .doesNotContain("No findings");

    shop.ctl().run("parked", "discard", id(2), "--yes").exits(0);
    assertThat(shop.ctl().withoutConnect().run("audit").exits(1).text())
        .contains("discarded")
        .doesNotContain("outboxctl replay");

    shop.run(
        "UPDATE outbox SET published_at = now() WHERE position = 1",
        "SELECT pg_replication_slot_advance('outbox', pg_current_wal_flush_lsn())");
    shop.start(
        shop.connector("outbox-cdc.json")
            .with("transforms.guard.on.violation", "quarantine")
            .with("transforms.guard.quarantine.topic", shop.name() + ".quarantine")
            .with("transforms.guard.payload.max.bytes", "4096")
            .with("transforms.headers.headers.exclude", "tenant")
            .with("transforms.outbox.route.topic.replacement", "app.${routedByValue}"));
    row(3, "c", "NULL");
    shop.run(
        "SELECT outbox_append('%s', 'd', 'Large', to_jsonb(repeat('x', 5000)))"
            .formatted(shop.name()));
    shop.await("SELECT bool_and(published_at IS NOT NULL) FROM outbox");

    assertThat(totals(shop.ctl().run("audit", "-o", "json").exits(1)))
        .isEqualTo(Map.of("missing", 1, "discarded", 1, "quarantined", 1));

    shop.await("SELECT quarantined_events = 1 FROM outbox_status");
    shop.ctl()
        .run("quarantine", "discard", "--all", "--topic", shop.name() + ".quarantine", "--yes")
        .exits(0);
    assertThat(totals(shop.ctl().run("audit", "-o", "json").exits(1)))
        .isEqualTo(Map.of("missing", 1, "discarded", 2));
  }

  @Test
  void should_not_advise_replaying_an_event_that_cdc_parked_and_an_operator_discarded()
      throws Exception {
    shop.start(shop.connector("outbox-cdc.json").with("transforms.guard.aggregate.types", "other"));
    row(1, "a", "NULL");
    row(2, "a", "NULL");
    shop.await("SELECT count(*) = 2 FROM outbox_held");
    assertThat(totals(audit().exits(1))).isEqualTo(Map.of("parked", 1, "in_flight", 1));

    shop.ctl().run("parked", "discard", id(1), "--yes").exits(0);

    assertThat(totals(audit().exits(1))).containsEntry("discarded", 1);
  }

  private Ctl.Result audit(String... options) {
    List<String> arguments = new ArrayList<>(List.of("audit", "-o", "json"));
    arguments.addAll(List.of(options));
    return shop.ctl().withoutConnect().run(arguments.toArray(String[]::new));
  }

  private static Map<String, Integer> totals(Ctl.Result result) {
    return result
        .json()
        .get("totals")
        .valueStream()
        .collect(
            Collectors.toMap(
                each -> each.get("result").asText(), each -> each.get("events").asInt()));
  }

  private static String describe(JsonNode event) {
    long number = UUID.fromString(event.get("id").asText()).getLeastSignificantBits();
    return "%s %d %s".formatted(event.get("result").asText(), number, event.get("detail").asText());
  }

  private static String id(int number) {
    return new UUID(0, number).toString();
  }

  private void row(int number, String key, String publishedAt) throws Exception {
    shop.run(
        """
        INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload, headers, published_at)
        VALUES ('%s', '%s', '%s', 'OrderPlaced', '%s', '{"tenant": 7}', %s)\
        """
            .formatted(id(number), shop.name(), key, PAYLOAD, publishedAt));
  }

  private ProducerRecord<String, String> record(int number, String key) {
    return record(number, key, PAYLOAD);
  }

  private ProducerRecord<String, String> record(int number, String key, String value) {
    ProducerRecord<String, String> record = new ProducerRecord<>(shop.topic(), key, value);
    return with(with(with(record, "id", id(number)), "eventType", "OrderPlaced"), "tenant", "7");
  }

  private static ProducerRecord<String, String> with(
      ProducerRecord<String, String> record, String header, String value) {
    record.headers().add(header, value.getBytes(UTF_8));
    return record;
  }

  @SafeVarargs
  private void send(ProducerRecord<String, String>... records) throws Exception {
    for (ProducerRecord<String, String> record : records) {
      producer.send(record).get();
    }
  }

  private void abort(ProducerRecord<String, String> record) throws Exception {
    Map<String, Object> settings = settings();
    settings.put("transactional.id", shop.name());
    try (KafkaProducer<String, String> transactional = producer(settings)) {
      transactional.initTransactions();
      transactional.beginTransaction();
      transactional.send(record).get();
      transactional.abortTransaction();
    }
  }

  private void createTopic(String policy) throws Exception {
    NewTopic topic = new NewTopic(shop.topic(), 1, (short) 1);
    admin.createTopics(List.of(topic.configs(Map.of("cleanup.policy", policy)))).all().get();
  }

  private static KafkaProducer<String, String> producer(Map<String, Object> settings) {
    return new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
  }

  private static Map<String, Object> settings() {
    return new HashMap<>(Map.of("bootstrap.servers", Installation.broker().bootstrapServers()));
  }
}
