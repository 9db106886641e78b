package org.outboxconnect.it.cdc;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;

/**
 * Services that compete for a few aggregates, and reconnect when their server is replaced. Each
 * transaction locks its aggregate by counting it up, and writes the count as the payload. The
 * database therefore knows which events have committed, and in which order.
 */
final class CountingWriters implements AutoCloseable {

  private static final int WRITERS = 3;
  private static final int AGGREGATES = 8;

  private static final String WRITE =
      """
      WITH counted AS (UPDATE counts SET n = n + 1 WHERE aggregate = 'a%d' RETURNING *)
      SELECT outbox_append('%s', aggregate, 'Counted', to_jsonb(n - 1)), pg_sleep(%d / 1000.0) FROM counted
      """;

  private final CdcPipeline pipeline;
  private final String type;
  private final ExecutorService threads = Executors.newFixedThreadPool(WRITERS);
  private final List<CompletableFuture<Void>> writers;
  private volatile boolean isStopped;

  CountingWriters(CdcPipeline pipeline, String type) throws SQLException {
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
          statement.execute(WRITE.formatted(random.nextInt(AGGREGATES), type, random.nextInt(40)));
        }
      } catch (SQLException e) {
        if (!e.getSQLState().matches("08...|57P0.|25006")) {
          throw new IllegalStateException(e);
        }
      }
    }
  }

  /** The payloads that have committed so far, for each aggregate. */
  Map<String, List<Integer>> committed() throws SQLException {
    Map<String, Integer> counts = new HashMap<>();
    for (String row : pipeline.texts("SELECT aggregate || ' ' || n FROM counts WHERE n > 0")) {
      counts.put(row.split(" ", -1)[0], Integer.valueOf(row.split(" ", -1)[1]));
    }
    return ShardLoad.expected(counts);
  }

  /** Ends the writers, and fails if one of them has failed. */
  void stop() {
    isStopped = true;
    threads.shutdown();
    writers.forEach(CompletableFuture::join);
  }

  @Override
  public void close() {
    stop();
  }
}
