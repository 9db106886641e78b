package org.outboxconnect.it.cdc;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.nio.file.Files;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.storecontract.internal.RecordComparison;
import org.postgresql.PGConnection;
import org.postgresql.PGNotification;

/** Events that cannot be sent, and what the relay holds. Each value starts with its number. */
public final class Parking {

  static final int BACKLOG = 1_000;

  /** The number of the backlog's record that Kafka refuses. */
  static final int REFUSED = 500;

  /** A payload of this size violates the limit of {@link #connector}. */
  static final int INVALID_BYTES = 850_000;

  private static final int KEYS = 10;

  private final CdcPipeline pipeline;

  /** Why a compacted topic with the broker's other defaults refuses a small record. */
  enum Refusal {
    NO_KEY,
    TIMESTAMP;

    /** The backlog without the refused record and the later ones of its key. */
    List<Integer> unaffected() {
      return numbers(1, BACKLOG).stream()
          .filter(n -> n < REFUSED || (this == NO_KEY ? n != REFUSED : n % KEYS != REFUSED % KEYS))
          .toList();
    }
  }

  public Parking(CdcPipeline pipeline) {
    this.pipeline = pipeline;
  }

  /** A preset with short timers, and a lower payload limit than the write functions have. */
  public ConnectorFile connector(String preset) {
    return CdcPipeline.confirmingOften(pipeline.packagedConnector(preset))
        .with("transforms.guard.payload.max.bytes", "840000");
  }

  /** Lets a CDC connector publish the records of a producer to these topics. */
  static ConnectorFile listing(String topics, ConnectorFile cdc) {
    return cdc.with("transforms", cdc.value("transforms") + ",record")
        .with("transforms.record.type", "org.outboxconnect.smt.OutboxRecord")
        .with("transforms.guard.explicit.topics", topics)
        .with("key.converter", "org.outboxconnect.connect.OutboxConverter");
  }

  /** An invalid event stops only its aggregate, until it is corrected and released. */
  public void requireOrderAroundInvalidEvent(String type, String function) throws Exception {
    pipeline.stack().broker().createTopic(type + ".events", 1);
    write(function, type, "a", 1, 10);
    UUID invalid = write(function, type, "a", 2, INVALID_BYTES);
    write(function, type, "a", 3, 10);
    write(function, type, "b", 4, 10);

    try (TopicReader reader = pipeline.reader(type + ".events")) {
      assertThat(TopicFaults.numbers(reader, 4)).containsExactly(1, 4);
      awaitHeld(2);

      correctAndRelease(invalid, 2);

      assertThat(TopicFaults.numbers(reader, 3)).containsExactly(1, 4, 2, 3);
      awaitHeld(0);
    }
  }

  /** Calls a write function, and returns the event's ID. */
  UUID write(String function, String type, String aggregate, int number, int bytes)
      throws SQLException {
    UUID id = UUID.randomUUID();
    pipeline.run(
        "SELECT %s('%s', '%s', 'Made', to_jsonb('%d ' || repeat('x', %d)), id => '%s')"
            .formatted(function, type, aggregate, number, bytes, id));
    return id;
  }

  void correctAndRelease(UUID id, int number) throws SQLException {
    pipeline.run(
        "SELECT outbox_correct('%s', '{\"payload\": \"%d corrected\"}')".formatted(id, number),
        "SELECT outbox_release('{%s}')".formatted(id));
  }

  void createCompactedTopic(String topic) {
    pipeline.stack().broker().createTopic(topic, 1, Map.of("cleanup.policy", "compact"));
  }

  /** Writes retained records of ten keys before the relay starts, and returns the refused one. */
  UUID writeBacklog(String topic, Refusal refusal) throws SQLException {
    List<ProducerRecord<byte[], byte[]>> records = new ArrayList<>();
    numbers(1, BACKLOG).forEach(n -> records.add(record(topic, "k" + n % KEYS, n, 10)));
    ProducerRecord<byte[], byte[]> good = records.get(REFUSED - 1);
    long ahead = System.currentTimeMillis() + Duration.ofHours(2).toMillis();
    records.set(
        REFUSED - 1,
        refusal == Refusal.NO_KEY
            ? new ProducerRecord<>(topic, good.value())
            : new ProducerRecord<>(topic, null, ahead, good.key(), good.value()));
    pipeline.run("SELECT outbox_allow_topics('{%s}')".formatted(topic));
    return append(OutboxMode.RETAINED, records).get(REFUSED - 1).id();
  }

