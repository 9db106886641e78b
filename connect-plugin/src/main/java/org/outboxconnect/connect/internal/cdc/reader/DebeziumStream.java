package org.outboxconnect.connect.internal.cdc.reader;

import static java.util.Objects.requireNonNullElse;

import java.lang.reflect.Proxy;
import java.sql.Driver;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.source.SourceConnector;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTask;
import org.apache.kafka.connect.source.SourceTaskContext;
import org.apache.kafka.connect.storage.OffsetStorageReader;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.postgres.CdcConnection;
import org.outboxconnect.connect.internal.cdc.store.ChangeStream;
import org.outboxconnect.contract.internal.Daemons;
import org.outboxconnect.contract.internal.postgresql.SessionSettings;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the slot by running an instance of Debezium's source task. The task starts when this stream
 * is created, and stops when this stream is closed.
 *
 * <p>This class loads Debezium's classes by name. The plugin thus works with whichever Debezium
 * version is in its plugin folder, and Connect can load the plugin even if Debezium is missing.
 */
public final class DebeziumStream implements ChangeStream {

  private static final Logger LOG = LoggerFactory.getLogger(DebeziumStream.class);

  /**
   * How long Debezium's task may take to stop before its sockets are closed. That is enough for a
   * healthy task to confirm its last offset.
   */
  private static final long ORDERLY_STOP_MILLIS = 2_000;

  private static final long FORCED_STOP_MILLIS = 10_000;

  private final SourceTask task;
  private final DebeziumSockets sockets = new DebeziumSockets();

  private final UnrelatedTables unrelated;

  /** Null on the plain path of the full installation, where Debezium may not see our classes. */
  private final @Nullable ReplicationTap tap;

  private Position.Origin origin;

  /**
   * The source partition of all records. Debezium creates a separate map with the same content for
   * each record, and Connect would have to compare those maps by content. {@link #poll} avoids that
   * work by giving all records this one map.
   */
  private final Map<String, String> partition;

  private Position previous = Position.NONE;
  private long idleLsn;

  /**
   * The position to confirm to the slot. Debezium confirms whatever offset it reads from Connect's
   * offset storage. This class therefore gives Debezium an offset reader that returns this position
   * instead of the stored offset.
   */
  private volatile @Nullable Position confirmed;

  private DebeziumStream(
      SourceTask task,
      UnrelatedTables unrelated,
      @Nullable ReplicationTap tap,
      Position.Origin origin,
      Map<String, String> partition) {
    this.partition = partition;
    this.task = task;
    this.unrelated = unrelated;
    this.tap = tap;
    this.origin = origin;
  }

  public static SourceConnector connector() {
    try {
      SourceConnector connector = create(CdcConfig.DEBEZIUM_CONNECTOR, SourceConnector.class);
      Driver driver = create("org.postgresql.Driver", Driver.class);
      Versions.requireSupported(
          connector.version(), driver.getMajorVersion() + "." + driver.getMinorVersion());
      return connector;
    } catch (ReflectiveOperationException | LinkageError e) {
      throw new ConnectException(
          "Cannot load Debezium's PostgreSQL connector. [Hint: install the full archive, or put the slim one into Debezium's plugin folder]",
          e);
    }
  }

  private static <T> T create(String className, Class<T> type) throws ReflectiveOperationException {
    return Class.forName(className).asSubclass(type).getConstructor().newInstance();
  }

  /**
   * Starts streaming at the slot's position.
   *
   * @param followsWal whether {@link #completeLsn} has to advance while no change arrives
   */
  public static DebeziumStream start(
      CdcConfig config,
      boolean fast,
      SourceTaskContext context,
      CdcConnection database,
      Position.Origin origin,
      boolean followsWal)
      throws SQLException {
    UnrelatedTables unrelated = new UnrelatedTables(database, config);
    Map<String, String> settings = config.forDebezium();
    settings.put("table.exclude.list", unrelated.find());
    // Pass the connector's PostgreSQL session settings as startup options, because the connector
    // cannot run SET on Debezium's replication connection. The user's options come last, so they
    // take precedence.
    settings.remove("database.options");
    // Debezium's start takes a transaction ID, whose commit must not wait for a standby.
    SessionSettings session = SessionSettings.BASE.with("synchronous_commit", "local");
    long senderTimeout = database.senderTimeoutMillis();
    long frozenAfter = CdcConnection.FROZEN_AFTER.toMillis();
    if (config.hasStandby() && (senderTimeout == 0 || senderTimeout > frozenAfter)) {
      // A frozen reader then loses the slot together with its lock.
      senderTimeout = frozenAfter;
      session = session.with("wal_sender_timeout", Long.toString(frozenAfter));
    }
    settings.put(
        "driver.options",
        session.startupOptions(database.major())
            + " "
            + config.driverProperties().getProperty("options", ""));
    // Debezium reads nothing while its queue is full, so it misses the server's requests for a
    // status, and must send one in time by itself.
    settings.put(CdcConfig.STATUS_INTERVAL, Long.toString(config.statusMillis(senderTimeout)));
    DebeziumStream stream;
    try {
      stream =
          new DebeziumStream(
              fast
                  ? FastPath.task(config, settings)
                  : (SourceTask) connector().taskClass().getConstructor().newInstance(),
              unrelated,
              fast || followsWal ? new ReplicationTap(settings, followsWal) : null,
              origin,
              config.sourcePartition());
    } catch (ReflectiveOperationException e) {
      throw new ConnectException("Cannot create Debezium's task", e);
    }
    try {
      stream.task.initialize(withReader(context, new Reader(stream::offsetToConfirm)));
      stream.sockets.track(settings);
      stream.task.start(settings);
      return stream;
    } catch (RuntimeException e) {
      stream.close();
      throw e;
    }
  }

