package org.outboxconnect.client;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.outboxconnect.client.internal.InboxSchema;
import org.outboxconnect.client.internal.StandardBackend;
import org.outboxconnect.client.internal.jdbc.InboxRecorder;
import org.outboxconnect.sql.internal.Sql;
import org.outboxconnect.sql.internal.Table;

/** Records message IDs in the inbox table of a database other than PostgreSQL. Thread-safe. */
final class SqlInboxRecorder implements InboxRecorder {

  private final String consumer;
  private final InboxSchema schema;
  private final SqlChecks checks = new SqlChecks();

  SqlInboxRecorder(String consumer, InboxSchema schema) {
    this.consumer = consumer;
    this.schema = schema;
  }

  /**
   * Records the messages. Any failure rolls the transaction back, because some of the messages may
   * have been recorded before the failure.
   */
  @Override
  public List<InboxOutcome> insertAll(Connection connection, List<UUID> ids, String what)
      throws SQLException {
    Sql sql = StandardBackend.sql(connection);
    try {
      Table inbox = schema.table();
      Set<UUID> fresh = new HashSet<>();
      // Sort the IDs, so that transactions with overlapping lists lock their rows in the same
      // order, which avoids deadlocks.
      for (UUID id :
          ids.stream().sorted(Comparator.comparing(UUID::toString)).distinct().toList()) {
        checks.requireSound(sql, inbox, what, () -> requireKey(sql, inbox, what));
        if (insert(sql, inbox, consumer, id)) {
          fresh.add(id);
        }
      }
      return ids.stream()
          .map(id -> fresh.remove(id) ? InboxOutcome.FIRST_TIME : InboxOutcome.DUPLICATE)
          .toList();
    } catch (SQLException e) {
      throw SqlRefusal.explain(sql.connection(), e, what);
    } catch (RuntimeException e) {
      SqlRefusal.rollBack(sql.connection());
      throw e;
    }
  }

  /**
   * Inserts a single row, and returns whether it was new.
   *
   * <p>The rows are deliberately inserted one by one, so that no insert has to be undone. When
   * MySQL's InnoDB undoes an insert, it keeps a gap lock on the index until the consumer's
   * transaction commits, and other consumers wait for that lock. With a multi-row insert, InnoDB
   * would have to undo inserted rows if a later row of the statement is a duplicate, or if the
   * transaction rolls back to a savepoint.
   */
  private static boolean insert(Sql sql, Table inbox, String name, UUID id) throws SQLException {
    return sql.insertIfAbsent(
        "INSERT INTO " + inbox + " (consumer, message_id) VALUES (?, ?)", name, id);
  }

  @Override
  public void deleteAll(Connection connection, List<UUID> ids) throws SQLException {
    for (UUID id : ids) {
      delete(StandardBackend.sql(connection), schema.table(), consumer, id);
    }
  }

  private static void delete(Sql sql, Table inbox, String name, UUID id) throws SQLException {
    sql.update("DELETE FROM " + inbox + " WHERE consumer = ? AND message_id = ?", name, id);
  }

  /**
   * Refuses an inbox table whose unique key allows a duplicate row, or treats different rows as
   * duplicates. This method inserts test rows instead of reading the catalog, which differs on
   * every database.
   */
  private static void requireKey(Sql sql, Table inbox, String what) throws SQLException {
    UUID id = UUID.randomUUID();
    List<Map.Entry<String, UUID>> keys =
        List.of(
            Map.entry("e", id),
            Map.entry("E", id),
            Map.entry("é", id),
            Map.entry("e", UUID.randomUUID()));
    boolean isSound = true;
    for (Map.Entry<String, UUID> key : keys) {
      isSound &= insert(sql, inbox, key.getKey(), key.getValue());
    }
    isSound &= !insert(sql, inbox, "e", id);
    if (!isSound) {
      throw SqlRefusal.refuse(
          sql.connection(),
          what,
          "table %s does not detect exactly the duplicates. [Hint: give it the primary key (consumer, message_id), no other unique key, and a binary collation]"
              .formatted(inbox));
    }
    for (Map.Entry<String, UUID> key : keys) {
      delete(sql, inbox, key.getKey(), key.getValue());
    }
  }
}
