package org.outboxconnect.test;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * Reads an outbox's committed events from the WAL, for an {@link OutboxRecorder}. It decodes both
 * inserts and logical decoding messages, and uses a temporary slot and a publication of its own. A
 * relay's slot and publication are not touched.
 */
final class SlotFeed implements EventFeed {

  private final Session session;
  private final OutboxTable table;
  private final String name = "outbox_test_" + UUID.randomUUID().toString().replace("-", "");

  /**
   * The column names by table OID. A single list would not be enough for a partitioned outbox. The
   * slot then describes the columns of the parent table and of each partition, and the inserted
   * rows must be read with the columns of the parent table.
   */
  private final Map<Integer, List<String>> columns = new HashMap<>();

  SlotFeed(Session session, OutboxTable table, Duration timeout) throws SQLException {
    this.session = session;
    this.table = table;
    session.execute(
        "CREATE PUBLICATION %s FOR TABLE %s WITH (publish = 'insert', publish_via_partition_root)"
            .formatted(name, table.name()),
        timeout);
    try {
      session.execute(
          "SELECT pg_create_logical_replication_slot('%s', 'pgoutput', true)".formatted(name),
          timeout);
    } catch (SQLException e) {
      session.execute("DROP PUBLICATION " + name);
      throw e;
    }
  }

  @Override
  public List<CommittedEvent> read() throws SQLException {
    // The slot decodes only WAL that has been flushed. Commit a dummy write synchronously, which
    // also flushes the WAL of all earlier asynchronous commits.
    session.execute(
        "SET LOCAL synchronous_commit = local; COMMENT ON PUBLICATION %s IS 'OutboxRecorder'"
            .formatted(name));
    List<ByteBuffer> changes =
        session.query(
            """
            SELECT data FROM pg_logical_slot_get_binary_changes(
              ?, NULL, NULL, 'proto_version', '1', 'publication_names', ?, 'messages', 'true')
            """,
            row -> ByteBuffer.wrap(row.getBytes(1)),
            name,
            name);
    List<CommittedEvent> events = new ArrayList<>();
    for (ByteBuffer change : changes) {
      switch (change.get()) {
        case 'R' -> readRelation(change);
        case 'I' -> {
          Map<String, String> row = readInsert(change);
          if (!isRelaysProbe(row)) {
            events.add(session.eventOf(row));
          }
        }
        case 'M' -> {
          boolean transactional = change.get() == 1;
          change.getLong(); // Skip the message's LSN.
          if (terminated(change).equals(table.messagePrefix()) && transactional) {
            events.add(session.eventOf(counted(change)));
          }
        }
        default -> {} // Ignore pgoutput's Begin, Commit, Origin and Type messages.
      }
    }
    return events;
  }

  private static boolean isRelaysProbe(Map<String, String> row) {
    return "outbox-probe".equals(row.get("aggregate_type"))
        && "org.outboxconnect.Probe".equals(row.get("event_type"));
  }

  private void readRelation(ByteBuffer change) {
    List<String> names = new ArrayList<>();
    columns.put(change.getInt(), names);
    terminated(change); // Skip the schema's name.
    terminated(change); // Skip the table's name.
    change.get(); // Skip the replica identity.
    for (int left = change.getShort(); left > 0; left--) {
      change.get(); // Skip the column's flags.
      names.add(terminated(change));
      change.getLong(); // Skip the column's type OID and type modifier.
    }
  }

  private Map<String, String> readInsert(ByteBuffer change) {
    List<String> names = columns.getOrDefault(change.getInt(), List.of());
    change.get(); // Skip the byte 'N', which announces the new row.
    change.getShort(); // Skip the number of columns.
    Map<String, String> row = new HashMap<>();
    for (String column : names) {
      if (change.get() == 't') {
        row.put(column, counted(change));
      }
    }
    return row;
  }

  private static String terminated(ByteBuffer change) {
    int length = 0;
    while (change.get(change.position() + length) != 0) {
      length++;
    }
    String text = text(change, length);
    change.get();
    return text;
  }

  private static String counted(ByteBuffer change) {
    return text(change, change.getInt());
  }

  private static String text(ByteBuffer change, int length) {
    byte[] bytes = new byte[length];
    change.get(bytes);
    return new String(bytes, UTF_8);
  }

  /**
   * Returns every open transaction that has written anything in the database. Looking only for
   * locks on the outbox table would miss a transaction that has written a logical decoding message,
   * which takes no table lock.
   */
  @Override
  public List<String> openTransactions() throws SQLException {
    return session.query(
        """
        SELECT virtualtransaction FROM pg_locks JOIN pg_stat_activity USING (pid)
        WHERE datname = current_database() AND locktype = 'transactionid' AND mode = 'ExclusiveLock'
        """,
        row -> row.getString(1));
  }

  @Override
  public void close() throws SQLException {
    session.execute("SELECT pg_drop_replication_slot('%s')".formatted(name));
    session.execute("DROP PUBLICATION " + name);
  }
}