  /**
   * Wraps the context so that it returns the given offset reader. The wrapper is a dynamic proxy,
   * because the interface {@link SourceTaskContext} differs between Connect versions.
   */
  private static SourceTaskContext withReader(SourceTaskContext context, Reader reader) {
    return (SourceTaskContext)
        Proxy.newProxyInstance(
            SourceTaskContext.class.getClassLoader(),
            new Class<?>[] {SourceTaskContext.class},
            (proxy, method, arguments) ->
                method.getName().equals("offsetStorageReader")
                    ? reader
                    : method.invoke(context, arguments));
  }

  private record Reader(Supplier<@Nullable Map<String, Object>> source)
      implements OffsetStorageReader {
    @Override
    public <T> @Nullable Map<String, Object> offset(Map<String, T> partition) {
      return source.get();
    }

    @Override
    public <T> Map<Map<String, T>, @Nullable Map<String, Object>> offsets(
        Collection<Map<String, T>> partitions) {
      Map<Map<String, T>, @Nullable Map<String, Object>> offsets = new HashMap<>();
      partitions.forEach(partition -> offsets.put(partition, source.get()));
      return offsets;
    }
  }

  @Override
  public List<SourceRecord> poll() throws InterruptedException {
    long queuedLsn = tap == null ? 0 : tap.completeLsn();
    List<SourceRecord> changes = requireNonNullElse(task.poll(), List.of());
    if (changes.isEmpty() && queuedLsn > 0) {
      // The queue is empty, so earlier polls have returned every change before that LSN. The slot
      // may advance to there, so no later position may lie before it.
      idleLsn = Math.max(origin.startLsn(), queuedLsn);
      origin = new Position.Origin(origin.source(), origin.session(), idleLsn);
    }
    List<SourceRecord> positioned = new ArrayList<>(changes.size());
    for (SourceRecord change : changes) {
      previous = previous.next(change.sourceOffset(), origin);
      positioned.add(ChangeEvents.withOffset(change, partition, previous));
    }
    return positioned;
  }

  @Override
  public long completeLsn() {
    return Math.max(idleLsn, previous.commitLsn());
  }

  @Override
  public void verify(long publishedTables) throws SQLException {
    unrelated.verify(publishedTables);
  }

  /** Throws if Debezium omits a table that has since become an outbox. */
  void verify() throws SQLException {
    unrelated.verify();
  }

  @Override
  public void confirm(Position position) throws SQLException, InterruptedException {
    if (tap != null && tap.watches()) {
      tap.confirm(position.commitLsn());
    } else {
      confirmed = position;
      task.commit();
    }
  }

  private @Nullable Map<String, Object> offsetToConfirm() {
    Position position = confirmed;
    return position == null ? null : new HashMap<>(position);
  }

  /**
   * Stops Debezium's task, and closes the task's sockets if the stop takes too long. A stopping
   * task waits for an answer from PostgreSQL. If the connection has been dropped silently, that
   * answer never comes, and closing the sockets ends the wait.
   */
  @Override
  public void close() {
    Thread stopping = Daemons.named("outbox-stop-debezium").newThread(this::stopTask);
    stopping.start();
    try (tap) {
      try (sockets) {
        stopping.join(ORDERLY_STOP_MILLIS);
      }
      stopping.join(FORCED_STOP_MILLIS);
      if (stopping.isAlive()) {
        LOG.warn("Debezium's task has not stopped in time, so the connector continues without it");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void stopTask() {
    try {
      task.stop();
    } catch (RuntimeException e) {
      LOG.warn("Debezium's task did not stop cleanly", e);
    }
  }
}
