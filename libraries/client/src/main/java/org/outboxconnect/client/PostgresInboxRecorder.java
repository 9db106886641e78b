package org.outboxconnect.client;

import java.sql.Array;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.internal.Backend;
import org.outboxconnect.client.internal.InboxEntry;
import org.outboxconnect.client.internal.InboxSchema;
import org.outboxconnect.client.internal.PostgresBackend;
import org.outboxconnect.client.internal.jdbc.Call;
import org.outboxconnect.client.internal.jdbc.InboxRecorder;
import org.outboxconnect.client.internal.jdbc.ManagedSavepoint;

/** The statements with which {@link Inbox} records messages on PostgreSQL. */
final class PostgresInboxRecorder implements InboxRecorder {

  private static final String MIGRATIONS = "schema/migrations/inbox";
  private static final String GRANT =
      "GRANT INSERT, SELECT ON inbox to the role of this connection, and USAGE on its schema";
  private static final String ONE_TABLE =
      "if the database should have only an inbox table, call record or apply for each message instead";
  private static final String INSERT = "INSERT INTO inbox (consumer, message_id) VALUES (?, ?)";
  private static final String ON_CONFLICT = " ON CONFLICT (consumer, message_id) DO NOTHING";
  private static final InboxChecks.Sql SQL =
      InboxChecks.Sql.of(INSERT + ON_CONFLICT + " RETURNING %s, " + PostgresBackend.DURABLE_COMMIT);

  // Records a list of IDs with the SQL function inbox_record, which returns the duplicates. That
  // function first tries a plain insert of the sorted IDs, without ON CONFLICT. The plain insert
  // costs one subtransaction per call. If it fails on a duplicate, it also leaves dead rows for the
  // IDs that sort before the duplicate.
  private static final InboxChecks.Sql LIST_SQL =
      InboxChecks.Sql.of(
          "SELECT %s, ARRAY(SELECT * FROM inbox_record(?::text, ?::uuid[])), "
              + PostgresBackend.DURABLE_COMMIT);

  private static final InboxChecks.Sql CLAIM_SQL =
      InboxChecks.Sql.of(
          "SELECT %s, refused FROM inbox_claim(?::text, ?::uuid[], ?::uuid[], ?::int8[], ?::int8[]) AS refused");

  private static final String READ = "SELECT * FROM inbox_hashes('inbox', ?::text, ?::uuid[])";

  private final String consumer;
  private final InboxSchema schema;
  private final InboxChecks checks;

  PostgresInboxRecorder(String consumer, InboxSchema schema) {
    this.consumer = consumer;
    this.schema = schema;
    this.checks = new InboxChecks(schema);
  }

  /** A single ID without hashes needs only the table, which is all that the one-table inbox has. */
  @Override
  public Set<UUID> insert(Connection connection, List<InboxEntry> entries, String what)
      throws SQLException {
    if (entries.stream().anyMatch(entry -> entry.ownId() != null)) {
      return claim(connection, entries, what);
    } else if (entries.size() == 1) {
      return insertOne(connection, entries.get(0).id(), what);
    }
    try {
      return call(connection, LIST_SQL, what, ids(connection, entries, InboxEntry::id));
    } catch (SQLException e) {
      throw explained(e, what, "function inbox_record or table inbox", ONE_TABLE);
    }
  }

  private Set<UUID> insertOne(Connection connection, UUID messageId, String what)
      throws SQLException {
    try (PreparedStatement statement = schema.prepare(connection, checks.choose(SQL))) {
      statement.setString(1, consumer);
      statement.setObject(2, messageId);
      try (ResultSet row = statement.executeQuery()) {
        if (row.next()) {
          checks.verify(connection, row, what);
          return Set.of();
        }
      }
      checks.check(connection, what);
      forceFlushAtCommit(connection, messageId);
      return Set.of(messageId);
    } catch (SQLException e) {
      throw explained(e, what, "table inbox", "");
    }
  }

