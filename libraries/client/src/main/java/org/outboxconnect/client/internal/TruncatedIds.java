package org.outboxconnect.client.internal;

import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.client.InboxOutcome;
import org.outboxconnect.client.internal.jdbc.ManagedSavepoint;

/**
 * Recognizes a record that an earlier release has already applied, but has recorded in the inbox
 * under a truncated ID. Some IDs resemble a UUID, but their groups of digits have unusual lengths.
 * Releases up to 0.7.0 parsed such an ID as a UUID, and dropped the digits that did not fit. The
 * result is the <i>truncated ID</i>; see {@link RecordIds#truncatedUuid}.
 */
public final class TruncatedIds {

  private TruncatedIds() {}

  /**
   * Whether the inbox has the ID. To find out, this method inserts the ID and then undoes the
   * insert. A query would need an additional privilege, whereas a consumer is already allowed to
   * insert. The insert has a second advantage: if a consumer of an earlier release is applying the
   * record at this moment, the insert waits for that consumer's transaction.
   */
  public static boolean isRecorded(Inbox inbox, Connection connection, UUID id)
      throws SQLException {
    if (Backend.of(connection) instanceof StandardBackend) {
      // On databases other than PostgreSQL, undo the insert by deleting the row, not with a
      // savepoint. After a rollback to a savepoint, MySQL's InnoDB would keep a gap lock, which
      // blocks other inserts, until the consumer's transaction commits.
      boolean isNew = inbox.record(connection, id) == InboxOutcome.FIRST_TIME;
      if (isNew) {
        inbox.remove(connection, List.of(id));
      }
      return !isNew;
    }
    ManagedSavepoint before = ManagedSavepoint.set(connection);
    InboxOutcome outcome = inbox.record(connection, id);
    before.rollBack();
    before.release();
    return outcome == InboxOutcome.DUPLICATE;
  }

  /**
   * Warns that a record is skipped as a duplicate. The warning is needed because different IDs can
   * have the same truncated ID, so the inbox row may belong to another event.
   */
  public static void warnOfSkip(String position) {
    System.getLogger(TruncatedIds.class.getName())
        .log(
            Level.WARNING,
            "{0} is skipped as a duplicate. Its ID resembles a UUID, and a release up to 0.7.0 has recorded it without some of its digits. That may have been another event with a similar ID. [Hint: check whether this record has taken effect; if not, send it again with a UUID]",
            position);
  }
}
