package org.outboxconnect.operations.internal.spill;

import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.OffsetDateTime;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.contract.internal.postgresql.SessionSettings;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.Progress;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Registry;
import org.outboxconnect.postgresql.internal.replication.Standbys;

/**
 * Protects the events of one stalled slot from being lost, for the command {@code outboxctl spill}.
 * Normally, this class moves the events into a table, so that the slot can release their WAL.
 *
 * <p>There are two exceptions, which both use <i>safety copies</i>. A safety copy is a duplicate of
 * an event, stored in a table while the event itself stays in the slot. The event is restored from
 * its copy if the slot is lost. If a standby is down, this class stores copies of the slot's events
 * instead of moving them. If the slot is too close to its limit for the events to be moved, this
 * class only makes writers store copies of new events. The events that remain in the slot can then
 * still be lost.
 *
 * <p>The slot's <em>headroom</em> is the amount of WAL that may still be written before the slot
 * exceeds {@code max_slot_wal_keep_size}. Storing events uses up headroom, because it writes new
 * WAL, which the slot retains too. Advancing the slot releases WAL, and so regains headroom.
 *
 * <p>To stay within the headroom, this class moves the events in <em>passes</em>. A pass reads the
 * slot once, stores the events that it finds, and advances the slot past them. A pass may write
 * only a limited amount of WAL, which is called its <em>budget</em>. When a pass ends, the slot
 * still retains the WAL that the pass itself has written. The next pass advances the slot past that
 * WAL.
 *
 * <p>The events cannot be moved if the headroom is too small. Nor can they be moved while a standby
 * is down, because the slot may be advanced only when the standbys have the stored events. In both
 * cases, this class records a request in the database, which tells the writers to store a safety
 * copy of each new event.
 */
final class Rescue implements AutoCloseable {

  /**
   * If a pass has written less WAL than this, another pass to release that WAL is not worthwhile.
   */
  private static final long NEGLIGIBLE_BYTES = 1 << 20;

  /**
   * How long to wait until the writers notice the request to store safety copies. A writer checks
   * for that request at most once a second.
   */
  private static final long WRITERS_NOTICE_MILLIS = 1_100;

  private static final int OPEN_TRANSACTION_POLLS = 20;

  /**
   * Lists the open transactions and snapshots of other sessions, and the prepared transactions.
   * {@link #copy} waits for them to end, because they may write events without safety copies.
   * Snapshots are included because a transaction does not see the request to store safety copies if
   * its snapshot is older than that request.
   */
  private static final String TRANSACTIONS_AND_SNAPSHOTS =
      """
      SELECT concat(pid, ' ', horizon) FROM pg_stat_activity, unnest(ARRAY[backend_xid, backend_xmin]) AS horizon
      WHERE horizon IS NOT NULL AND datname = current_database() AND usesysid IS NOT NULL AND pid <> pg_backend_pid()
        AND pid NOT IN (SELECT pid FROM pg_stat_replication)
      UNION ALL SELECT gid FROM pg_prepared_xacts
      """;

  private interface OpenTransactions {
    List<String> list() throws SQLException;
  }

  final Tally tally = new Tally();

  private final Context context;
  private final PostgresDatabase database;
  private final StalledSlot slot;
  private final Connection store;
  private final Replication replication;
  private final Copies copies;

  /** The part of the headroom, in bytes, that the spill leaves for the writers' own WAL. */
  private long reserve;

  private boolean mayStream = true;

  Rescue(Context context, StalledSlot slot) throws SQLException {
    this.context = context;
    this.database = context.database();
    this.slot = slot;
    this.store = database.dataSource().getConnection();
    try {
      SessionSettings.BASE.with("synchronous_commit", "local").apply(store);
      this.replication = new Replication(store, Registry.home(database), slot.name);
      this.copies = new Copies(store, slot, tally);
    } catch (SQLException e) {
      store.close();
      throw e;
    }
  }

  /**
   * Waits until the standbys have everything that is committed.
   *
   * @throws Replication.StandbyDown if a standby does not catch up, in which case the slot must not
   *     be advanced
   */
  void requireStandbys() throws SQLException, InterruptedException {
    slot.flush();
    replication.await();
  }

