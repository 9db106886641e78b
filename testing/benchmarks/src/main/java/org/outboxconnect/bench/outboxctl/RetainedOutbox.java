package org.outboxconnect.bench.outboxctl;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.outboxconnect.bench.relay.OursSide;
import org.outboxconnect.bench.relay.PollingSide;
import org.outboxconnect.bench.relay.RelaySide;
import org.outboxconnect.bench.relay.SlotSide;
import org.outboxconnect.stack.EmbeddedStack;
import org.outboxconnect.stack.process.Wait;

/** The outbox of one side, with a running connector and one topic. */
record RetainedOutbox(Path root, EmbeddedStack stack, RelaySide side, String name) {

  private static final int PARTITIONS = 6;
  private static final int TRANSACTION = 10_000;
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  /** Payloads of 500 bytes, with a trace context, and two events per aggregate. */
  private static final String APPEND =
      """
      INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload, headers, published_at)
      SELECT outbox_uuidv7(), '%s', 'order-' || n / 2, 'OrderPlaced',
        jsonb_build_object('n', n, 'note', repeat('x', 481 - length(n::text))),
        jsonb_build_object('traceparent', '00-' || md5(n::text) || '-00f067aa0ba902b7-01'), %s
      FROM generate_series(%d, %d) AS n
      """;

  static RetainedOutbox cdc(Path root, EmbeddedStack stack, String preset, String name) {
    return new RetainedOutbox(
        root, stack, new OursSide(name, root.resolve("connector-configs").resolve(preset)), name);
  }

  static RetainedOutbox polling(Path root, EmbeddedStack stack) {
    Path preset = root.resolve("connector-configs/outbox-polling.json");
    return new RetainedOutbox(root, stack, new PollingSide(preset, 1, false), "polled");
  }

  /** Starts the connector, and returns when it has published the events. */
  void fill(int events) throws Exception {
    side.install(stack.postgres());
    side.reset(stack.postgres());
    stack.broker().createTopic(side.topic(name), PARTITIONS);
    var rest = stack.connect().rest();
    rest.create(side.connector().named(name).secretsFolder(stack.secretsFolder()));
    rest.awaitRunning(name, TIMEOUT);
    side.awaitActive(stack.postgres());
    // CDC sends a row whatever its published_at, so it needs no marking afterwards.
    String published = side instanceof PollingSide ? "NULL" : "now() + interval '1 ms'";
    for (int from = 0; from < events; from += TRANSACTION) {
      run(APPEND.formatted(name, published, from, Math.min(events, from + TRANSACTION) - 1));
    }
    awaitRecords(events);
  }

  /** Removes a CDC relay and its slot. Leaves the rows and the topic. */
  void stopRelay() throws SQLException {
    stack.connect().rest().delete(name);
    ((SlotSide) side).dropSlot(stack.postgres());
  }

  void run(String sql) throws SQLException {
    try (Connection connection = stack.postgres().dataSource(side.database()).getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  /** Returns the number of records in the topic once there are at least this many. */
  long awaitRecords(long atLeast) {
    List<TopicPartition> partitions =
        IntStream.range(0, PARTITIONS)
            .mapToObj(n -> new TopicPartition(side.topic(name), n))
            .toList();
    Map<String, Object> settings = Map.of("bootstrap.servers", stack.broker().bootstrapServers());
    try (var consumer =
        new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      Wait.require(
          atLeast + " records", TIMEOUT, () -> sum(consumer.endOffsets(partitions)) >= atLeast);
      return sum(consumer.endOffsets(partitions));
    }
  }

  private static long sum(Map<TopicPartition, Long> offsets) {
    return offsets.values().stream().mapToLong(Long::longValue).sum();
  }

  /** Runs the packaged jar with a heap of 256 MB, and requires success and an expected output. */
  void outboxctl(String expected, String... arguments) throws IOException, InterruptedException {
    new PackagedJar(root, stack, side.database(), 256).run(expected, arguments);
  }
}
