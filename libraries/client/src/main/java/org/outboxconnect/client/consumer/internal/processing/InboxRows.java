package org.outboxconnect.client.consumer.internal.processing;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import org.outboxconnect.client.InboxOutcome;
import org.outboxconnect.client.consumer.InboxConsumerException;
import org.outboxconnect.client.consumer.internal.Restored;
import org.outboxconnect.client.consumer.internal.Settings;

/**
 * Checks that the inbox still has the rows of records that were applied while earlier records of
 * their partition were unfinished. The table {@code inbox_progress} stores the offset up to which
 * each partition is finished. Such records do not advance that offset, so the table does not show
 * whether a restore of the database has undone them.
 *
 * <p>The check inserts the IDs, and rolls back if any ID turns out to be new. It does not use a
 * SELECT, because that would fix the transaction's snapshot before the handler runs. At
 * SERIALIZABLE, a SELECT would also conflict with the inserts for other keys, which run in
 * parallel.
 */
record InboxRows(Settings settings, ConsumerDatabase database) {

  /**
   * Checks the rows in the open transaction.
   *
   * @throws Restored if a row is missing; the transaction must be rolled back
   */
  void require(Connection connection, List<Pending> records) throws SQLException {
    List<UUID> ids = records.stream().map(each -> each.readable().inboxId()).toList();
    if (!ids.isEmpty()
        && settings.inbox().recordAll(connection, ids).contains(InboxOutcome.FIRST_TIME)) {
      throw new Restored();
    }
  }

  /**
   * Checks each row in a transaction of its own, inside the {@code MessageContext} of its record,
   * which may select a tenant's database.
   *
   * @throws Restored if a row is missing, or its database cannot be used. The record then runs
   *     again. If the failure persists, it counts as a failed attempt of that record
   */
  @SuppressWarnings(
      "try") // The try block does not use the scope variable, which exists only to be closed.
  void requireInContexts(List<Pending> records) {
    for (Pending record : records) {
      try (ContextScope scope = ContextScope.open(settings, List.of(record.readable()))) {
        requireOfTenant(record);
      } catch (HandlerFailure noContext) {
        throw new Restored();
      }
    }
  }

  private void requireOfTenant(Pending record) {
    try {
      database.executeInContext(tables -> require(tables.connection(), List.of(record)));
    } catch (InboxConsumerException unusable) {
      throw new Restored();
    }
  }
}
