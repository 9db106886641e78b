package org.outboxconnect.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.client.PayloadStore;
import org.outboxconnect.client.PayloadStoreException;
import org.outboxconnect.client.UnreadablePayloadException;
import org.outboxconnect.client.consumer.InboxConsumer;
import org.outboxconnect.client.consumer.InboxListener;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.EmbeddedStack;
import org.outboxconnect.stack.EmbeddedStackExtension;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.testing.RequiredTool;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;

/** From the writer through SeaweedFS to a handler. */
@Tag("extended")
@RequiredTool("weed")
class S3PayloadStoreIT {

  @RegisterExtension
  static final EmbeddedStackExtension servers =
      new EmbeddedStackExtension(EmbeddedStack.builder().workers(0));

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final String BUCKET = "shop-payloads";
  private static final int LARGE = 900_001;
  private static final Map<String, InboxMessage> handled = new ConcurrentHashMap<>();
  private static final AtomicInteger storeFailures = new AtomicInteger();

  private static SeaweedFs seaweed;
  private static OutboxWriter writer;
  private static InboxConsumer consumer;
  private static CompletableFuture<Void> consuming;

  @BeforeAll
  static void start() throws Exception {
    EmbeddedStack stack = servers.stack();
    seaweed = new SeaweedFs(stack.workFolder());
    try (Connection connection = stack.postgres().connect()) {
      SchemaScripts.OUTBOX.apply(connection);
      SchemaScripts.INBOX.apply(connection);
    }
    seaweed.createBucket(BUCKET);
    stack.broker().createTopic("order.events", 1);
    stack.broker().createTopic("s3.dead-letters", 1, Map.of("retention.ms", "-1"));
    InboxConsumer.Builder builder =
        InboxConsumer.builder()
            .kafka(Map.of("bootstrap.servers", stack.broker().bootstrapServers(), "group.id", "s3"))
            .topics("order.events")
            .dataSource(stack.postgres().dataSource())
            .attempts(1)
            .backoff(Duration.ofMillis(5), Duration.ofMillis(50))
            .handler((connection, message) -> handled.put(message.key(), message))
            .listener(
                new InboxListener() {
                  @Override
                  public void payloadStoreFailed(int failures, Throwable failure) {
                    storeFailures.set(failures);
                  }
                });
    PayloadStore store = S3PayloadStore.of(seaweed.client(), BUCKET, "outbox/orders");
    writer = OutboxWriter.builder().payloadStore(store).mode(OutboxMode.RETAINED).build();
    consumer = builder.payloadStore(store).build();
    consuming = CompletableFuture.runAsync(consumer::run, task -> new Thread(task).start());
  }

  @AfterEach
  void restore() {
    seaweed.network().restore();
  }

  @AfterAll
  static void stop() {
    if (consumer != null) {
      consumer.close();
    }
    if (seaweed != null) {
      seaweed.close();
    }
  }

  @Test
  void should_deliver_5_megabytes_intact() throws Exception {
    deliver(5 << 20);
  }

  @Test
  @Tag("soak")
  void should_deliver_50_megabytes_intact() throws Exception {
    deliver(50 << 20);
  }

  private static void deliver(int size) throws Exception {
    byte[] payload = append(writer, "intact", size);
    relay();

    InboxMessage message = awaitHandled("intact");
    assertThat(Arrays.mismatch(message.bytes(), payload)).isEqualTo(-1);
    assertThat(message.contentType()).isEqualTo("application/pdf");
    assertThat(message.headers()).containsEntry("schemaVersion", "2");
  }

  @Test
  void should_dead_letter_what_is_missing_altered_foreign_or_too_large() throws Exception {
    S3Client s3 = seaweed.client();
    for (String key : List.of("missing", "altered", "longer", "shorter", "too-large")) {
      append(writer, key, LARGE);
    }
    PayloadStore sibling = S3PayloadStore.of(s3, BUCKET, "outbox/orders-2/");
    append(
        OutboxWriter.builder().mode(OutboxMode.RETAINED).payloadStore(sibling).build(),
        "foreign",
        LARGE);
    String missing = objectOf("missing");
    s3.deleteObject(request -> request.bucket(BUCKET).key(missing));
    overwrite("altered", LARGE);
    overwrite("longer", 2 * LARGE);
    overwrite("shorter", 1);
    query(
        "UPDATE outbox SET payload = jsonb_set(payload, '{1,size}', '67108865')"
            + " WHERE aggregate_id = 'too-large' RETURNING id");
    append(writer, "after", LARGE);
    relay();

    awaitHandled("after");
    assertThat(query("SELECT concat_ws(' | ', message_key, reason, error) FROM inbox_parked"))
        .containsExactlyInAnyOrder(
            "missing | unreadable | the stored payload is missing: s3://shop-payloads/" + missing,
            "altered | unreadable | the stored payload was altered: its SHA-256 differs",
            "longer | unreadable | the stored payload was altered: its size differs",
            "shorter | unreadable | the stored payload was altered: its size differs",
            "too-large | unreadable | the stored payload has 67108865 bytes, more than the consumer's limit of 67108864",
            "foreign | unreadable | the stored payload is not in s3://shop-payloads/outbox/orders/");
  }

