package org.outboxconnect.connect.internal.cdc.reader;

import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.postgres.CdcConnection;
import org.outboxconnect.connect.internal.cdc.read.ChangeDecoder;
import org.outboxconnect.connect.internal.cdc.store.Catalog;
import org.outboxconnect.connect.internal.cdc.store.ChangeStream;
import org.outboxconnect.contract.internal.Daemons;
import org.outboxconnect.postgresql.internal.Jdbc;
import org.outboxconnect.postgresql.internal.PeekingSocketFactory;
import org.outboxconnect.postgresql.internal.replication.PgOutput;
import org.postgresql.PGConnection;
import org.postgresql.replication.LogSequenceNumber;
import org.postgresql.replication.PGReplicationStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The direct reader, which streams the slot without Debezium. It owns a replication connection, and
 * decodes the messages on the thread that polls.
 */
public final class DirectStream implements ChangeStream {

  private static final Logger LOG = LoggerFactory.getLogger(DirectStream.class);

  /**
   * Limits the messages that a poll reads, as a multiple of the batch size. Without this limit, a
   * poll would not return while the slot keeps sending messages that yield no record.
   */
  private static final int MESSAGES_PER_RECORD = 8;

  private static final Duration MAX_SILENCE = Duration.ofSeconds(30);

  private final Connection connection;
  private final PGReplicationStream stream;
  private final ScheduledThreadPoolExecutor timer;
  private final ChangeDecoder decoder;
  private final SocketPace pace = new SocketPace();
  private final int maxRecords;
  private final long maxBytes;
  private final long idleNanos;
  private volatile @Nullable SQLException failedStatus;

  private DirectStream(
      CdcConfig config,
      ChangeDecoder decoder,
      Connection connection,
      ScheduledThreadPoolExecutor timer)
      throws SQLException {
    this.connection = connection;
    this.timer = timer;
    this.decoder = decoder;
    this.maxRecords = config.batchRecords();
    this.maxBytes = config.batchBytes();
    this.idleNanos = config.idleWait().toNanos();
    long timeout = watched(this::prepare);
    this.stream = watched(() -> replicate(config));
    // Send status updates from a timer. Connect does not poll while it is paused or Kafka is slow,
    // and without updates the server would disconnect.
    long interval = config.statusMillis(timeout);
    var unused =
        timer.scheduleWithFixedDelay(
            Daemons.repeatable(this::keepAlive), interval, interval, TimeUnit.MILLISECONDS);
  }

  /** Starts streaming at the slot's position. */
  public static ChangeStream start(CdcConfig config, Catalog catalog, Position.Origin origin)
      throws SQLException {
    Properties properties = config.driverProperties();
    // Turn the socket timeout off. If the timeout expired in the middle of a message, the driver
    // would assume that no data is available, and would then misread the rest of the message.
    properties.setProperty("socketTimeout", "0");
    if (FastPath.sharesClassLoader("org.postgresql.Driver")) {
      properties.putIfAbsent("socketFactory", PeekingSocketFactory.class.getName());
    }
    Connection connection = CdcConnection.connectForReplication(config, properties);
    ScheduledThreadPoolExecutor timer =
        new ScheduledThreadPoolExecutor(2, Daemons.named("outbox-keep-alive-" + config.slot()));
    timer.setRemoveOnCancelPolicy(true);
    try {
      return new DirectStream(
          config, new ChangeDecoder(config, catalog, origin), connection, timer);
    } catch (SQLException | RuntimeException e) {
      timer.shutdownNow();
      Jdbc.close(connection);
      throw e;
    }
  }

  /**
   * Applies the session settings, and returns this connection's {@code wal_sender_timeout} in
   * milliseconds.
   */
  private long prepare() throws SQLException {
    PgOutput.SESSION.apply(connection);
    return CdcConnection.senderTimeoutMillis(connection);
  }

