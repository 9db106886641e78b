package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.outboxconnect.stack.process.Wait;

/** Orders with a new topic. This class records the order in which their events have committed. */
public final class Orders {

  final String type = "Order" + UUID.randomUUID();

  private final CdcPipeline pipeline;
  private final TopicPartition partition = new TopicPartition(type + ".events", 0);
  private final Map<String, List<String>> committed = new TreeMap<>();
  private long moves;

  public Orders(CdcPipeline pipeline) {
    this.pipeline = pipeline;
    pipeline.stack().broker().createTopic(partition.topic(), 1);
  }

  /** Creates the table of orders, and lets the service write in every way but through adoption. */
  public static void createTable(CdcPipeline pipeline) throws SQLException {
    pipeline.run(
        "CREATE TABLE orders (id text PRIMARY KEY, state text NOT NULL)",
        "GRANT SELECT, INSERT, UPDATE ON orders TO " + CdcPipeline.SERVICE,
        "GRANT outbox_inserter TO " + CdcPipeline.SERVICE,
        // The R2DBC driver refuses the server's cheap password hashes.
        "SET scram_iterations = 4096",
        "ALTER ROLE %s PASSWORD '%s'".formatted(CdcPipeline.SERVICE, CdcPipeline.PASSWORD));
  }

  /** Creates the table of {@link OvertakenWriter#ADOPTED_TABLE}. A relay must have registered. */
  static void adoptTable(CdcPipeline pipeline) throws SQLException {
    pipeline.run(
        "CREATE TABLE legacy (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), aggregate_type text, aggregate_id text, event_type text, payload jsonb)",
        "GRANT INSERT ON legacy TO " + CdcPipeline.SERVICE,
        "CALL outbox_adopt('legacy')");
  }

  /** Adds orders, in each of which one transaction overtakes another. */
  public void overtake(OvertakenWriter writer, int count) throws Exception {
    List<String> orders =
        IntStream.range(committed.size(), committed.size() + count)
            .mapToObj(number -> writer + "-" + number)
            .toList();
    long before = lastPosition();
    writer.write(pipeline, type, orders);
    moves += lastPosition() - before - 2L * count;
    orders.forEach(order -> expect(order, OvertakenWriter.FIRST, OvertakenWriter.LAST));
  }

  /** How many rows of {@link #overtake} have drawn a second position. */
  public long moves() {
    return moves;
  }

  private long lastPosition() throws SQLException {
    return Long.parseLong(
        pipeline.texts("SELECT coalesce(pg_sequence_last_value('outbox_position_seq'), 0)").get(0));
  }

  /** Commits the next event of an order. Its payload is its number within that order. */
  void commit(Connection service, String order) throws SQLException {
    String number = Integer.toString(committed.getOrDefault(order, List.of()).size() + 1);
    OvertakenWriter.WRITE_FUNCTION.append(service, type, order, number);
    OvertakenWriter.changeAndCommit(service, order, number);
    expect(order, number);
  }

  /** Records events that the caller has committed in this order. */
  void expect(String order, String... payloads) {
    committed.computeIfAbsent(order, _ -> new ArrayList<>()).addAll(List.of(payloads));
  }

  /** Waits for all events, and requires that the topic has each once, in the order of commits. */
  public void requireCommitOrder() {
    Map<String, List<String>> published = awaitPublished();
    List<String> wrong =
        committed.keySet().stream()
            .filter(order -> !committed.get(order).equals(published.get(order)))
            .map(order -> order + "=" + published.get(order))
            .toList();
    assertThat(wrong.stream().limit(10))
        .as("%d of %d orders", wrong.size(), committed.size())
        .isEmpty();
  }

  /** Waits for all events, and returns the committed records' values by key. */
  public Map<String, List<String>> awaitPublished() {
    Map<String, List<String>> published = new TreeMap<>();
    try (KafkaConsumer<String, String> consumer =
        new KafkaConsumer<>(
            Map.of(
                "bootstrap.servers",
                pipeline.stack().broker().bootstrapServers(),
                "isolation.level",
                "read_committed",
                "auto.offset.reset",
                "earliest",
                "fetch.max.wait.ms",
                50),
            new StringDeserializer(),
            new StringDeserializer())) {
      consumer.assign(List.of(partition));
      Wait.require(
          "all events on " + partition,
          GENEROUS,
          () -> {
            for (var record : consumer.poll(Duration.ofMillis(50))) {
              published.computeIfAbsent(record.key(), _ -> new ArrayList<>()).add(record.value());
            }
            return countDifferent(published) >= countDifferent(committed)
                && consumer.position(partition)
                    >= consumer.endOffsets(List.of(partition)).get(partition);
          });
    }
    return published;
  }

  private static long countDifferent(Map<String, List<String>> events) {
    return events.values().stream().flatMap(each -> each.stream().distinct()).count();
  }
}
