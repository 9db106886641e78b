package org.outboxconnect.client.consumer;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.client.InboxOutcome;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * Consumers at a steady rate: each transaction has its moment, however long the ones before it
 * took. It records ten new messages and a repeat of one of the transaction before. A lock that
 * isn't there at once fails the consumer.
 */
final class ConsumerLoad implements AutoCloseable {

  static final String NAME = "consumer-load";
  static final int NEW_MESSAGES = 10;

  private static final int CONSUMERS = 4;
  private static final long NANOS_BETWEEN = 20_000_000; // of each consumer
  private static final String LOCK_TIMEOUT = "100ms";

  private final PGSimpleDataSource database;
  private final Inbox inbox = Inbox.forConsumer(Shipping.NAME);
  private final Queue<Long> latencies = new ConcurrentLinkedQueue<>();
  private final AtomicLong committed = new AtomicLong();
  private final List<CompletableFuture<Void>> consumers = new ArrayList<>();
  private volatile boolean stopped;

  private ConsumerLoad(PGSimpleDataSource database) {
    this.database = database;
    database.setApplicationName(NAME);
    database.setOptions("-c lock_timeout=" + LOCK_TIMEOUT);
  }

  static ConsumerLoad start(PGSimpleDataSource database) {
    ConsumerLoad load = new ConsumerLoad(database);
    for (int i = 0; i < CONSUMERS; i++) {
      int seed = i;
      load.consumers.add(InBackground.run("consumer-" + i, () -> load.consume(seed)));
    }
    return load;
  }

  private void consume(int seed) throws SQLException {
    Random random = new Random(seed);
    UUID before = idOfVersion7(random);
    try (Connection connection = database.getConnection()) {
      connection.setAutoCommit(false);
      for (long due = System.nanoTime(); !stopped; due += NANOS_BETWEEN) {
        while (System.nanoTime() < due) {
          LockSupport.parkNanos(due - System.nanoTime());
        }
        before = transaction(connection, random, before);
        latencies.add(System.nanoTime() - due);
      }
    }
  }

  private UUID transaction(Connection connection, Random random, UUID repeat) throws SQLException {
    UUID last = repeat;
    inbox.record(connection, repeat);
    for (int i = 0; i < NEW_MESSAGES; i++) {
      last = idOfVersion7(random);
      if (inbox.record(connection, last) == InboxOutcome.DUPLICATE) {
        throw new AssertionError("A new message was taken for a repeat: " + last);
      }
    }
    connection.commit();
    committed.addAndGet(NEW_MESSAGES);
    return last;
  }

  static UUID idOfVersion7(Random random) {
    return new UUID(
        System.currentTimeMillis() << 16 | 7L << 12 | random.nextInt(1 << 12),
        1L << 63 | random.nextLong() >>> 2);
  }

  /** New messages whose commit has returned. */
  long committed() {
    return committed.get();
  }

  /** Median, 99th and largest of all transactions since the last call, from when they were due. */
  String latencies() {
    List<Long> taken = new ArrayList<>();
    for (Long next = latencies.poll(); next != null; next = latencies.poll()) {
      taken.add(next);
    }
    long[] sorted = taken.stream().mapToLong(Long::longValue).sorted().toArray();
    return "%d transactions, p50 %s, p99 %s, max %s"
        .formatted(sorted.length, at(sorted, 0.5), at(sorted, 0.99), at(sorted, 1));
  }

  private static String at(long[] sorted, double share) {
    return sorted.length == 0
        ? "-"
        : "%.1f ms".formatted(sorted[(int) (share * (sorted.length - 1))] / 1e6);
  }

  /** Stops, and throws what a consumer threw. */
  void stop() {
    stopped = true;
    consumers.forEach(CompletableFuture::join);
  }

  @Override
  public void close() {
    stopped = true;
  }

  /** Which sessions of consumers wait for a lock that a session of this name holds. */
  static List<String> blockedBy(Connection watcher, String name) throws SQLException {
    List<String> blocked = new ArrayList<>();
    try (Statement statement = watcher.createStatement();
        var rows =
            statement.executeQuery(
                """
                SELECT waits.pid || ' waits for ' || waits.wait_event
                FROM pg_stat_activity AS waits, unnest(pg_blocking_pids(waits.pid)) AS by (pid)
                JOIN pg_stat_activity AS holds USING (pid)
                WHERE waits.application_name = '%s' AND waits.wait_event_type = 'Lock'
                  AND holds.application_name = '%s'\
                """
                    .formatted(NAME, name))) {
      while (rows.next()) {
        blocked.add(rows.getString(1));
      }
    }
    return blocked;
  }
}