  private PGReplicationStream replicate(CdcConfig config) throws SQLException {
    return connection
        .unwrap(PGConnection.class)
        .getReplicationAPI()
        .replicationStream()
        .logical()
        .withSlotName(config.slot())
        .withSlotOption("proto_version", 1)
        .withSlotOption("publication_names", config.publication())
        // The driver also uses this interval as the socket's timeout, which must not expire in the
        // middle of a message (see start). The interval is therefore very long, and this class
        // sends the status updates from its own timer instead.
        .withStatusInterval(24, TimeUnit.HOURS)
        // With automatic flushing, the driver would confirm positions whose events Kafka has not
        // acknowledged.
        .withAutomaticFlush(false)
        .start();
  }

  /**
   * Makes a call to the JDBC driver, and aborts the connection if the call takes too long.
   *
   * <p>Status updates use this method, but reads do not. It nevertheless protects reads too.
   * Suppose that a read is stuck in the middle of a message. That read holds the driver's lock, so
   * the next status update blocks. This method then aborts the connection, which also ends the
   * read.
   */
  private <T> T watched(CdcConnection.Work<T> call) throws SQLException {
    Future<?> abort = timer.schedule(this::abort, MAX_SILENCE.toMillis(), TimeUnit.MILLISECONDS);
    try {
      return call.run();
    } finally {
      abort.cancel(false);
    }
  }

  private void abort() {
    LOG.warn(
        "Closing the replication connection, which has been stuck for {} s",
        MAX_SILENCE.toSeconds());
    try {
      connection.abort(Runnable::run);
    } catch (SQLException e) {
      LOG.debug("Cannot close it", e);
    }
  }

  private void keepAlive() {
    try {
      sendStatus();
    } catch (SQLException e) {
      LOG.debug("Cannot send a status; the next poll reports the cause", e);
      failedStatus = e;
    }
  }

  private void sendStatus() throws SQLException {
    watched(() -> {
      stream.forceUpdateStatus();
      return true;
    });
  }

  /**
   * Reads a batch of changes. The batch ends when it is full, or when it has a record and the
   * socket has no more data. While the batch is empty, this method waits for data, for up to {@link
   * CdcConfig#idleWait}.
   */
  @Override
  public List<SourceRecord> poll() throws SQLException, InterruptedException {
    List<SourceRecord> batch = new ArrayList<>();
    long deadline = System.nanoTime() + idleNanos;
    long bytes = 0;
    for (long left = (long) MESSAGES_PER_RECORD * maxRecords;
        left > 0 && batch.size() < maxRecords && bytes < maxBytes;
        left--) {
      ByteBuffer message = next();
      if (message != null) {
        pace.count();
        bytes += message.remaining();
        SourceRecord change = decoder.decode(message, stream.getLastReceiveLSN().asLong());
        if (change != null) {
          batch.add(change);
        }
      } else if (!batch.isEmpty() || !SocketPace.awaitBytes(deadline)) {
        break;
      }
    }
    return batch;
  }

  private @Nullable ByteBuffer next() throws SQLException {
    ByteBuffer message = stream.readPending();
    SQLException failure = failedStatus;
    if (message == null && failure != null) {
      // Report the failed status update. The user may have configured a socket factory other than
      // PeekingSocketFactory. A read then cannot tell a closed connection from an idle one, so the
      // failed update is the only sign that the connection is lost.
      throw failure;
    }
    return message == null && pace.pauseIfBusy() ? stream.readPending() : message;
  }

  @Override
  public void confirm(Position position) throws SQLException {
    LogSequenceNumber lsn = LogSequenceNumber.valueOf(position.commitLsn());
    stream.setFlushedLSN(lsn);
    stream.setAppliedLSN(lsn);
    sendStatus();
  }

  /**
   * Closes the connection without first closing the driver's replication stream, because closing
   * that stream would read the rest of a backlog.
   */
  @Override
  public void close() {
    timer.shutdownNow();
    Jdbc.close(connection);
  }
}
