package org.outboxconnect.operations.internal.spill;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Optional;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.postgresql.internal.replication.Standbys;

/**
 * Waits until the standbys have received what a spill has committed. A <i>spill</i> copies the
 * events of a stalled slot into a table, and then advances the slot past them. The wait has a
 * deadline, and no lock is held during it.
 */
final class Replication {

  /** A standby that receives nothing for this long counts as down. */
  private static final Duration PATIENCE = Duration.ofSeconds(10);

  private static final Duration MAX_WAIT = Duration.ofMinutes(5);

  /**
   * A transaction that changes no data, and whose only purpose is that its commit waits for the
   * synchronous standbys. A commit waits only if the transaction has written WAL, so this
   * transaction emits a logical decoding message. The transaction undoes the message by rolling
   * back to a savepoint, so that no reader of a slot sees the message.
   */
  private static final String EMPTY_COMMIT =
      """
      BEGIN; SET LOCAL synchronous_commit = on;
      SAVEPOINT unseen; SELECT pg_catalog.pg_logical_emit_message(true, 'outboxctl'::text, ''::text); ROLLBACK TO unseen;
      COMMIT
      """;

  /**
   * Thrown if a standby does not receive the WAL. Such a standby lacks the rows in which the spill
   * has stored the events. The slot must therefore not advance past those events. If the slot
   * advanced and that standby were then promoted, the new primary would have the events neither in
   * its slot nor in a table.
   */
  static final class StandbyDown extends RuntimeException {
    private static final long serialVersionUID = 1;

    private StandbyDown(String cause) {
      super(cause);
    }
  }

  private final Connection store;
  private final Standbys standbys;

  Replication(Connection store, String installation, String slot) {
    this.store = store;
    this.standbys = new Standbys(store, installation, slot);
  }

  /**
   * Waits until the standbys have everything that is committed.
   *
   * @throws StandbyDown if a standby does not catch up
   */
  void await() throws SQLException, InterruptedException {
    awaitSlots();
    boolean hasSynchronous =
        !Queries.one(store, "SHOW synchronous_standby_names", row -> row.getString(1)).isBlank();
    if (hasSynchronous && Standbys.commitLevel(store).equals("on")) {
      awaitSynchronous();
    }
  }

  private void awaitSlots() throws SQLException, InterruptedException {
    long lsn = Standbys.flushedLsn(store);
    long start = System.nanoTime();
    long movedAt = start;
    long lastReceived = 0;
    for (Optional<String> behind = standbys.behind(lsn);
        behind.isPresent();
        behind = standbys.behind(lsn)) {
      long received =
          Queries.one(
              store,
              "SELECT max(restart_lsn - '0/0') FROM pg_replication_slots WHERE slot_name = ?::name",
              row -> row.getLong(1),
              behind.get());
      long now = System.nanoTime();
      movedAt = received == lastReceived ? movedAt : now;
      lastReceived = received;
      if (now - movedAt > PATIENCE.toNanos() || now - start > MAX_WAIT.toNanos()) {
        throw new StandbyDown(
            "the standby of slot [%s] does not receive the WAL".formatted(behind.get()));
      }
      Thread.sleep(10);
    }
  }

  /**
   * Waits until the synchronous standbys confirm a commit. If they take too long, the query timeout
   * cancels the wait. PostgreSQL then still reports the commit as successful, so no exception is
   * thrown. This method detects the timeout from the server's warning, or from the elapsed time.
   */
  private void awaitSynchronous() throws SQLException {
    long start = System.nanoTime();
    try (Statement statement = store.createStatement()) {
      statement.setQueryTimeout((int) PATIENCE.toSeconds());
      statement.execute(EMPTY_COMMIT);
      if (statement.getWarnings() != null || System.nanoTime() - start >= PATIENCE.toNanos()) {
        throw new StandbyDown("no standby in synchronous_standby_names confirms commits");
      }
    }
  }
}
