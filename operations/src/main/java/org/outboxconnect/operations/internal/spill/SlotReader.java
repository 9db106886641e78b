package org.outboxconnect.operations.internal.spill;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.postgresql.internal.replication.PgOutput;
import org.postgresql.PGConnection;
import org.postgresql.replication.LogSequenceNumber;
import org.postgresql.replication.PGReplicationStream;

/** Reads the committed transactions of a slot, or of a temporary copy of it. */
final class SlotReader implements AutoCloseable {

  private static final Duration MAX_WAIT = Duration.ofMinutes(5);
  private static final Duration SUSPICIOUS_WAIT = Duration.ofSeconds(3);

  /**
   * A check that runs when the server has sent nothing for a while. It looks for the cause, and
   * throws an exception if the server will not resume sending.
   */
  interface Diagnosis {
    void run() throws SQLException, InterruptedException;
  }

  /** Starts the stream on a new replication connection. */
  interface Start {
    PGReplicationStream on(Connection replication) throws SQLException, InterruptedException;
  }

  private final PostgresDatabase database;
  private final StalledSlot slot;
  private final Connection replication;
  private final PGReplicationStream stream;
  private final Transactions transactions;
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

  /** The LSN before which every commit has been received. */
  private long received;

  /**
   * The LSN to which the slot may be advanced. Unlike {@link #received}, this LSN does not cover
   * the transaction that the latest call of {@link #next} has returned, because the caller has yet
   * to store that transaction.
   */
  private long reached;

  SlotReader(PostgresDatabase database, StalledSlot slot, Start start)
      throws SQLException, InterruptedException {
    this.database = database;
    this.slot = slot;
    this.transactions = new Transactions(database.connection(), slot.name, slot.publication);
    this.replication = database.connectForReplication();
    try {
      PgOutput.SESSION.apply(replication);
      this.stream = start.on(replication);
    } catch (SQLException | InterruptedException | RuntimeException e) {
      replication.close();
      throw e;
    }
    // Send a status update to the server regularly. The server replies with the LSN up to which it
    // has read the WAL. The updates also keep the connection open.
    var unused = timer.scheduleWithFixedDelay(this::sendStatus, 0, 200, TimeUnit.MILLISECONDS);
  }

  private void sendStatus() {
    try {
      stream.forceUpdateStatus();
    } catch (SQLException ignored) {
      // Ignore the failure here. The next read from the stream reports its cause.
    }
  }

  int senderPid() throws SQLException {
    return replication.unwrap(PGConnection.class).getBackendPID();
  }

  /**
   * Returns the LSN to which the slot may be advanced. This LSN covers all transactions that {@link
   * #next} has returned, except the one from its latest call. The caller must store the covered
   * transactions before it advances the slot.
   */
  long reached() {
    return reached;
  }

  /**
   * Returns the next committed transaction that has changes to store, or null once the slot has
   * been read up to the LSN {@code until}.
   */
  Transactions.@Nullable Committed next(long until, Diagnosis whenIdle)
      throws SQLException, IOException, InterruptedException, Transactions.UnknownOutcome {
    long idleSince = System.nanoTime();
    long lastLsn = stream.getLastReceiveLSN().asLong();
    for (reached = received; reached < until; reached = received) {
      ByteBuffer message = stream.readPending();
      long lsn = stream.getLastReceiveLSN().asLong();
      Transactions.Committed committed = message == null ? null : transactions.read(message, lsn);
      if (!transactions.isInCommitted()) {
        received = Math.max(received, lsn);
      }
      if (committed != null) {
        return committed;
      } else if (message != null || lsn != lastLsn) {
        idleSince = System.nanoTime();
        lastLsn = lsn;
      } else if (System.nanoTime() - idleSince < SUSPICIOUS_WAIT.toNanos()) {
        Thread.sleep(2);
      } else if (isDecoding()) {
        idleSince = System.nanoTime();
      } else {
        whenIdle.run();
        pause(idleSince, "the server has only waited");
      }
    }
    return null;
  }

  /**
   * Whether the WAL sender is busy rather than waiting. Silence alone does not show a stall,
   * because the server also sends nothing while it decodes a large transaction that has no events.
   */
  private boolean isDecoding() throws SQLException {
    return database.holds(
        "SELECT wait_event IS NULL OR wait_event_type IN ('IO', 'LWLock') FROM pg_stat_activity WHERE pid = ?",
        senderPid());
  }

  void confirm(long lsn) throws SQLException {
    stream.setFlushedLSN(LogSequenceNumber.valueOf(lsn));
    stream.setAppliedLSN(LogSequenceNumber.valueOf(lsn));
    stream.forceUpdateStatus();
  }

  /**
   * Waits until the slot shows that an LSN is confirmed. The reader cannot be used afterwards,
   * because it discards the messages that arrive meanwhile.
   */
  void finishAt(long lsn) throws SQLException, InterruptedException {
    long since = System.nanoTime();
    while (slot.confirmedLsn() < lsn) {
      // Read and discard the pending messages. If nobody reads them, the server cannot finish
      // sending a large transaction.
      while (stream.readPending() != null) {}
      pause(since, "the server has not moved the slot");
    }
  }

  private void pause(long since, String problem) throws InterruptedException {
    if (System.nanoTime() - since > MAX_WAIT.toNanos()) {
      throw CommandException.refused(
          "Slot [%s] was not read to its end, because for %d minutes %s. It keeps the remaining events"
              .formatted(slot.name, MAX_WAIT.toMinutes(), problem),
          "run this command again");
    }
    Thread.sleep(10);
  }

  @Override
  public void close() throws SQLException, IOException {
    timer.shutdownNow();
    try (transactions) {
      replication.close();
    }
  }
}
