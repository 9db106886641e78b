package org.outboxconnect.connect.internal.cdc.hold;

import java.sql.SQLException;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.Findings;

/**
 * Describes how the table {@code outbox_held} has changed since the CDC task created a Kafka
 * Connect source offset. The task uses this information to decide whether it can resume at that
 * offset.
 *
 * <p>A task that resumes at an offset skips all events before the offset. These include the
 * <i>held</i> events, which were stored in {@code outbox_held} instead of being sent. Skipping them
 * is safe only while the table still has them, in the right order.
 *
 * <p>Each held event has a sequence number in the table. When the task gives Kafka Connect a
 * record, the record's offset includes the sequence number of the most recently held event. The
 * offset thus <i>relies on</i> all held events up to that number. {@link #of} compares the number
 * in the offset with the latest sequence number in the database.
 */
public enum HeldSince {
  NOTHING,

  /**
   * Events have been added to the table since the offset was created. This value is also used if
   * the database may have been restored, because a restore can let different events get the same
   * sequence numbers.
   *
   * <p>In both cases, the held events may be in the wrong order. This example shows the first case:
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
   * <p>If the task then resumed at the offset from step 1, it would skip B, and A would stay behind
   * B. The order is correct again only if the slot redelivers B too.
   */
  APPENDED,

  /**
   * Held events that the offset relies on are missing from the table, for example after a restore
   * of the database. Only the slot can deliver those events again.
   */
  UNDONE;

  /**
   * Compares the events that are in the table with the held events that the offset relies on. Call
   * it while no process is reading the slot.
   */
  public static HeldSince of(Position offset, CdcStore store, Findings findings, String session)
      throws SQLException {
    HeldSince found = NOTHING;
    for (String installation : findings.activeInstallations()) {
      long last = store.takeHeld(installation, session).lastSequence();
      long needed = offset.lastHeld(installation);
      // After a restore of the database, different events can get the same sequence numbers, so
      // equal numbers do not prove that the table is unchanged. A restore is reported as a possible
      // gap. This code therefore treats any possible gap as a sign of a restore.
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
