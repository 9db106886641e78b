package org.outboxconnect.spring.internal.publish;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.outboxconnect.client.AbortedTransactionException;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.client.InboxRecords;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.client.internal.InboxEntry;
import org.outboxconnect.client.internal.InboxTable.Recorded;
import org.outboxconnect.client.internal.TruncatedIds;
import org.outboxconnect.sql.SqlMigrator;
import org.springframework.transaction.IllegalTransactionStateException;

/**
 * Records message IDs in an SQL inbox in Spring's current transaction.
 *
 * <p>An SQL error can abort the transaction or undo a part of it, and the application may catch
 * that error and continue. The transaction must not then commit only some of its changes. Recording
 * an ID therefore registers a check that runs before the commit, and that fails the commit after
 * such an error. Publishing an event registers such a check too.
 */
public record JdbcInbox(DataSource dataSource, Inbox inbox) implements TransactionInbox {
  @Override
  public List<Recorded> record(List<InboxEntry> entries) {
    Tracked transaction =
        TransactionTracker.of(dataSource).orElseThrow(JdbcInbox::otherTransaction);
    List<Recorded> outcomes = new ArrayList<>(entries.size());
    JdbcOutbox.Action insert =
        connection -> {
          JdbcOutbox.Action check = OutboxWriter::requireCommittable;
          if (SqlMigrator.supports(connection)) {
            transaction.guard.mark(connection);
            check = same -> transaction.guard.requireIntact();
          }
          JdbcOutbox.Action atCommit = check;
          transaction.checkAtCommit(() -> JdbcOutbox.onConnection(dataSource, atCommit));
          outcomes.addAll(new InboxRecords(inbox).record(connection, entries));
        };
    transaction.runOwn(() -> JdbcOutbox.onConnection(dataSource, insert));
    return outcomes;
  }

  @Override
  public boolean contains(UUID id) {
    Tracked transaction =
        TransactionTracker.of(dataSource).orElseThrow(JdbcInbox::otherTransaction);
    AtomicBoolean isRecorded = new AtomicBoolean();
    JdbcOutbox.Action ask =
        connection -> isRecorded.set(TruncatedIds.isRecorded(inbox, connection, id));
    transaction.runOwn(() -> JdbcOutbox.onConnection(dataSource, ask));
    return isRecorded.get();
  }

  @Override
  public boolean remove(List<UUID> ids) {
    Tracked transaction =
        TransactionTracker.of(dataSource).orElseThrow(JdbcInbox::otherTransaction);
    try {
      transaction.runOwn(
          () -> JdbcOutbox.onConnection(dataSource, connection -> inbox.remove(connection, ids)));
      return true;
    } catch (AbortedTransactionException e) {
      return false;
    }
  }

  /**
   * Tests the inbox with an insert that is rolled back, and throws if the table or a privilege is
   * missing. Without this test, such a problem would make an {@code @Idempotent} listener fail for
   * every Kafka record. This method does not throw if the database is unavailable.
   */
  public void requireUsable() {
    List<InboxEntry> trial = List.of(InboxEntry.of(UUID.randomUUID(), null, null));
    refusalOf(connection -> new InboxRecords(inbox).record(connection, trial))
        .ifPresent(e -> {
          throw new IllegalStateException(
              "An @Idempotent method cannot write its inbox. " + e.getMessage(), e);
        });
  }

  /**
   * Whether {@link #remove} would fail because the table or a privilege is missing. This method
   * tries a removal and rolls it back. It returns false if the database is unavailable.
   */
  public boolean deniesRemoval() {
    return refusalOf(connection -> inbox.remove(connection, List.of(UUID.randomUUID())))
        .isPresent();
  }

  private Optional<SQLException> refusalOf(JdbcOutbox.Action trial) {
    try {
      JdbcOutbox.tryOut(dataSource, trial);
      return Optional.empty();
    } catch (SQLException e) {
      return isRefusal(e) ? Optional.of(e) : Optional.empty();
    }
  }

  /** Whether the exception reports that the inbox table or a privilege is missing. */
  public static boolean isRefusal(SQLException e) {
    return String.valueOf(e.getSQLState()).startsWith("42");
  }

  static IllegalTransactionStateException otherTransaction() {
    return new IllegalTransactionStateException(
        "The transaction of an @Idempotent method is not on the database of its inbox. [Hint: name the transaction manager bean in its @Transactional]");
  }
}
