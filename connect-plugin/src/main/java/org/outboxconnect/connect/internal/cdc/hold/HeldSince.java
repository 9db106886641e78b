package org.outboxconnect.connect.internal.cdc.hold;

import java.sql.SQLException;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.Findings;

/**
 * What has happened to the held events since the task gave Kafka Connect a record with a certain
 * source offset. Each offset notes the sequence number of the last event that was held by then.
 * Resuming at an offset skips all events before it, including those that were stored in {@code
 * outbox_held} instead of being sent. That is safe only while the database still has those held
 * events, in the right order.
 */
public enum HeldSince {
  NOTHING,

  /**
   * More events have been held since the offset was created, or different events may have got the
   * same sequence numbers after a restore of the database. The held events may then be in the wrong
   * order. When the slot redelivers an event that is already held, that event moves to the end of
   * the table. Suppose that a {@code Session} (one connection to the slot) began before Connect had
   * stored the offset. That session may have moved only some of an aggregate's events in this way.
   * To restore the order, the slot has to redeliver the remaining events too.
   */
  APPENDED,

  /**
   * Held events that the offset relies on are missing from the table, for example after a restore
   * of the database. Only the slot can deliver those events again.
   */
  UNDONE;

  /**
   * Compares the held events with those that the offset relies on. Call it while no process is
   * reading the slot.
   */
  public static HeldSince of(Position offset, CdcStore store, Findings findings, String session)
      throws SQLException {
    HeldSince found = NOTHING;
    for (String installation : findings.activeInstallations()) {
      long last = store.takeHeld(installation, session).lastSequence();
      long needed = offset.lastHeld(installation);
      // After a restore of the database, different events can get the same sequence numbers, so
      // equal numbers prove nothing. A restore is reported as a possible gap, so this code assumes
      // that any gap may have been caused by a restore.
      boolean mayBeReused = needed > 0 && !findings.gaps().isEmpty();
      if (last < needed) {
        return UNDONE;
      } else if (last > needed || mayBeReused) {
        found = APPENDED;
      }
    }
    return found;
  }
}
