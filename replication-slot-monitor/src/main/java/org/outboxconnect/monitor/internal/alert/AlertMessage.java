package org.outboxconnect.monitor.internal.alert;

import java.time.Instant;
import org.outboxconnect.diagnosis.internal.status.Finding;

/**
 * A notification about an alert.
 *
 * @param reason why the notification is sent
 * @param finding the problem that the alert reports; for a resolved alert, the last finding before
 *     it was resolved
 * @param since the time of the first poll that had a finding for this alert
 * @param at the time of the poll that has caused this notification
 */
record AlertMessage(Reason reason, Finding finding, Instant since, Instant at) {

  /** Why a message is sent. */
  enum Reason {
    /** The alert has started firing. */
    NEW,
    /** The alert has become more urgent. */
    ESCALATED,
    /** The kind of finding has changed. */
    CHANGED,
    /** The alert is still firing after the repeat interval. */
    REPEATED,
    /** The alert is resolved. */
    RESOLVED
  }

  boolean isFiring() {
    return reason != Reason.RESOLVED;
  }

  /**
   * Describes what the alert is about, with the database of a slot that is not the polled one's.
   */
  String subject() {
    String database = finding.slot() == null ? null : finding.slot().otherDatabase();
    return database == null
        ? finding.subject().toString()
        : "slot %s of database %s, seen from server %s"
            .formatted(finding.subject().name(), database, finding.subject().server());
  }

  AlertKey key() {
    return AlertKey.of(finding);
  }
}