  /**
   * Moves the events out of the slot, and releases their WAL.
   *
   * @return false if some events remain in the slot, because the headroom is too small to store
   *     them
   * @throws Replication.StandbyDown if a standby does not catch up, so that the slot cannot be
   *     advanced any further
   */
  boolean move() throws SQLException, IOException, InterruptedException {
    reserveHeadroom();
    long writtenByLastPass = Long.MAX_VALUE;
    while (true) {
      long before = tally.walBytes;
      long needed = movePass();
      copies.deletePassed(budget() - needed);
      long written = tally.walBytes - before;
      if (needed > budget()) {
        copies.start();
        return false;
      } else if (needed == 0 && (written < NEGLIGIBLE_BYTES || written > writtenByLastPass / 2)) {
        return true;
      }
      writtenByLastPass = needed == 0 ? written : Long.MAX_VALUE;
    }
  }

  private long movePass() throws SQLException, IOException, InterruptedException {
    OffsetDateTime secured = timeOnceEnded(() -> List.of(WalHolders.openTransactions(database)));
    slot.logRunningTransactions();
    try (SlotReader reader = new SlotReader(database, slot, on -> slot.take(on, mayStream))) {
      String obstacle = slot.obstacle();
      if (obstacle != null) {
        throw StalledSlot.refusal(slot.name, obstacle);
      }
      long end = endOfCommits();
      try (Progress progress =
          context.output().progress("MB of WAL", (end - slot.confirmedLsn()) >> 20)) {
        long needed =
            new Transfer(store, slot, reader, replication, tally).run(end, budget(), progress);
        copies.noteSecured(needed == 0 ? secured : null);
        return needed;
      }
    } catch (Transactions.UnknownOutcome e) {
      mayStream = false;
    } finally {
      slot.releaseWal();
    }
    return movePass();
  }

  /**
   * Stores safety copies of the slot's events, without advancing the slot or interrupting its
   * connector. The spill does this instead of moving the events while a standby is down.
   *
   * @return false if some events have not been copied, because the headroom is too small
   */
  boolean copy(Replication.StandbyDown cause)
      throws SQLException, IOException, InterruptedException {
    reserveHeadroom();
    long copiedBefore = copies.start();
    Thread.sleep(WRITERS_NOTICE_MILLIS);
    OffsetDateTime secured =
        timeOnceEnded(() -> database.query(TRANSACTIONS_AND_SNAPSHOTS, row -> row.getString(1)));
    try (SlotReader reader =
        new SlotReader(database, slot, on -> slot.streamCopy(on, copiedBefore, mayStream))) {
      boolean isComplete = copies.store(reader, endOfCommits(), budget());
      copies.noteSecured(isComplete ? secured : null);
      return isComplete;
    } catch (Transactions.UnknownOutcome e) {
      mayStream = false;
    }
    return copy(cause);
  }

  private long endOfCommits() throws SQLException {
    slot.flush();
    return Standbys.flushedLsn(store);
  }

  private void reserveHeadroom() throws SQLException {
    reserve = Math.max(0, Math.min(StalledSlot.limit(database) / 8, slot.headroom() / 2));
  }

  private long budget() throws SQLException {
    return Math.max(0, slot.headroom() - reserve);
  }

  /**
   * Waits until the transactions that are open now have ended, and returns the time at which the
   * wait began. Returns null if they have not ended after about a second.
   */
  private @Nullable OffsetDateTime timeOnceEnded(OpenTransactions transactions)
      throws SQLException, InterruptedException {
    OffsetDateTime now =
        Queries.one(
            store, "SELECT clock_timestamp()", row -> row.getObject(1, OffsetDateTime.class));
    List<String> open = transactions.list();
    for (int polls = 0; polls < OPEN_TRANSACTION_POLLS; polls++) {
      if (transactions.list().stream().noneMatch(open::contains)) {
        return now;
      }
      Thread.sleep(50);
    }
    return null;
  }

  @Override
  public void close() throws SQLException {
    store.close();
  }
}
