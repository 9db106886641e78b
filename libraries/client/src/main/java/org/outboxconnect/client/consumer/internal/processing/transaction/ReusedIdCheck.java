package org.outboxconnect.client.consumer.internal.processing.transaction;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.outboxconnect.client.consumer.internal.IdOwners;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.client.consumer.internal.processing.retry.HandlerFailure;
import org.outboxconnect.client.internal.TruncatedIds;

/**
 * Checks, after the insert into the inbox, that no record has an ID that {@link IdOwners} knows for
 * another key or event type. Only such a record costs a statement.
 */
public final class ReusedIdCheck {

  private ReusedIdCheck() {}

  /**
   * Applies {@link #identify} to the records whose ID a dead letter has. Call this method before
   * the insert into the inbox.
   */
  static List<Received.WithMessage> identifyRedriven(
      Settings settings, Connection connection, List<Received.WithMessage> records)
      throws SQLException {
    List<Received.WithMessage> identified = new ArrayList<>(records.size());
    for (Received.WithMessage record : records) {
      identified.add(
          settings.owners().hasDeadLetter(record)
              ? identify(settings, connection, record)
              : record);
    }
    return identified;
  }

  /**
   * Gives the record the identity with its key and type if a redrive has applied it under that
   * identity. Its event ID may still be missing from the inbox, because it belongs to a dead
   * letter. Under that ID, the record would be applied again, and the dead letter would be skipped.
   */
  public static Received.WithMessage identify(
      Settings settings, Connection connection, Received.WithMessage record) throws SQLException {
    return record.idKind() == Received.IdKind.OF_EVENT && isRedriven(settings, connection, record)
        ? record.identifiedByKeyAndType()
        : record;
  }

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
    String database = databaseOf(settings, connection);
    int nextFresh = 0;
    for (Received.WithMessage record : records) {
      if (nextFresh < fresh.size() && fresh.get(nextFresh).equals(record)) {
        nextFresh++;
        if (!settings.owners().claimNew(record, database)) {
          throw HandlerFailure.reusedId();
        }
      } else if (settings.owners().isAppliedForAnother(record, database)
          && !isRedriven(settings, connection, record)) {
        throw HandlerFailure.reusedId();
      }
    }
  }

  private static boolean isRedriven(
      Settings settings, Connection connection, Received.WithMessage record) throws SQLException {
    return TruncatedIds.isRecorded(
        settings.inbox(), connection, record.identifiedByKeyAndType().inboxId());
  }

  /** Names the database and schema that the application's {@code MessageContext} has selected. */
  private static String databaseOf(Settings settings, Connection connection) throws SQLException {
    if (settings.context() == null) {
      return IdOwners.ONLY_DATABASE;
    }
    String url = connection.getMetaData().getURL();
    // Many owners keep the name, so let them share one copy.
    return (url + " " + connection.getCatalog() + " " + connection.getSchema()).intern();
  }
}
