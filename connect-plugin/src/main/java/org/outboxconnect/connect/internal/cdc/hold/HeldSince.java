package org.outboxconnect.connect.internal.cdc.hold;

import java.sql.SQLException;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.Findings;

/**
 * What has happened to the held events since an offset was handed out. Resuming at an offset skips all events before it, including those that were stored in {@code outbox_held} instead of being sent. That is safe only while the database still has those held events, in the right order.
 */
public enum HeldSince {
  NOTHING,

  /**
   * More or other events were stored. When the slot repeats an event that is already held, that event moves to the end of the table. A {@code Session} that began before Connect had stored the offset may have moved only some of an aggregate's events in this way. The slot then has to repeat the rest, to restore their order.
   */
  APPENDED,

  /** A restore has removed events that only the slot can repeat. */
  UNDONE;

  /**
   * Compares the held events with those that the offset relies on. Call it while the slot is idle.
   */
  public static HeldSince of(Position offset, CdcStore store, Findings findings, String session)
      throws SQLException {
    HeldSince found = NOTHING;
    for (String installation : findings.activeInstallations()) {
      long last = store.takeHeld(installation, session).lastSequence();
      long needed = offset.lastHeld(installation);
      // After a restore, which is reported as a gap, other events can get the same numbers.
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
