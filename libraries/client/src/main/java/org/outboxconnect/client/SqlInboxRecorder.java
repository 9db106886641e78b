package org.outboxconnect.client;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.outboxconnect.client.internal.InboxEntry;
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
  public Set<UUID> insert(Connection connection, List<InboxEntry> entries, String what)
      throws SQLException {
    Sql sql = StandardBackend.sql(connection);
    try {
      Table inbox = schema.table();
      Set<UUID> refused = new HashSet<>();
      // Sort the IDs, so that transactions with overlapping lists lock their rows in the same
      // order, which avoids deadlocks.
      for (InboxEntry entry :
          entries.stream().sorted(Comparator.comparing(each -> each.id().toString())).toList()) {
        checks.requireSound(sql, inbox, what, () -> requireKey(sql, inbox, what));
        if (!insert(sql, inbox, entry)) {
          refused.add(entry.id());
        }
      }
      return refused;
    } catch (SQLException e) {
      throw SqlRefusal.explain(sql.connection(), e, what);
    } catch (RuntimeException e) {
      SqlRefusal.rollBack(sql.connection());
      throw e;
    }
  }

  /**
   * Inserts the rows of one record, and returns whether they were new. A record that has an own ID
   * gets that row too, so that one statement fails if either exists. A query would cost a round
   * trip, and on MySQL it would either lock a gap of the index, or take the transaction's snapshot
   * before the handler runs.
   */
  private boolean insert(Sql sql, Table inbox, InboxEntry entry) throws SQLException {
    if (entry.ownId() == null) {
      return insert(sql, inbox, consumer, entry.id());
    }
    return sql.insertIfAbsent(
        "INSERT INTO "
            + inbox
            + " (consumer, message_id, key_hash, type_hash) VALUES (?, ?, ?, ?), (?, ?, NULL, NULL)",
        consumer,
        entry.id(),
        entry.hashes().key(),
        entry.hashes().type(),
        consumer,
        entry.ownId());
  }

  /**
   * Inserts a single row, and returns whether it was new.
   *
   * <p>The records are deliberately inserted one by one, so that no insert has to be undone. When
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
  public Map<UUID, InboxEntry.Hashes> read(Connection connection, List<UUID> ids, String what)
      throws SQLException {
    Sql sql = StandardBackend.sql(connection);
    String query =
        "SELECT key_hash, type_hash FROM %s WHERE consumer = ? AND message_id = ? %s"
            .formatted(schema.table(), sql.dialect().forShare());
    Map<UUID, InboxEntry.Hashes> found = new HashMap<>();
    try {
      // With a list of IDs, MySQL could scan and lock the consumer's other rows.
      for (UUID id : ids) {
        sql.query(
                query,
                row -> new InboxEntry.Hashes(Sql.nullable(row, 1), Sql.nullable(row, 2)),
                consumer,
                id)
            .forEach(hashes -> found.put(id, hashes));
      }
    } catch (SQLException e) {
      throw SqlRefusal.explain(sql.connection(), e, what);
    }
    return found;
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
