package org.outboxconnect.bench.bloat;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.postgresql.PGConnection;
import org.postgresql.PGProperty;
import org.postgresql.replication.PGReplicationStream;

/** Reads slot {@code outbox} as a connector does, counts the events and deletes their rows. */
final class SlotReader implements AutoCloseable {

  private static final long PAUSE_NANOS = 5_000_000;

  private static final long DELETE_NANOS = 250_000_000;

  /** An Insert message has 13 bytes before the text of its first column, the ID. */
  private static final int ID_START = 13;

  private static final int ID_LENGTH = 36;

  private final List<String> undeleted = new ArrayList<>();
  private final AtomicLong events = new AtomicLong();
  private final CompletableFuture<Void> reading;
  private volatile boolean stopped;

  SlotReader(PostgresServer postgres) {
    reading = Background.run("reader", () -> read(postgres));
  }

  private void read(PostgresServer postgres) throws Exception {
    Properties properties = new Properties();
    PGProperty.USER.set(properties, postgres.user());
    PGProperty.PASSWORD.set(properties, postgres.password());
    PGProperty.REPLICATION.set(properties, "database");
    PGProperty.PREFER_QUERY_MODE.set(properties, "simple");
    PGProperty.ASSUME_MIN_SERVER_VERSION.set(properties, "14");
    long lastDelete = System.nanoTime();
    try (Connection deleter = postgres.connect();
        Connection connection = DriverManager.getConnection(postgres.jdbcUrl(), properties);
        PGReplicationStream stream =
            connection
                .unwrap(PGConnection.class)
                .getReplicationAPI()
                .replicationStream()
                .logical()
                .withSlotName("outbox")
                .withSlotOption("proto_version", 1)
                .withSlotOption("publication_names", "outbox")
                .start()) {
      while (!stopped) {
        if (System.nanoTime() - lastDelete > DELETE_NANOS) {
          delete(deleter);
          lastDelete = System.nanoTime();
        }
        ByteBuffer message = stream.readPending();
        if (message == null) {
          LockSupport.parkNanos(PAUSE_NANOS);
          continue;
        }
        switch ((char) message.get(message.position())) {
          case 'I' -> {
            events.incrementAndGet();
            undeleted.add(
                UTF_8.decode(message.slice(message.position() + ID_START, ID_LENGTH)).toString());
          }
          case 'C' -> stream.setFlushedLSN(stream.getLastReceiveLSN());
          default -> {} // begin, and what describes the table
        }
      }
    }
  }

  /** Keeps the IDs of rows that are not visible yet, for the next call. */
  private void delete(Connection connection) throws SQLException {
    List<String> deleted =
        Queries.query(
            connection,
            "DELETE FROM outbox WHERE id = ANY (?::uuid[]) RETURNING id",
            row -> row.getString(1),
            "{" + String.join(",", undeleted) + "}");
    undeleted.removeAll(new HashSet<>(deleted));
  }

  /** Events that have arrived. */
  long events() {
    return events.get();
  }

  boolean hasFailed() {
    return reading.isDone();
  }

  /** Stops reading, and throws what the reader threw. */
  @Override
  public void close() {
    stopped = true;
    reading.join();
  }
}
