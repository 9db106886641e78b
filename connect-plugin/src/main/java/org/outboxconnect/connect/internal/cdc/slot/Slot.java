package org.outboxconnect.connect.internal.cdc.slot;

import java.sql.SQLException;
import org.apache.kafka.connect.errors.ConnectException;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.store.SlotStore;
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
 * offset by looking for the offset's transaction in the slot. The session skips the changes before
 * the offset only if the slot contains that transaction.
 *
 * <p>The slot is never advanced to the offset, because the rows of the skipped changes may still
 * have to be settled.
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
   * The position up to which an earlier session has delivered the slot's changes.
   *
   * @param isVerified whether all changes before the position's transaction are proven to be
   *     delivered. Otherwise, the position covers only changes of its own transaction
   */
  public record Delivered(Position position, boolean isVerified) {}

  private final SlotStore store;
  private final CdcConfig config;

  public Slot(SlotStore store, CdcConfig config) {
    this.store = store;
    this.config = config;
  }

  /** Checks whether the offset that Connect has stored belongs to this database's WAL history. */
  public Delivered verify(Position stored) throws SQLException {
    long confirmed = store.idlePosition();
    if (!stored.isFrom(config)) {
      return new Delivered(Position.NONE, false);
    }
    if (stored.commitLsn() > confirmed && stored.isIdle()) {
      // The one-table connector has stored this offset, which names no transaction to look for.
      reportUndone(stored);
    } else if (stored.commitLsn() > confirmed) {
      try {
        if (!store.contains(stored)) {
          return new Delivered(
              store.precedesDrop(stored)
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
        // Return the unverified offset. The caller uses the offset to
        // skip duplicates, but cannot skip a new event by mistake. It skips a change only if its
        // transaction has the same ID and commit time as the offset's transaction.
        return new Delivered(stored, false);
      }
      // Another kind of connector can have stored the offset of a transaction that our readers
      // omit. The stream would then not show where the delivered changes end.
      return new Delivered(stored, !stored.isFromDebezium() && !stored.isMessage());
    } else if (stored.isFromDebezium()
        && stored.commitLsn() > 0
        && stored.commitLsn() < confirmed
        && !store.precedesDrop(stored)) {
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
    } else if (stored.commitLsn() < confirmed) {
      reportUndone(stored);
    }
    return new Delivered(stored, false);
  }

  /**
   * Reports a possible gap if the database has lost the commits before the stored offset. Call it
   * when no slot can verify that offset.
   */
  public void reportUndone(Position stored) throws SQLException {
    if (stored.isFrom(config)
        && stored.commitMicros() > 0
        && store.hasUndone(stored)
        && !store.precedesDrop(stored)) {
      store.reportGap(
          "the stored offset %s lies beyond the WAL that the server has kept, so a restore or promotion has undone commits"
              .formatted(PgOutput.lsnText(stored.commitLsn())));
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