  /**
   * Makes the transaction write WAL, so that its commit waits until the WAL is flushed and
   * replicated. This is needed after a message has been recognized as a duplicate.
   *
   * <p>The message's existing inbox row can be visible before it is flushed or replicated. A crash
   * or failover could then still undo the transaction that applied the message, although the
   * consumer has skipped the duplicate. The consumer's commit must therefore wait until that row is
   * durable. However, a commit waits only if its own transaction has written WAL, and finding a
   * duplicate writes none. So this method inserts a dummy row and rolls the insert back, which
   * writes WAL and needs no further privilege.
   *
   * <p>The SQL functions do not need this method. Their plain insert fails on a duplicate, and the
   * failed insert writes WAL too.
   */
  private void forceFlushAtCommit(Connection connection, UUID messageId) throws SQLException {
    long random = ThreadLocalRandom.current().nextLong();
    ManagedSavepoint savepoint = ManagedSavepoint.set(connection);
    try (PreparedStatement statement = schema.prepare(connection, INSERT)) {
      statement.setString(1, consumer);
      // The dummy row's ID starts with the high bits of the message's ID. If the inbox table is
      // partitioned, the dummy row then goes to the same table partition as the message.
      statement.setObject(2, new UUID(messageId.getMostSignificantBits(), random));
      statement.executeUpdate();
    }
    savepoint.rollBack();
    savepoint.release();
    Backend.of(connection).requireDurableCommit();
  }

  private Set<UUID> claim(Connection connection, List<InboxEntry> entries, String what)
      throws SQLException {
    try {
      return call(
          connection,
          CLAIM_SQL,
          what,
          ids(connection, entries, InboxEntry::id),
          ids(connection, entries, InboxEntry::ownId),
          hashes(connection, entries, InboxEntry.Hashes::key),
          hashes(connection, entries, InboxEntry.Hashes::type));
    } catch (SQLException e) {
      throw explained(e, what, "function inbox_claim or table inbox", "");
    }
  }

  private static Array ids(
      Connection connection, List<InboxEntry> entries, Function<InboxEntry, @Nullable UUID> id)
      throws SQLException {
    return connection.createArrayOf("uuid", entries.stream().map(id).toArray());
  }

  private static Array hashes(
      Connection connection,
      List<InboxEntry> entries,
      Function<InboxEntry.Hashes, @Nullable Long> hash)
      throws SQLException {
    return connection.createArrayOf(
        "int8", entries.stream().map(InboxEntry::hashes).map(hash).toArray(Long[]::new));
  }

  /** Calls a function that records messages, and returns the IDs that it has not inserted. */
  private Set<UUID> call(Connection connection, InboxChecks.Sql sql, String what, Array... arrays)
      throws SQLException {
    try (PreparedStatement statement = schema.prepare(connection, checks.choose(sql))) {
      statement.setString(1, consumer);
      for (int i = 0; i < arrays.length; i++) {
        statement.setArray(i + 2, arrays[i]);
      }
      try (ResultSet row = statement.executeQuery()) {
        row.next();
        Set<UUID> refused = new HashSet<>();
        for (Object id : (Object[]) row.getArray(3).getArray()) {
          refused.add((UUID) id);
        }
        if (refused.isEmpty()) {
          checks.verify(connection, row, what);
        } else {
          // A defect of the table could make a new message look like a duplicate.
          checks.check(connection, what);
        }
        return refused;
      }
    }
  }

  @Override
  public Map<UUID, InboxEntry.Hashes> read(Connection connection, List<UUID> ids, String what)
      throws SQLException {
    Map<UUID, InboxEntry.Hashes> found = new HashMap<>();
    try (PreparedStatement statement = schema.prepare(connection, READ)) {
      statement.setString(1, consumer);
      statement.setArray(2, connection.createArrayOf("uuid", ids.toArray()));
      try (ResultSet row = statement.executeQuery()) {
        while (row.next()) {
          found.put(
              row.getObject(1, UUID.class),
              new InboxEntry.Hashes(row.getObject(2, Long.class), row.getObject(3, Long.class)));
        }
      }
    } catch (SQLException e) {
      throw explained(e, what, "function inbox_hashes or table inbox", "");
    }
    return found;
  }

  @Override
  public void deleteAll(Connection connection, List<UUID> ids) throws SQLException {
    try (PreparedStatement statement =
        schema.prepare(
            connection, "DELETE FROM inbox WHERE consumer = ? AND message_id = ANY (?)")) {
      statement.setString(1, consumer);
      statement.setArray(2, connection.createArrayOf("uuid", ids.toArray()));
      statement.executeUpdate();
    }
  }

  private static OutboxException explained(
      SQLException e, String what, String uses, String alternative) throws SQLException {
    InboxChecks.refuseIfDefect(e, what);
    return ServerRefusal.explain(
        e, new Call(what, uses, MIGRATIONS, GRANT, List.of(), alternative));
  }
}
