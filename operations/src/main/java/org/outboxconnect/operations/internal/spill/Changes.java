package org.outboxconnect.operations.internal.spill;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNull;

import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.contract.internal.postgresql.OutboxChanges;
import org.outboxconnect.postgresql.internal.replication.PgOutput;

/**
 * Selects the pgoutput messages that a spill has to store because they may be events. A
 * <i>spill</i> moves a stalled slot's events into a table, so that PostgreSQL can release the WAL.
 * This class applies the same rules as the connector, which are in {@link OutboxChanges}.
 *
 * <p>If it is unclear whether a message is an event, the message is stored. The connector makes the
 * decision later, when it reads the spilled message. For example, suppose that someone copies an
 * outbox's rows into a backup table with the same columns. The spill stores those inserts, because
 * the backup table could be registered as an outbox before the connector reads them.
 */
final class Changes {

  private static final String NO_ID = new UUID(0, 0).toString();
  private static final Pattern ID =
      Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");

  /** Matches the event ID with which {@code outbox_emit} begins a message. */
  private static final Pattern MESSAGE_ID = Pattern.compile("\\{\"id\":\"(" + ID.pattern() + ")\"");

  private static final byte[] NO_RELATION = {};
  private static final int MAX_CACHED = 10_000;
  private static final long DROPPED = -1;
  private static final long UNREGISTERED = 0;

  /**
   * Tells whether a table is the heartbeat table, is a registered outbox, or has the name of a
   * registered outbox.
   *
   * <p>The WAL records both the OID and the name of a table, and the query looks up both in the
   * registry. The OID alone is not enough, because the connector recognizes an outbox by name.
   * Suppose that an outbox table was replaced by another table of the same name after an insert.
   * The OID in the WAL is then not in the registry, but the connector still treats the insert as an
   * event.
   */
  private static final String OF_TABLE =
      """
      SELECT given = 'outbox_heartbeat'::regclass, given IN (SELECT outbox_table FROM outbox_registry),
        EXISTS (SELECT FROM outbox_registry JOIN pg_class AS class ON class.oid = outbox_table JOIN pg_namespace AS namespace ON namespace.oid = relnamespace
                WHERE nspname = ?::name AND relname = ?::name)
      FROM (SELECT ?::oid::regclass) AS relation (given)
      """;

  /**
   * Returns the OID of the outbox that the prefix of a logical decoding message names. The result
   * is 0 if that outbox is not registered.
   *
   * <p>Every slot receives all logical decoding messages of the database, and the slot's connector
   * drops those that are not meant for it. For the prefix of such a message, the result is -1.
   */
  private static final String OF_PREFIX =
      """
      SELECT CASE WHEN outbox_cdc_messages_until(?::text, ?::text, prefix) = '-infinity' THEN -1 ELSE coalesce((
        SELECT min(class.oid)::bigint FROM outbox_registry JOIN pg_class AS class ON class.oid = outbox_table
        JOIN pg_namespace AS namespace ON namespace.oid = relnamespace WHERE prefix = concat('outbox.', nspname, '.', relname)), 0) END
      FROM (SELECT ?::text) AS message (prefix)
      """;

  /**
   * A pgoutput message that the spill has to store.
   *
   * @param outbox the OID of the registered outbox or the heartbeat table to which the message
   *     belongs; 0 if the message's outbox is not registered
   * @param relation the pgoutput message that describes the row's table; empty for a heartbeat and
   *     for a logical decoding message
   */
  @SuppressWarnings("ArrayRecordComponent") // The arrays do no harm: equals() is never called.
  record Change(long outbox, String id, boolean isEvent, byte[] relation, byte[] message) {}

  @SuppressWarnings("ArrayRecordComponent")
  private record Table(long outbox, boolean isHeartbeat, List<String> columns, byte[] relation) {
    @Nullable String valueOf(String column, @Nullable String[] values) {
      int index = columns.indexOf(column);
      return index < 0 ? null : values[index];
    }
  }

