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
 * Checks that the inbox still has the rows of records that were applied ahead. A restore can undo
 * them although no position has moved.
 *
 * <p>It inserts the IDs, and rolls back if one is new. A query would start the handler's snapshot,
 * and at SERIALIZABLE it would conflict with the inserts of the other keys.
 */
record InboxRows(Settings settings, ConsumerDatabase database) {

  /**
   * Checks the rows in the open transaction.
   *
   * @throws Restored if one is missing; the transaction must be rolled back
   */
  void require(Connection connection, List<Pending> records) throws SQLException {
    List<UUID> ids = records.stream().map(each -> each.readable().inboxId()).toList();
    if (!ids.isEmpty()
        && settings.inbox().recordAll(connection, ids).contains(InboxOutcome.FIRST_TIME)) {
      throw new Restored();
    }
  }

  /**
   * Checks each row in a transaction of its own, and in its record's context.
   *
   * @throws Restored if one is missing, or its database cannot be used. The record then runs again,
   *     and a lasting failure counts as its own
   */
  @SuppressWarnings("try") // the scope is only closed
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
