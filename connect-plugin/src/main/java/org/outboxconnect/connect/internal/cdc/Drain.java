package org.outboxconnect.connect.internal.cdc;

import java.sql.SQLException;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves the slot past a backlog that the tables have supplied, which spares decoding it. That would
 * discard an event that exists only in the WAL, so the order of the steps matters:
 *
 * <ol>
 *   <li>The target is read before the session lists the open writers.
 *   <li>Those writers end, and Kafka acknowledges a pass over the tables that follows them.
 *   <li>The database proves that nobody else has removed a row, and that the order is not in doubt.
 *   <li>The slot advances. The baselines stay infinite until the stream has caught up.
 * </ol>
 */
record Drain(CdcStore store, String installation, long targetLsn) {

  private static final Logger LOG = LoggerFactory.getLogger(Drain.class);

  /** Takes the last two steps. If it cannot, the stream passes over the backlog instead. */
  void advanceSlot() {
    try {
      if (store.slot().standbyBehind(installation, targetLsn).isEmpty()
          && store.pendingRows().mayAdvanceSlot()
          && store.pendingRows().mayBypassSlot()
          && store.slot().idlePosition() < targetLsn) {
        store.slot().recordConfirmation(targetLsn);
        store.slot().advance(targetLsn);
      }
    } catch (SQLException e) {
      LOG.info("The slot is read instead of advanced: SQLSTATE {}", e.getSQLState());
    }
  }
}