  private final Connection store;
  private final String slot;
  private final String publication;
  private final Map<Integer, Table> tables = new HashMap<>();
  private final Map<String, Long> prefixes = new HashMap<>();

  Changes(Connection store, String slot, String publication) {
    this.store = store;
    this.slot = slot;
    this.publication = publication;
  }

  /** Returns the change to store for a message, or null if the message need not be stored. */
  @Nullable Change select(PgOutput.Message parsed, ByteBuffer message) throws SQLException {
    if (parsed instanceof PgOutput.Insert insert) {
      return insert(insert, message);
    } else if (parsed instanceof PgOutput.Emitted emitted) {
      return logicalMessage(emitted, message);
    } else if (parsed instanceof PgOutput.Relation relation) {
      tables.put(relation.oid(), classify(relation, bytes(message)));
    }
    return null;
  }

  private Table classify(PgOutput.Relation relation, byte[] message) throws SQLException {
    record Found(boolean isHeartbeat, boolean isRegistered, boolean hasRegisteredName) {}
    long oid = Integer.toUnsignedLong(relation.oid());
    Found found =
        Queries.one(
            store,
            OF_TABLE,
            row -> new Found(row.getBoolean(1), row.getBoolean(2), row.getBoolean(3)),
            relation.schema(),
            relation.table(),
            oid);
    List<String> columns = List.copyOf(relation.columnTypes().keySet());
    if (found.isHeartbeat || found.isRegistered) {
      return new Table(oid, found.isHeartbeat, columns, message);
    }
    boolean mayHaveEvents =
        found.hasRegisteredName
            || OutboxChanges.mayBeOutbox(
                store, publication, relation.schema(), relation.table(), columns);
    return new Table(mayHaveEvents ? UNREGISTERED : DROPPED, false, columns, message);
  }

  private @Nullable Change insert(PgOutput.Insert insert, ByteBuffer message) {
    Table table = requireNonNull(tables.get(insert.relationOid()), "an insert without a relation");
    if (table.outbox == DROPPED) {
      return null;
    } else if (table.isHeartbeat) {
      return new Change(table.outbox, NO_ID, false, NO_RELATION, bytes(message));
    }
    @Nullable String[] values = insert.values();
    if (OutboxChanges.isProbe(
        table.valueOf("aggregate_type", values), table.valueOf("event_type", values))) {
      return null;
    }
    String id = table.valueOf("id", values);
    boolean hasId = id != null && ID.matcher(id).matches();
    return new Change(
        table.outbox, hasId ? requireNonNull(id) : NO_ID, true, table.relation, bytes(message));
  }

  private @Nullable Change logicalMessage(PgOutput.Emitted emitted, ByteBuffer message)
      throws SQLException {
    String wholePrefix = emitted.prefix();
    if (!OutboxChanges.isMeantForOutbox(wholePrefix)) {
      return null;
    }
    String prefix = OutboxChanges.significantPart(wholePrefix);
    Long outbox = prefixes.get(prefix);
    if (outbox == null) {
      outbox = Queries.one(store, OF_PREFIX, row -> row.getLong(1), slot, publication, prefix);
      if (prefixes.size() < MAX_CACHED) {
        prefixes.put(prefix, outbox);
      }
    }
    return outbox == DROPPED
        ? null
        : new Change(outbox, idOf(emitted), true, NO_RELATION, bytes(message));
  }

  /**
   * Extracts the event ID from a logical decoding message. If the slot is lost later, the recovery
   * restores events from their safety copies, which the writers have stored in a table. The ID
   * tells the recovery that this event has been spilled, and need not be restored.
   */
  private static String idOf(PgOutput.Emitted emitted) {
    ByteBuffer content = emitted.content();
    String start =
        ISO_8859_1
            .decode(content.slice(content.position(), Math.min(content.remaining(), 50)))
            .toString();
    Matcher id = MESSAGE_ID.matcher(start);
    return id.lookingAt() ? id.group(1) : NO_ID;
  }

  static byte[] bytes(ByteBuffer message) {
    byte[] bytes = new byte[message.remaining()];
    message.duplicate().get(bytes);
    return bytes;
  }
}
