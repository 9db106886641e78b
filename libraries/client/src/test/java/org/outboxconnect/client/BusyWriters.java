package org.outboxconnect.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.outboxconnect.client.TestEvents.anEvent;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.outboxconnect.client.DecodedChange.DecodedEvent;

/** Four threads, each of which commits numbered events of its own aggregate until it is stopped. */
final class BusyWriters implements AutoCloseable {

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final AtomicInteger committed = new AtomicInteger();
  private final List<Future<Integer>> counts;
  private volatile boolean isStopped;

  BusyWriters(OutboxWriter writer, Callable<Connection> connections) {
    counts =
        IntStream.range(0, 4)
            .mapToObj(key -> threads.submit(() -> write(writer, connections, "key" + key)))
            .toList();
  }

  /** Waits for another hundred commits. */
  void awaitProgress() {
    int soFar = committed.get();
    await().atMost(Duration.ofMinutes(1)).until(() -> committed.get() > soFar + 100);
  }

  /** Waits until the threads have ended. */
  void stop() throws ExecutionException, InterruptedException {
    isStopped = true;
    for (Future<Integer> count : counts) {
      count.get();
    }
  }

  /** Asserts that these are exactly the committed events, in the order of each aggregate. */
  void assertCommitted(List<DecodedEvent> events) throws ExecutionException, InterruptedException {
    for (int key = 0; key < counts.size(); key++) {
      String id = "key" + key;
      assertThat(
              events.stream()
                  .filter(event -> event.aggregateId().equals(id))
                  .map(event -> Integer.valueOf(event.eventType())))
          .isEqualTo(IntStream.range(0, counts.get(key).get()).boxed().toList());
    }
  }

  private int write(OutboxWriter writer, Callable<Connection> connections, String key)
      throws Exception {
    int next = 0;
    try (Connection connection = connections.call()) {
      connection.setAutoCommit(false);
      while (!isStopped) {
        try {
          writer.append(connection, anEvent().aggregateId(key).eventType("" + next).build());
          connection.commit();
          next++;
          committed.incrementAndGet();
        } catch (SQLException e) {
          if (!"40001".equals(e.getSQLState())) {
            throw e;
          }
          connection.rollback();
        }
      }
    }
    return next;
  }

  @Override
  public void close() {
    isStopped = true;
    threads.shutdown();
  }
}
