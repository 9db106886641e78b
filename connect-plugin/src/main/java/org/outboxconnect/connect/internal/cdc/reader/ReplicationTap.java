package org.outboxconnect.connect.internal.cdc.reader;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.postgresql.core.BaseConnection;
import org.postgresql.replication.LogSequenceNumber;
import org.postgresql.replication.PGReplicationConnection;
import org.postgresql.replication.PGReplicationStream;
import org.postgresql.replication.fluent.ChainedStreamBuilder;
import org.postgresql.replication.fluent.logical.ChainedLogicalStreamBuilder;

/**
 * Keeps one instance of Debezium's task from asking for logical decoding messages, which any role
 * can make larger than the heap. In the one-table setup, it also watches the JDBC driver's
 * replication stream, and confirms positions on it.
 *
 * <p>While the outbox is idle, the server's keepalive messages say how far it has decoded the WAL.
 * That lets the slot advance without any write. Debezium neither passes those messages on, nor
 * confirms a position before its first change. It does accept a factory for its connections, so
 * {@link TappedConnections} gives it a connection whose stream reports to this class.
 */
final class ReplicationTap implements AutoCloseable {

  // The names of the driver properties that the factory reads.
  static final String OWNER = "outboxTap";
  static final String ORIGINAL_FACTORY = "outboxOriginalConnectionFactory";

  /** The driver's interfaces that lead from a connection to its replication stream. */
  private static final List<Class<?>> PATH =
      List.of(
          BaseConnection.class,
          PGReplicationConnection.class,
          ChainedStreamBuilder.class,
          ChainedLogicalStreamBuilder.class,
          PGReplicationStream.class);

  // The types of pgoutput's messages.
  private static final byte BEGIN = 'B';
  private static final byte COMMIT = 'C';

  private static final Map<String, ReplicationTap> BY_ID = new ConcurrentHashMap<>();

  private final String id = UUID.randomUUID().toString();
  private final boolean watches;
  private volatile @Nullable PGReplicationStream stream;
  private volatile long completeLsn;
  private boolean isInTransaction;

  /**
   * Changes Debezium's settings so that its connection passes through the new instance.
   *
   * @param watches whether to watch the stream, which costs a reflective call for each read
   */
  ReplicationTap(Map<String, String> settings, boolean watches) {
    this.watches = watches;
    String original = settings.put(CdcConfig.CONNECTION_FACTORY, TappedConnections.class.getName());
    if (original != null) {
      settings.put("driver." + ORIGINAL_FACTORY, original);
    }
    settings.put("driver." + OWNER, id);
    // An empty poll must prove that the queue is empty, because the slot then advances. With these
    // keys, Debezium can keep queued changes back.
    settings.remove("poll.dispatch.interval.ms");
    settings.remove("queue.provider.type");
    BY_ID.put(id, this);
  }

  /** Wraps a replication connection of the task whose tap has this ID. */
  static Connection tap(String id, Connection connection) throws SQLException {
    ReplicationTap tap = BY_ID.get(id);
    return tap == null // The task is stopping.
        ? connection
        : (Connection) tap.wrap(connection.unwrap(BaseConnection.class), BaseConnection.class);
  }

  private Object wrap(Object target, Class<?> type) {
    return Proxy.newProxyInstance(
        type.getClassLoader(),
        new Class<?>[] {type},
        (proxy, method, arguments) -> {
          if (method.getName().equals("withSlotOption") && "messages".equals(arguments[0])) {
            return proxy;
          }
          Object result;
          try {
            result = method.invoke(target, arguments);
          } catch (InvocationTargetException failure) {
            throw failure.getTargetException();
          }
          if (!(target instanceof PGReplicationStream source)) {
            return wrapIfOnPath(result);
          } else if (method.getReturnType() == ByteBuffer.class) {
            note(source, (ByteBuffer) result);
          }
          return result;
        });
  }

  private @Nullable Object wrapIfOnPath(@Nullable Object result) {
    if (result instanceof PGReplicationStream && !watches) {
      return result;
    }
    for (Class<?> type : PATH) {
      if (result != null && type.isInstance(result)) {
        return wrap(result, type);
      }
    }
    return result;
  }

  /**
   * Takes the result of a read. Debezium reads on one thread, and queues the record of a change
   * before it reads on.
   */
  private void note(PGReplicationStream source, @Nullable ByteBuffer message) {
    stream = source;
    if (message != null) {
      switch (message.get(message.position())) {
        case BEGIN -> isInTransaction = true;
        case COMMIT -> isInTransaction = false;
        default -> completeLsn = 0;
      }
    }
    if (!isInTransaction) {
      completeLsn = source.getLastReceiveLSN().asLong();
    }
  }

  /**
   * Returns an LSN such that Debezium has queued exactly the changes that were committed before it.
   * Returns 0 while Debezium is reading the changes of a transaction, or if the stream is not
   * watched.
   */
  long completeLsn() {
    return completeLsn;
  }

  boolean watches() {
    return watches;
  }

  /** Lets the slot advance to this LSN. Any thread may call it. */
  void confirm(long lsn) throws SQLException {
    PGReplicationStream current = stream;
    if (current != null) {
      current.setFlushedLSN(LogSequenceNumber.valueOf(lsn));
      current.setAppliedLSN(LogSequenceNumber.valueOf(lsn));
      current.forceUpdateStatus();
    }
  }

  @Override
  public void close() {
    BY_ID.remove(id);
  }
}
