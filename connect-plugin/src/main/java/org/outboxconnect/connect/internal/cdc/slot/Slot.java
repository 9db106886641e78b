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
 * <p>Resuming at the slot's own position skips no event. However, the slot can contain events that
 * were already delivered, for two reasons. The slot advances later than the source offset that
 * Kafka Connect stores, and a crash of PostgreSQL can move the slot back. Resuming at the stored
 * offset avoids sending the delivered events again.
 *
 * <p>The stored offset cannot always be trusted. Suppose that the database is restored to an
 * earlier state. The server then writes new events at LSNs that it has used before, so the offset
 * belongs to another WAL history. Resuming at the offset would skip those new events. Comparing the
 * LSN, the system identifier and the timeline does not reliably detect a restore, because a
 * restored database can have the same values for all three. This class therefore <i>verifies</i> an
 * offset by looking for the offset's transaction in the slot. It advances the slot to the offset
 * only if the slot contains that transaction.
 */
public final class Slot {

  private static final Logger LOG = LoggerFactory.getLogger(Slot.class);

  /**
   * Matches the SQLSTATEs of an exceeded limit: temporary files, disk, memory, program limits and
   * cancellation.
   *
   * <p>To verify an offset, a query peeks at the changes in the slot. The result of that query
   * consists of whole transactions, and the server has to store all of it. A large result can
   * exceed one of these limits. Every retry would exceed the limit again, so after such an error
   * the session continues without the verification. Streaming does not hit the same limit, because
   * the server sends streamed changes instead of storing them.
   */
  private static final String OVER_A_LIMIT = "53...|54...|57014";

  /**
   * Remembers the LSN that the standbys have to reach before the slot may be advanced past the
   * spilled events. <i>Spilled</i> events are those that {@code outboxctl spill} has moved from a
   * stalled slot into a table, so that PostgreSQL can release the WAL. If the slot were advanced
   * before a standby had that table's new rows, a failover to that standby could lose the events. A
   * standby that has reached this LSN has the rows.
   *
   * <p>A task keeps this LSN across sessions. If each session waited for the server's current LSN
   * instead, the target would keep moving, and a lagging standby might never reach it.
   */
  public static final class SpillWait {
    private long lastSpilledMicros;
    private long storedBeforeLsn;
  }

  /**
   * The position up to which an earlier session has delivered the slot's changes.
   *
   * @param isVerified whether the slot is proven to contain the position's transaction. Otherwise,
   *     the position covers only changes of its own transaction
   */
  public record Delivered(Position position, boolean isVerified) {}

  private final SpillWait wait;
  private final SlotStore store;
  private final CdcConfig config;

  public Slot(SlotStore store, CdcConfig config, SpillWait wait) {
    this.wait = wait;
    this.store = store;
    this.config = config;
  }

  /**
   * Advances the slot to the offset that Connect has stored, if that offset is proven to belong to
   * this database's WAL history.
   *
   * @return the offset if it can be used to suppress duplicates, otherwise {@link Position#NONE}
   */
  public Position resume(Position stored) throws SQLException {
    Delivered delivered = verify(stored);
    if (delivered.isVerified) {
      advanceTo(delivered.position);
    }
    return delivered.position;
  }

  /**
   * Checks the offset that Connect has stored, like {@link #resume}, but does not move the slot.
   */
  public Delivered verify(Position stored) throws SQLException {
    long confirmed = store.idlePosition();
    if (!stored.isFrom(config)) {
      return new Delivered(Position.NONE, false);
    }
    if (stored.commitLsn() > confirmed) {
      try {
        if (!store.contains(stored)) {
          return new Delivered(
              store.precedesRetirement(stored)
                  ? Position.NONE
                  : rejectOffset(otherHistory(stored, confirmed)),
              false);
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
        // Return the unverified offset without advancing the slot. The caller uses the offset to
        // skip duplicates, but cannot skip a new event by mistake. It skips a change only if its
        // transaction has the same ID and commit time as the offset's transaction.
        return new Delivered(stored, false);
      }
      return new Delivered(stored, true);
    } else if (stored.isFromDebezium()
        && stored.commitLsn() > 0
        && stored.commitLsn() < confirmed) {
      // The offset was stored by a plain Debezium connector, and the slot is ahead of it, so events
      // may have been skipped. The offsets of our own connector need no such test. Our connector
      // records in the database each LSN that it confirms, so the database itself detects a slot
      // that has moved further.
      store.reportGap(
          "slot \"%s\" is at %s, beyond the stored offset %s"
              .formatted(
                  config.slot(),
                  PgOutput.lsnText(confirmed),
                  PgOutput.lsnText(stored.commitLsn())));
    }
    return new Delivered(stored, false);
  }

  /**
   * Moves the slot past the last spilled transaction, if the slot still contains that transaction.
   * The command {@code outboxctl spill} normally advances the slot itself, after it has stored the
   * events in a table. However, the command may have been interrupted before that step, or a crash
   * may have undone the step.
   *
   * <p>The slot is not moved if this method cannot prove that the slot contains the transaction, or
   * if the standbys do not have the spilled events yet (see {@link SpillWait}). The slot then
   * delivers the spilled events again, which causes duplicates.
   *
   * <p>In a task with {@code on.violation=park}, those duplicates could reorder the <i>held</i>
   * events, which wait in the table {@code outbox_held} and include the spilled events. Such a task
   * therefore waits for the standbys: this method throws a {@link RetriableException} until the
   * standbys have the spilled events.
   *
   * <p>The reordering would happen as follows. When the slot delivers an event that is already
   * held, the relay moves that event to the end of the held events. Suppose that the spilled events
   * A and B are held, in this order. The slot delivers A again, so the order becomes B, A. The
   * order is correct again only after the slot has delivered B too. If the session ended before
   * that, and a later session advanced the slot past B, the order would stay wrong.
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
   * Reports a possible gap, with the reason why the stored offset cannot be used. Returns {@link
   * Position#NONE}, which the caller uses in place of that offset. If the connector requires
   * exactly-once delivery, this method throws after the report, because resuming without an offset
   * can send duplicates.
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