  /** Writes a transient record as {@code OutboxProducer} does, and returns the event's ID. */
  UUID send(ProducerRecord<byte[], byte[]> record) throws SQLException {
    awaitListed(record.topic());
    return append(OutboxMode.TRANSIENT, List.of(record)).get(0).id();
  }

  void awaitListed(String topic) {
    await("'%s' = ANY (outbox_explicit_topics())".formatted(topic));
  }

  private List<OutboxEvent> append(OutboxMode mode, List<ProducerRecord<byte[], byte[]>> records)
      throws SQLException {
    List<OutboxEvent> events = RecordComparison.eventsOf(records);
    try (Connection service = pipeline.service()) {
      OutboxWriter.builder().mode(mode).build().appendAll(service, events);
      service.commit();
    }
    return events;
  }

  static ProducerRecord<byte[], byte[]> record(String topic, String key, int number, int bytes) {
    byte[] value = "\"%d %s\"".formatted(number, "x".repeat(bytes)).getBytes(UTF_8);
    return new ProducerRecord<>(topic, key == null ? null : key.getBytes(UTF_8), value);
  }

  static List<Integer> numbers(int first, int last) {
    return IntStream.rangeClosed(first, last).boxed().toList();
  }

  /** Exactly these records arrive, and the first deliveries of each key are in order. */
  static void requireInOrder(TopicReader reader, List<Integer> expected) {
    List<ConsumerRecord<byte[], byte[]>> records = reader.await(expected.size());
    while (records.stream().map(Parking::number).distinct().count() < expected.size()) {
      records = reader.await(records.size() + 1);
    }
    assertThat(records.stream().map(Parking::number).distinct().sorted())
        .containsExactlyElementsOf(expected);
    assertThat(records.stream().collect(Collectors.groupingBy(TopicReader::key)))
        .allSatisfy((key, ofKey) ->
            assertThat(ofKey.stream().map(Parking::number).distinct()).as(key).isSorted());
  }

  static int number(ConsumerRecord<byte[], byte[]> record) {
    String value = TopicReader.value(record);
    return Integer.parseInt(value.substring(1, value.indexOf(' ')));
  }

  void awaitParked(UUID id, String reason) throws SQLException {
    String rows = "FROM outbox_held WHERE state = 'parked' AND event_id = '%s'".formatted(id);
    await("EXISTS (SELECT %s)".formatted(rows));
    assertThat(pipeline.texts("SELECT reason " + rows)).containsExactly(reason);
  }

  void awaitHeld(int events) {
    await("(SELECT count(*) FROM outbox_held) = " + events);
  }

  /** Waits until every slot has confirmed all that is in the WAL now. */
  void awaitConfirmation() throws SQLException {
    await(isConfirmed(pipeline.texts("SELECT pg_current_wal_insert_lsn()").get(0)));
  }

  static String isConfirmed(String lsn) {
    return "(SELECT min(confirmed_flush_lsn) FROM pg_replication_slots) >= '%s'".formatted(lsn);
  }

  void await(String condition) {
    Wait.require(condition, GENEROUS, () -> holds(condition));
  }

  boolean holds(String condition) throws SQLException {
    return pipeline.watch("SELECT " + condition).contains("t");
  }

  /**
   * First ends the restart requests that no connector has answered, which would reach the next one.
   * Their senders stay connected.
   */
  long taskStartsOfEarlierTests() throws Exception {
    String channel = "outbox_restart_" + Integer.toHexString(CdcPipeline.CONNECTOR.hashCode());
    try (Connection listener = pipeline.superuser();
        Statement statement = listener.createStatement()) {
      statement.execute("LISTEN " + channel);
      Wait.require(
          "the end of earlier requests",
          GENEROUS,
          () -> {
            for (PGNotification each : listener.unwrap(PGConnection.class).getNotifications()) {
              String text = each.getParameter();
              if (!text.startsWith("received ")) {
                String what = text.startsWith("started ") ? text : text.split(" ", -1)[1];
                statement.execute("NOTIFY %s, 'received %s'".formatted(channel, what));
              }
            }
            return holds(
                "NOT EXISTS (SELECT FROM pg_stat_activity WHERE application_name = 'outbox-restarts')");
          });
    }
    return taskStarts();
  }

  long taskStarts() throws Exception {
    try (Stream<String> lines =
        Files.lines(pipeline.stack().connect().worker(0).logFile(), ISO_8859_1)) {
      return lines
          .filter(line -> line.contains("Creating task " + CdcPipeline.CONNECTOR + "-0"))
          .count();
    }
  }
}