  @Test
  void should_retry_an_outage_without_using_up_attempts() throws Exception {
    byte[] payload = append(writer, "outage", LARGE);
    seaweed.network().cut();
    storeFailures.set(0);
    relay();

    Wait.require("more failures than attempts", PATIENCE, () -> storeFailures.get() >= 3);
    assertThat(handled).doesNotContainKey("outage");
    seaweed.network().restore();

    assertThat(awaitHandled("outage").bytes()).isEqualTo(payload);
  }

  @Test
  void should_fail_the_append_and_write_nothing_when_the_upload_fails() throws Exception {
    List<OutboxEvent> events =
        List.of(event("unsent", new byte[1]), event("unsent", new byte[LARGE]));
    seaweed.network().cut();

    try (Connection connection = servers.stack().postgres().connect()) {
      connection.setAutoCommit(false);
      assertThatThrownBy(() -> writer.appendAll(connection, events))
          .isInstanceOfSatisfying(
              PayloadStoreException.class, e -> assertThat(e.eventIndex()).hasValue(1))
          .hasCauseInstanceOf(IOException.class);
      OutboxWriter.requireCommittable(connection);
      connection.commit();
    }

    assertThat(query("SELECT id FROM outbox WHERE aggregate_id = 'unsent'")).isEmpty();
  }

  @Test
  void should_reject_other_locations_without_a_request() {
    PayloadStore store = S3PayloadStore.of(seaweed.client(), BUCKET, "outbox");
    seaweed.network().cut(); // a request would cause an IOException

    for (String location :
        List.of(
            "s3://other/outbox/a",
            "s3://shop-payloads/outbox2/a",
            "s3://shop-payloads/outbox/",
            "s3://shop-payloads/outbox/../a",
            "s3://shop-payloads/outbox/%2e%2e%2fa",
            "s3://shop-payloads/outbox/a?versionId=1",
            "s3://shop-payloads/outbox/a\n",
            "a")) {
      assertThatThrownBy(() -> store.open(location)).isInstanceOf(UnreadablePayloadException.class);
    }
    for (String prefix : List.of("/", "/a", "a//b", "a/..", "./a", "a b")) {
      assertThatThrownBy(() -> S3PayloadStore.of(seaweed.client(), BUCKET, prefix))
          .isInstanceOf(IllegalArgumentException.class);
    }
  }

  private static byte[] append(OutboxWriter with, String key, int size) throws SQLException {
    byte[] payload = new byte[size];
    new Random(size).nextBytes(payload);
    try (Connection connection = servers.stack().postgres().connect()) {
      connection.setAutoCommit(false);
      with.append(connection, event(key, payload));
      connection.commit();
    }
    return payload;
  }

  private static OutboxEvent event(String key, byte[] payload) {
    return OutboxEvent.builder()
        .aggregateType("order")
        .aggregateId(key)
        .eventType("InvoiceIssued")
        .header("schemaVersion", "2")
        .payloadBytes(payload, "application/pdf")
        .build();
  }

  private static String objectOf(String key) throws SQLException {
    return query(
            "SELECT payload #>> '{1,location}' FROM outbox WHERE aggregate_id = '%s'"
                .formatted(key))
        .get(0)
        .replace("s3://shop-payloads/", "");
  }

  private static void overwrite(String key, int size) throws SQLException {
    String object = objectOf(key);
    seaweed
        .client()
        .putObject(
            request -> request.bucket(BUCKET).key(object), RequestBody.fromBytes(new byte[size]));
  }

  /**
   * A reference is an ordinary JSON event, so this copies the rows instead of starting a worker.
   */
  private static void relay() throws Exception {
    Map<String, Object> kafka =
        Map.of("bootstrap.servers", servers.stack().broker().bootstrapServers());
    try (var producer = new KafkaProducer<>(kafka, new StringSerializer(), new StringSerializer());
        Connection connection = servers.stack().postgres().connect();
        Statement statement = connection.createStatement();
        ResultSet row =
            statement.executeQuery(
                "WITH sent AS (DELETE FROM outbox RETURNING *) SELECT id, aggregate_id, payload,"
                    + " headers ->> 'content-type' AS \"content-type\","
                    + " headers ->> 'schemaVersion' AS \"schemaVersion\" FROM sent ORDER BY id")) {
      while (row.next()) {
        var record = new ProducerRecord<>("order.events", row.getString(2), row.getString(3));
        for (String header : List.of("id", "content-type", "schemaVersion")) {
          record.headers().add(header, row.getString(header).getBytes(UTF_8));
        }
        producer.send(record).get();
      }
    }
  }

  private static InboxMessage awaitHandled(String key) {
    Wait.require(key, PATIENCE, () -> consuming.isDone() || handled.containsKey(key));
    assertThat(consuming).isNotDone();
    return handled.remove(key);
  }

  private static List<String> query(String sql) throws SQLException {
    List<String> values = new ArrayList<>();
    try (Connection connection = servers.stack().postgres().connect();
        Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery(sql)) {
      while (rows.next()) {
        values.add(rows.getString(1));
      }
    }
    return values;
  }
}
