package org.outboxconnect.connect.internal.cdc;

import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.store.ChangeStream;
import org.outboxconnect.postgresql.internal.replication.PgOutput;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The part of a session that both setups share: its stream, its thread for heartbeats, and the
 * confirmation of Connect's stored offsets.
 */
abstract class StreamingSession implements SlotSession {

  private static final Logger LOG = LoggerFactory.getLogger(StreamingSession.class);

  final String id = UUID.randomUUID().toString();
  final TaskServices services;
  final CdcConfig config;
  final BackgroundJob checks;
  private final BackgroundJob confirmations;
  private final AtomicReference<@Nullable ChangeStream> stream = new AtomicReference<>();
  private volatile boolean mayConfirm = true;

  StreamingSession(TaskServices services) {
    this.services = services;
    this.config = services.config();
    this.checks = background("heartbeat");
    this.confirmations = background("confirm");
  }

  final BackgroundJob background(String job) {
    return new BackgroundJob(
        services.threads().apply("outbox-%s-%s".formatted(job, config.slot())));
  }

  final Position.Origin origin(long confirmableLsn) {
    return new Position.Origin(Position.source(config), id, confirmableLsn);
  }

  /** Takes the stream that the session has opened, and closes it when the session ends. */
  final void noteStream(ChangeStream opened, long startLsn) {
    stream.set(opened);
    LOG.info(
        "Streaming slot [{}] of {} from LSN {}",
        config.slot(),
        config.address(),
        PgOutput.lsnText(startLsn));
  }

  @Override
  public final List<SourceRecord> poll() throws SQLException, InterruptedException {
    throwIfShutDown();
    checks.throwIfFailed();
    confirmations.throwIfFailed();
    try {
      return next();
    } catch (RuntimeException e) {
      throwIfShutDown(); // A shutdown closes the stream, which may have caused this exception.
      throw e;
    }
  }

  abstract List<SourceRecord> next() throws SQLException, InterruptedException;

  abstract void throwIfShutDown() throws SQLException;

  /** Confirms to the slot what this stored offset allows. */
  abstract void confirm(Position stored, ChangeStream open)
      throws SQLException, InterruptedException;

  @Override
  public final void commit() {
    confirmations.request(this::confirmStored);
  }

  /**
   * Confirms the stored offset only if this session has created it. An earlier session may have
   * been connected to another server, so its offset may not be a position in this server's WAL.
   */
  private synchronized void confirmStored() throws SQLException, InterruptedException {
    Position stored =
        mayConfirm && stream.get() != null ? services.storedOffset().get() : Position.NONE;
    ChangeStream open = stream.get();
    if (mayConfirm && open != null && stored.isFromSession(id)) {
      confirm(stored, open);
    }
  }

  final void confirmLast() {
    try {
      confirmStored();
    } catch (SQLException | RuntimeException e) {
      LOG.debug("Cannot confirm the last offset, so the next session may repeat some events", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Ends the background work, and closes the stream. No further offset is confirmed. */
  void stop() {
    mayConfirm = false;
    checks.close();
    confirmations.close();
    closeStream();
  }

  /**
   * Closes the stream, or waits until the thread that is already closing it has finished. The next
   * session therefore never reads the slot while this stream is still open.
   */
  final void closeStream() {
    synchronized (stream) {
      ChangeStream open = stream.getAndSet(null);
      if (open != null) {
        open.close();
      }
    }
  }

  final @Nullable ChangeStream openStream() {
    return stream.get();
  }
}
