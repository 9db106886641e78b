package org.outboxconnect.connect.internal.cdc.hold;

import java.sql.SQLException;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.Findings;

/**
 * Describes how the table {@code outbox_held} has changed since a source offset was created. The
 * CDC task uses this to decide whether it can resume at that offset.
 *
 * <p>A task that resumes at an offset skips all events before the offset. These include the
 * <i>held</i> events, which were stored in {@code outbox_held} instead of being sent. Skipping them
 * is safe only while the table still has them, in the right order.
 *
 * <p>Each held event has a sequence number in the table. When the task gives Kafka Connect a
 * record, it notes the sequence number of the last held event in the record's offset. {@link #of}
 * compares that number with the database's latest number.
 */
public enum HeldSince {
  NOTHING,

  /**
   * More events have been held since the offset was created, or different events may have got the
   * same sequence numbers after a restore of the database. The held events may then be in the wrong
   * order, as this example shows:
   *
   * <ol>
   *   <li>Events A and B of one aggregate are held. The task creates an offset after B.
   *   <li>The task reconnects to the slot before Connect has stored that offset, and so resumes
   *       before A.
   *   <li>The slot redelivers A. A held event that is redelivered moves to the end of the table, so
   *       A moves behind B.
   *   <li>The connection ends before the slot has redelivered B.
   * </ol>
   *
   * <p>Resuming at the offset would skip B, and leave A behind B. To restore the order, the slot
   * has to redeliver B too.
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
