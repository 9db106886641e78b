package org.outboxconnect.bench.writer;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.outboxconnect.bench.event.BenchEvent;
import org.outboxconnect.client.OutboxEvent;

/**
 * Transactions of one call each, on connections of its own. BEGIN travels with the call, and COMMIT
 * is the second round trip. The events are made before the clock starts. The connections end with
 * their server.
 */
final class Series {

  /** The series of one phase are measured together, in alternating slices. */
  enum Phase {
    /** One connection writes without a pause. */
    BUSY,
    /** As {@link #BUSY}, with a tenth as many transactions, because each takes long. */
    LONG,
    /** Each connection of a pool writes once in a second. */
    QUIET,
    /** All connections write at the same time, without a pause. */
    CONCURRENT
  }

  private final String name;
  private final int batch;
  private final Call call;
  private final WriterDatabase database;
  private final Phase phase;
  private final List<Connection> connections;
  private final boolean durable;
  private long[] nanos = {};
  private int measured;
  private long walBytes;
  private long sequence;
  private final List<Path> serverTimes = new ArrayList<>();
  private long serverNanos;

  /**
   * Takes over the connections.
   *
   * @param name name of the figure
   * @param batch events in a call
   * @param durable whether a commit waits for the flush of its WAL
   */
  Series(
      String name,
      Phase phase,
      int batch,
      boolean durable,
      Call call,
      List<Connection> connections,
      WriterDatabase database)
      throws SQLException {
    this.name = name;
    this.batch = batch;
    this.call = call;
    this.durable = durable;
    this.database = database;
    this.phase = phase;
    this.connections = connections;
    for (Connection connection : connections) {
      try (Statement statement = connection.createStatement()) {
        statement.execute("SET synchronous_commit = " + (durable ? "on" : "off"));
        try (ResultSet pid = statement.executeQuery("SELECT pg_backend_pid()")) {
          pid.next();
          serverTimes.add(Path.of("/proc", pid.getString(1), "schedstat"));
        }
      }
      connection.setAutoCommit(false);
    }
  }

  String name() {
    return name;
  }

  boolean isDurable() {
    return durable;
  }

  Phase phase() {
    return phase;
  }

  /** Forgets what was measured and makes room for so many transactions. */
  void start(int transactions) {
    nanos = new long[transactions];
    measured = 0;
    walBytes = 0;
    serverNanos = 0;
  }

  /** Runs so many transactions, with the clock running. Nobody else may write meanwhile. */
  void run(int transactions) throws SQLException {
    long walBefore = database.walBytes();
    long serverBefore = serverClock();
    if (phase == Phase.CONCURRENT) {
      runAtOnce(transactions);
    } else {
      runInTurns(transactions);
    }
    serverNanos += serverClock() - serverBefore;
    walBytes += database.walBytes() - walBefore;
  }

  private void runInTurns(int transactions) throws SQLException {
    for (int i = 0; i < transactions; i++) {
      List<OutboxEvent> events = nextEvents();
      Connection connection = connections.get(i % connections.size());
      long start = System.nanoTime();
      call.write(connection, events);
      connection.commit();
      nanos[measured++] = System.nanoTime() - start;
    }
  }

  /**
   * Gives each transaction an equal share of the slice's time. Its own duration would mostly show
   * how long it has waited for a processor.
   */
  private void runAtOnce(int transactions) throws SQLException {
    Queue<List<OutboxEvent>> calls = new ConcurrentLinkedQueue<>();
    for (int i = 0; i < transactions; i++) {
      calls.add(nextEvents());
    }
    List<Callable<Boolean>> writers = new ArrayList<>();
    for (Connection connection : connections) {
      writers.add(() -> {
        for (List<OutboxEvent> events; (events = calls.poll()) != null; ) {
          call.write(connection, events);
          connection.commit();
        }
        return true;
      });
    }
    try (ExecutorService threads = Executors.newFixedThreadPool(writers.size())) {
      long start = System.nanoTime();
      for (Future<Boolean> writer : threads.invokeAll(writers)) {
        writer.get();
      }
      long share = (System.nanoTime() - start) / transactions;
      Arrays.fill(nanos, measured, measured + transactions, share);
      measured += transactions;
    } catch (ExecutionException e) {
      throw new SQLException("A writer of %s has failed".formatted(name), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  private long serverClock() {
    try {
      long sum = 0;
      for (Path times : serverTimes) {
        sum += Long.parseLong(Files.readString(times).split(" ", 2)[0]);
      }
      return sum;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The CPU time of the connections' server processes for each transaction. */
  double serverMicros() {
    return serverNanos / 1e3 / measured;
  }

  double medianMicros() {
    long[] sorted = Arrays.copyOf(nanos, measured);
    Arrays.sort(sorted);
    return sorted[sorted.length / 2] / 1e3;
  }

  double walBytesPerEvent() {
    return (double) walBytes / (measured * batch);
  }

  private List<OutboxEvent> nextEvents() {
    List<BenchEvent> events = BenchEvent.range("Order", sequence, batch);
    sequence += batch;
    return events.stream()
        .map(event ->
            OutboxEvent.of(
                event.aggregateType(), event.aggregateId(), BenchEvent.EVENT_TYPE, event.payload()))
        .toList();
  }
}
