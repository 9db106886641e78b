package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.outboxconnect.stack.process.Wait;

/**
 * Services that compete for a few aggregates, and reconnect when their server is replaced. Each
 * transaction locks its aggregate by counting it up, and writes the count as the payload. The
 * database therefore knows which events have committed, and in which order.
 */
final class CountingWriters implements AutoCloseable {

  /** The position of the latest event, also if its row is gone. */
  static final String LAST_POSITION =
      "pg_sequence_last_value(pg_get_serial_sequence('outbox', 'position'))";

  private static final int WRITERS = 3;
  private static final int AGGREGATES = 8;

  private static final String WRITE =
      """
      WITH counted AS (UPDATE counts SET n = n + 1 WHERE aggregate = 'a%d' RETURNING *)
      SELECT outbox_%s('%s', aggregate, 'Counted', to_jsonb(n - 1)), pg_sleep(%d / 1000.0) FROM counted
      """;

  private final CdcPipeline pipeline;
  private final String type;
  private final List<String> modes;
  private final ExecutorService threads = Executors.newFixedThreadPool(WRITERS);
  private final List<CompletableFuture<Void>> writers;
  private volatile boolean isStopped;

  /** The modes are suffixes of write functions. Each event takes one of them at random. */
  CountingWriters(CdcPipeline pipeline, String type, String... modes) throws SQLException {
    this.modes = List.of(modes);
    this.pipeline = pipeline;
    this.type = type;
    pipeline.run(
        "DROP TABLE IF EXISTS counts",
        "CREATE TABLE counts AS SELECT 'a' || n AS aggregate, 0 AS n FROM generate_series(0, %d) AS n"
            .formatted(AGGREGATES - 1));
    writers =
        IntStream.range(0, WRITERS)
            .mapToObj(seed -> CompletableFuture.runAsync(() -> write(new Random(seed)), threads))
            .toList();
  }

  private void write(Random random) {
    while (!isStopped) {
      try (Connection session = pipeline.superuser();
          Statement statement = session.createStatement()) {
        while (!isStopped) {
          String mode = modes.get(random.nextInt(modes.size()));
          statement.execute(
              WRITE.formatted(random.nextInt(AGGREGATES), mode, type, random.nextInt(40)));
        }
      } catch (SQLException e) {
        if (!e.getSQLState().matches("08...|57P0.|25006")) {
          throw new IllegalStateException(e);
        }
      }
    }
  }

  /** A statement that writes one more transient event of these writers. */
  String statement() {
    return WRITE.formatted(0, "write", type, 0);
  }

  /** Waits until the relay has settled all rows that these writers have inserted so far. */
  void awaitSettled(Duration limit) throws SQLException {
    String pending =
        "SELECT 1 FROM outbox WHERE published_at IS NULL AND aggregate_type = '%s' AND position <= %s"
            .formatted(type, pipeline.texts("SELECT " + LAST_POSITION).get(0));
    Wait.require("the rows to be settled", limit, () -> pipeline.watch(pending).isEmpty());
  }

  /** Waits until each slot is being streamed, and further rows have been settled. */
  void awaitStreaming(int slots) throws SQLException {
    pipeline.awaitStreaming(slots);
    SlotFault.awaitFurtherEvents(pipeline);
    awaitSettled(GENEROUS);
  }

  /** Ends the writers, and requires all their events in order. Returns the number of duplicates. */
  int requireAllInOrder(TopicReader reader) throws SQLException {
    stop();
    Map<String, List<Integer>> committed = committed();
    List<ConsumerRecord<byte[], byte[]>> records = reader.awaitFirsts(committed);
    assertThat(ShardLoad.firsts(records)).isEqualTo(committed);
    awaitSettled(GENEROUS);
    assertThat(
            pipeline.texts(
                "SELECT id FROM outbox WHERE transient AND aggregate_type = '%s'".formatted(type)))
        .isEmpty();
    return records.size() - committed.values().stream().mapToInt(List::size).sum();
  }

  /** The payloads that have committed so far, for each aggregate. */
  private Map<String, List<Integer>> committed() throws SQLException {
    Map<String, Integer> counts = new HashMap<>();
    for (String row : pipeline.texts("SELECT aggregate || ' ' || n FROM counts WHERE n > 0")) {
      counts.put(row.split(" ", -1)[0], Integer.valueOf(row.split(" ", -1)[1]));
    }
    return ShardLoad.expected(counts);
  }

  /** Ends the writers, and fails if one of them has failed. */
  private void stop() {
    isStopped = true;
    threads.shutdown();
    writers.forEach(CompletableFuture::join);
  }

  @Override
  public void close() {
    stop();
  }
}
