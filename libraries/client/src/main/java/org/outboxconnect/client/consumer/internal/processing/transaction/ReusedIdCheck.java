package org.outboxconnect.client.consumer.internal.processing.transaction;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import org.outboxconnect.client.consumer.internal.IdOwners;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.client.consumer.internal.processing.retry.HandlerFailure;
import org.outboxconnect.client.internal.TruncatedIds;

/**
 * Checks, after the insert into the inbox, that no record has an ID that {@link IdOwners} knows for
 * another key or event type. Only such a record costs a statement.
 */
final class ReusedIdCheck {

  private ReusedIdCheck() {}

  /**
   * Makes the new records the owners of their IDs, and compares the others with those owners.
   *
   * @param fresh those of the records whose IDs were new, in the same order
   * @throws HandlerFailure if a record reuses an ID, unless a redrive has already applied it
   */
  static void run(
      Settings settings,
      Connection connection,
      List<Received.WithMessage> records,
      List<Received.WithMessage> fresh)
      throws SQLException, HandlerFailure {
    int nextFresh = 0;
    for (Received.WithMessage record : records) {
      if (nextFresh < fresh.size() && fresh.get(nextFresh).equals(record)) {
        nextFresh++;
        if (!settings.owners().claimNew(record)) {
          throw HandlerFailure.reusedId();
        }
      } else if (settings.owners().isAppliedForAnother(record)) {
        UUID own = record.identifiedByKeyAndType().inboxId();
        if (!TruncatedIds.isRecorded(settings.inbox(), connection, own)) {
          throw HandlerFailure.reusedId();
        }
      }
    }
  }
}
