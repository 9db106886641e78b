package org.outboxconnect.bench.relay;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.outboxconnect.bench.event.TracedEvent;

/** A service that writes through several connections at once. */
public final class EventWriters {

  private static final int BACKLOG_TRANSACTION = 100;

  private final RelaySide side;
  private final String aggregateType;
  private final List<Connection> connections;

  /**
   * Writes on connections that stay the caller's.
   *
   * @param connections with auto-commit off
   */
  public EventWriters(RelaySide side, String aggregateType, List<Connection> connections) {
    this.side = side;
    this.aggregateType = aggregateType;
    this.connections = List.copyOf(connections);
  }

  /** A writer for each connection, for one event in each transaction. */
  List<Latency.Writer> single(Runnable afterCommit) {
    List<Latency.Writer> writers = new ArrayList<>();
    for (Connection connection : connections) {
      writers.add(sequence -> {
        write(connection, sequence, 1);
        afterCommit.run();
        return System.nanoTime();
      });
    }
    return writers;
  }

  /** Writes so many events, a hundred in each transaction. */
  public void backlog(int from, int count) throws Exception {
    ExecutorService threads = Executors.newFixedThreadPool(connections.size());
    try {
      int share = (count + connections.size() - 1) / connections.size();
      List<Future<?>> parts = new ArrayList<>();
      for (int i = 0; i < connections.size(); i++) {
        Connection connection = connections.get(i);
        int begin = from + Math.min(count, i * share);
        int end = from + Math.min(count, (i + 1) * share);
        parts.add(threads.submit(() -> writePart(connection, begin, end)));
      }
      for (Future<?> part : parts) {
        part.get();
      }
    } finally {
      threads.shutdownNow();
    }
  }

  private Void writePart(Connection connection, int from, int to) throws SQLException {
    for (int next = from; next < to; next += BACKLOG_TRANSACTION) {
      write(connection, next, Math.min(to - next, BACKLOG_TRANSACTION));
    }
    return null;
  }

  private void write(Connection connection, int sequence, int count) throws SQLException {
    List<TracedEvent> events = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      events.add(new TracedEvent(aggregateType, sequence + i));
    }
    side.write(connection, events);
    connection.commit();
  }
}
