package org.outboxconnect.connect.internal.cdc.slot;

import java.sql.SQLException;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.errors.RetriableException;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.store.SlotStore;
import org.outboxconnect.connect.internal.cdc.store.SpillStore;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.postgresql.internal.replication.PgOutput;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides where streaming resumes at the start of a {@code Session}, which is one connection to the
 * slot.
 *
 * <p>The slot always has every undelivered event, but also delivered ones: it trails the offset
 * that Connect stores, and a crash rewinds it. That offset can suppress those duplicates, but after
 * a restore it belongs to another WAL history, in which it would skip new events. The LSN, the
 * system identifier and the timeline cannot prove that the history is the same, because a restored
 * copy can repeat them all. So the slot moves to an offset only if it contains that offset's
 * transaction.
 */
public final class Slot {

  private static final Logger LOG = LoggerFactory.getLogger(Slot.class);

  /**
   * Matches the SQLSTATEs of an exceeded limit: temporary files, disk, memory, program limits and
   * cancellation. Verifying an offset peeks into the slot, which makes the server store whole
   * transactions. A peek that exceeds a limit would do so on every retry, so the session continues
   * without the verification. Streaming does not hit the same limit, because the server then sends
   * the changes instead of storing them as a query's result.
   */
  private static final String OVER_A_LIMIT = "53...|54...|57014";

  /**
   * The LSN that the standbys have to reach, so that they have the spilled events, before the slot
   * may be advanced past those events. A task keeps this LSN across sessions. If each session chose
   * the current LSN instead, a lagging standby might never reach it.
   */
  public static final class SpillWait {
    private long lastSpilledMicros;
    private long storedBeforeLsn;
  }

  private final SpillWait wait;
  private final SlotStore store;
  private final CdcConfig config;

  public Slot(SlotStore store, CdcConfig config, SpillWait wait) {
    this.wait = wait;
    this.store = store;
    this.config = config;
  }

  /**
   * Moves the slot up to a stored offset, if that is proven to belong to this WAL history.
   *
   * @return the offset if it can be used to suppress duplicates, otherwise {@link Position#NONE}
   */
  public Position resume(Position stored) throws SQLException {
    long confirmed = store.idlePosition();
    if (!stored.isFrom(config)) {
      return Position.NONE;
    }
    if (stored.commitLsn() > confirmed) {
      try {
        if (!store.contains(stored)) {
          return store.precedesRetirement(stored)
              ? Position.NONE
              : rejectOffset(otherHistory(stored, confirmed));
        }
      } catch (SQLException e) {
        if (!isOverALimit(e)) {
          throw e;
        }
        LOG.warn(
            "Cannot verify the stored offset, so the events of slot [{}] after LSN {} are sent again: {}. [Hint: to avoid such duplicates, raise that limit for the connector's role]",
            config.slot(),
            PgOutput.lsnText(confirmed),
            e.getMessage());
        // The unverified offset is safe to use, because it suppresses only changes of a transaction
        // with the same ID and commit time.
        return stored;
      }
      advanceTo(stored);
    } else if (stored.isFromDebezium()
        && stored.commitLsn() > 0
        && stored.commitLsn() < confirmed) {
      // The slot is ahead of Debezium's offset, so events may have been skipped. This connector's
      // own offsets need no such test, because the database records their confirmations and detects
      // the gap from that record.
      store.reportGap(
          "slot \"%s\" is at %s, beyond the stored offset %s"
              .formatted(
                  config.slot(),
                  PgOutput.lsnText(confirmed),
                  PgOutput.lsnText(stored.commitLsn())));
    }
    return stored;
  }

  /**
   * Moves the slot past the last spilled transaction, if the slot still contains that transaction.
   * That happens when the spill was interrupted before it had advanced the slot, or when a crash
   * has undone the advance. The slot keeps its position if it cannot be proven to contain the
   * transaction, or if the standbys do not have the spilled events yet. The slot then repeats the
   * spilled events, which causes duplicates.
   *
   * <p>A task with {@code on.violation=park} waits for the standbys instead of accepting the
   * duplicates. The reason is that a repeated event moves to the end of the held events, so their
   * order is wrong until all have been repeated. If a later session moved the slot past the
   * remaining events before they were repeated, the order would stay wrong.
   */
  public void passSpilled(SpillStore.State spills) throws SQLException, InterruptedException {
    Position last = spills.lastSpilled();
    if (last.commitLsn() <= store.idlePosition() || !provablyHas(last)) {
      wait.lastSpilledMicros = 0;
      return;
    } else if (wait.lastSpilledMicros != last.commitMicros()) {
      wait.lastSpilledMicros = last.commitMicros();
      wait.storedBeforeLsn = store.flushedLsn();
    }
    if (store.standbyBehind(spills.installation(), wait.storedBeforeLsn).isEmpty()
        || store.awaitStandbys(spills.installation())) {
      wait.lastSpilledMicros = 0;
      advanceTo(last);
    } else if (new ConnectorModel(config.given()).parks()) {
      throw new RetriableException(
          "Slot [%s] waits until its standbys have the spilled events, which a failover would otherwise lose. [Hint: check the standbys]"
              .formatted(config.slot()));
    }
  }

  private void advanceTo(Position position) throws SQLException {
    store.recordConfirmation(position.commitLsn());
    store.advanceTo(position.commitLsn());
  }

  private boolean provablyHas(Position position) throws SQLException {
    try {
      return store.contains(position);
    } catch (SQLException e) {
      if (isOverALimit(e)) {
        return false;
      }
      throw e;
    }
  }

  private static boolean isOverALimit(SQLException failure) {
    return String.valueOf(failure.getSQLState()).matches(OVER_A_LIMIT);
  }

  private String otherHistory(Position stored, long confirmed) {
    return ("the stored offset %s belongs to another WAL history than slot \"%s\" at %s, so a restore or"
            + " promotion has undone commits that were already published")
        .formatted(
            PgOutput.lsnText(stored.commitLsn()), config.slot(), PgOutput.lsnText(confirmed));
  }

  /**
   * Reports why the stored offset cannot be used, and returns {@link Position#NONE} to use in its
   * place. Under exactly-once it throws instead.
   */
  public Position rejectOffset(String reason) throws SQLException {
    store.reportGap(reason);
    if (config.requiresExactlyOnce()) {
      throw new ConnectException(
          ("Cannot resume exactly once: %s. [Hint: no event is lost; run outboxctl recover, or stop the connector, delete its"
                  + " offsets and resume it, which sends the events in the slot again]")
              .formatted(reason));
    }
    return Position.NONE;
  }
}
