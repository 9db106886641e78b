package org.outboxconnect.it.comparison;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.outboxconnect.it.failure.Aggregate;

/**
 * Commits four events a second, alternately for the two topics, and keeps the ledger of commits.
 * Each transaction writes its event to both outboxes, so both sides owe the same events.
 */
final class Service implements AutoCloseable {

  static final String AFFECTED = "affected";
  static final String HEALTHY = "healthy";

  /** In the order in which they take turns. Kafka assigns the three IDs to different partitions. */
  static final List<Aggregate> AGGREGATES =
      Stream.of("a", "b", "d")
          .flatMap(id -> Stream.of(new Aggregate(AFFECTED, id), new Aggregate(HEALTHY, id)))
          .toList();

  /** The aggregate that a fault of one partition or one event strikes. */
  static final Aggregate STRUCK = AGGREGATES.get(0);

  private static final Duration INTERVAL = Duration.ofMillis(250);
  private static final String OURS = "SELECT outbox_write(?, ?, 'Happened', ?::jsonb, id => ?)";
  private static final String DEBEZIUM =
      """
      INSERT INTO outboxevent (aggregatetype, aggregateid, type, payload, id)
        VALUES (?, ?, 'Happened', ?::jsonb, ?)
      """;

  private final Database database;
  private final List<Commit> commits = new CopyOnWriteArrayList<>();
  private final Set<UUID> inDoubt = ConcurrentHashMap.newKeySet();
  private final Thread thread = new Thread(this::run, "service");
  private volatile boolean closing;
  private Connection connection;

  /** An event whose transaction is known to have committed. */
  record Commit(UUID id, Aggregate aggregate, Instant at) {}

  Service(Database database) {
    this.database = database;
  }

  void start() {
    thread.start();
  }

  private void run() {
    for (int number = 0; !closing; number++) {
      try {
        write(AGGREGATES.get(number % AGGREGATES.size()), "{\"n\": %d}".formatted(number));
      } catch (SQLException failure) {
        System.out.println("[service] A write has failed: " + failure.getMessage());
      }
      LockSupport.parkNanos(INTERVAL.toNanos());
    }
  }

  /** Commits one event, and returns its ID. */
  synchronized UUID write(Aggregate aggregate, String payload) throws SQLException {
    UUID id = UUID.randomUUID();
    String type = database.name() + "-" + aggregate.type();
    inDoubt.add(id);
    try {
      connection = connection == null ? database.service() : connection;
      execute(OURS, type, aggregate.id(), payload, id);
      execute(DEBEZIUM, type, aggregate.id(), payload, id);
      execute("DELETE FROM outboxevent WHERE id = ?", id);
      connection.commit();
    } catch (SQLException failure) {
      disconnect();
      throw failure;
    }
    commits.add(new Commit(id, aggregate, Instant.now()));
    inDoubt.remove(id);
    return id;
  }

  /** A JSON string of this many bytes. */
  static String payloadOf(int bytes) {
    return "\"%s\"".formatted("x".repeat(bytes - 2));
  }

  private void execute(String sql, Object... arguments) throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      for (int i = 0; i < arguments.length; i++) {
        statement.setObject(i + 1, arguments[i]);
      }
      statement.execute();
    }
  }

  /** Writes nothing while the action runs. */
  synchronized void pauseDuring(Action action) throws Exception {
    action.run();
  }

  /** In commit order. */
  List<Commit> commits() {
    return List.copyOf(commits);
  }

  /** The events whose write has failed. They may or may not have been committed. */
  Set<UUID> inDoubt() {
    return Set.copyOf(inDoubt);
  }

  private synchronized void disconnect() throws SQLException {
    Connection open = connection;
    connection = null;
    if (open != null) {
      open.close();
    }
  }

  @Override
  public void close() throws SQLException {
    closing = true;
    Parts.awaitEnd(thread);
    disconnect();
  }
}
