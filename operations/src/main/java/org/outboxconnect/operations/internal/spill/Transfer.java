package org.outboxconnect.operations.internal.spill;

import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.outboxconnect.contract.internal.postgresql.PgOutput;
import org.outboxconnect.contract.internal.postgresql.SessionSettings;
import org.outboxconnect.internal.standby.Standbys;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.Progress;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Registry;
import org.postgresql.PGConnection;
import org.postgresql.replication.LogSequenceNumber;
import org.postgresql.replication.PGReplicationStream;

/**
 * Reads a slot once, up to where the WAL ended at the start. Each chunk of whole transactions is
 * committed, and has reached the standbys, before the slot moves past it.
 */
final class Transfer {

  /** A chunk ends after this much is stored, or after sixteen times as much WAL. */
  private static final long CHUNK_BYTES = 16 << 20;

  private static final Duration MAX_WAIT = Duration.ofMinutes(5);

  private final Context context;
  private final PostgresDatabase database;
  private final StalledSlot slot;
  private int senderPid;
  private long deadline;
  private long events;

  Transfer(Context context, StalledSlot slot) {
    this.context = context;
    this.database = context.database();
    this.slot = slot;
  }

  /** Returns the number of events that it has moved. */
  long run() throws SQLException, InterruptedException {
    ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    try (Connection store = database.dataSource().getConnection();
        Connection replication = database.connectForReplication()) {
      PgOutput.SESSION.apply(replication);
      senderPid = replication.unwrap(PGConnection.class).getBackendPID();
      SessionSettings.BASE.with("synchronous_commit", Standbys.commitLevel(store)).apply(store);
      store.setAutoCommit(false);
      slot.logRunningTransactions();
      PGReplicationStream stream = slot.take(replication);
      // The reply says how far the server has read. It also keeps the connection open.
      var unused =
          timer.scheduleWithFixedDelay(() -> sendStatus(stream), 0, 200, TimeUnit.MILLISECONDS);
      String obstacle = slot.obstacle();
      if (obstacle != null) {
        throw StalledSlot.refusal(slot.name, obstacle);
      }
      transfer(stream, new Chunk(store, slot.name, slot.publication));
      return events;
    } finally {
      timer.shutdownNow();
    }
  }

  private static void sendStatus(PGReplicationStream stream) {
    try {
      stream.forceUpdateStatus();
    } catch (SQLException ignored) {
      // The next read reports the cause.
    }
  }

  private void transfer(PGReplicationStream stream, Chunk chunk)
      throws SQLException, InterruptedException {
    // A commit flushes the running-transactions records, and earlier asynchronous commits.
    database.execute(
        "SELECT set_config('synchronous_commit', 'local', true), outbox_cdc_spill_state(?::text, true)",
        slot.name);
    long end = Standbys.flushedLsn(database.connection());
    long confirmed = slot.confirmedLsn();
    long reached = confirmed;
    long received = 0;
    startWaiting();
    try (Progress progress = context.output().progress("MB of WAL", (end - confirmed) >> 20)) {
      while (confirmed < end) {
        ByteBuffer message = stream.readPending();
        long lsn = stream.getLastReceiveLSN().asLong();
        if (message != null) {
          chunk.read(message, lsn);
          startWaiting();
        } else if (lsn == received && !(isOverdue() && isDecoding())) {
          pause("the server has only waited", "check the standbys in synchronized_standby_slots");
        } else {
          startWaiting();
        }
        received = lsn;
        // Between transactions, everything that committed before this LSN has been received.
        reached = chunk.isInTransaction() ? reached : Math.max(reached, lsn);
        boolean isFull = chunk.bytes() >= CHUNK_BYTES || reached - confirmed >= 16 * CHUNK_BYTES;
        if (!chunk.isInTransaction() && chunk.mayEndAt(reached) && (isFull || reached >= end)) {
          events += chunk.commit(reached, senderPid);
          confirm(stream, reached);
          progress.advance((Math.min(reached, end) - confirmed) >> 20);
          confirmed = reached;
        }
      }
    }
    while (slot.confirmedLsn() < confirmed) {
      while (stream.readPending() != null) {} // or the server cannot finish a large transaction
      pause("the server has not moved the slot", "run this command again");
    }
  }

  private void confirm(PGReplicationStream stream, long lsn)
      throws SQLException, InterruptedException {
    Optional<String> behind =
        new Standbys(database.connection(), Registry.home(database), slot.name).await(MAX_WAIT);
    if (behind.isPresent()) {
      throw overdue(
          "the standby of slot [%s] has not received the stored events".formatted(behind.get()),
          "a failover would lose them, so check that standby");
    }
    stream.setFlushedLSN(LogSequenceNumber.valueOf(lsn));
    stream.setAppliedLSN(LogSequenceNumber.valueOf(lsn));
    stream.forceUpdateStatus();
    startWaiting();
  }

  private void startWaiting() {
    deadline = System.nanoTime() + MAX_WAIT.toNanos();
  }

  private boolean isOverdue() {
    return System.nanoTime() - deadline > 0;
  }

  /** The server sends nothing while it decodes a large transaction without events. */
  private boolean isDecoding() throws SQLException {
    return database.holds(
        "SELECT wait_event IS NULL OR wait_event_type IN ('IO', 'LWLock') FROM pg_stat_activity WHERE pid = ?",
        senderPid);
  }

  private void pause(String problem, String hint) throws InterruptedException {
    if (isOverdue()) {
      throw overdue(problem, hint);
    }
    Thread.sleep(2);
  }

  private CommandException overdue(String problem, String hint) {
    return CommandException.refused(
        "Slot [%s] was not spilled to its end, because for %d minutes %s. No event is lost"
            .formatted(slot.name, MAX_WAIT.toMinutes(), problem),
        hint);
  }
}
