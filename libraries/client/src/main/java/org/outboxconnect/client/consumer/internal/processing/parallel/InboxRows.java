package org.outboxconnect.client.consumer.internal.processing.parallel;

import static java.util.Objects.requireNonNull;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import org.outboxconnect.client.InboxOutcome;
import org.outboxconnect.client.consumer.InboxConsumerException;
import org.outboxconnect.client.consumer.internal.Restored;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.client.consumer.internal.processing.retry.HandlerFailure;
import org.outboxconnect.client.consumer.internal.processing.transaction.ConsumerDatabase;
import org.outboxconnect.client.consumer.internal.processing.transaction.ContextScope;
import org.outboxconnect.client.internal.Backend;
import org.outboxconnect.client.internal.PostgresBackend;

/**
 * Checks that the inbox still has the rows of records that the consumer has applied. A missing row
 * shows that a restore of the database has undone the record. The check is needed for a record that
 * was applied while an earlier record of its partition was still unfinished.
 *
 * <p>The table {@code inbox_progress} stores the offset up to which each partition is finished.
 * Suppose that the consumer processes keys in parallel, and applies record 11 while record 10 is
 * unfinished. The stored offset cannot advance past record 10. If a restore now undoes record 11,
 * the stored offset stays the same, so only the missing inbox row reveals the loss.
 *
 * <p>The check inserts the records' IDs into the inbox again. If an ID turns out to be new, its row
 * was lost, and the transaction is rolled back. The check does not use a SELECT, because a SELECT
 * would make the transaction take its snapshot before the application's handler runs. At
 * SERIALIZABLE, a SELECT would also conflict with the inserts for other keys, which run in
 * parallel.
 */
record InboxRows(Settings settings, ConsumerDatabase database) {

  /**
   * Checks the rows in the open transaction, which must go on to write something and commit
   * durably. Otherwise, it could accept a row that a failover can still undo.
   *
   * @throws Restored if a row is missing; the transaction must be rolled back
   */
  void require(Connection connection, List<Pending> records) throws SQLException {
    if (records.isEmpty()) {
      return;
    }
    if (!(Backend.of(connection) instanceof PostgresBackend postgres)) {
      requireDurably(connection, records);
    } else if (postgres.insertMissing(settings.schema(), settings.name(), idsOf(records))) {
      throw new Restored();
    }
  }

  /** Checks the rows, and makes the commit wait until they are durable. */
  private void requireDurably(Connection connection, List<Pending> records) throws SQLException {
    if (settings.inbox().recordAll(connection, idsOf(records)).contains(InboxOutcome.FIRST_TIME)) {
      throw new Restored();
    }
  }

  private static List<UUID> idsOf(List<Pending> records) {
    return records.stream().map(each -> requireNonNull(each.inboxId)).toList();
  }

  /**
   * Checks each row in a transaction of its own, inside the {@code MessageContext} of its record.
   * The application's {@code MessageContext} may select a tenant's database for a record, and the
   * record's inbox row is then in that database.
   *
   * @throws Restored if a row is missing, or if the row's database cannot be used. The consumer
   *     then processes the record again. If the database cannot be used at that time either, the
   *     consumer counts a failed attempt to apply the record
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
      database.executeInContext(tables -> requireDurably(tables.connection(), List.of(record)));
    } catch (InboxConsumerException unusable) {
      throw new Restored();
    }
  }
}
