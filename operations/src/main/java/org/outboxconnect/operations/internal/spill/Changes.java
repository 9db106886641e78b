package org.outboxconnect.operations.internal.spill;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Queries;

/**
 * Selects the messages of pgoutput that may be events. It drops only what is certainly not one,
 * because the connector applies its own filters to the rest.
 */
final class Changes {

  private static final String NO_ID = new UUID(0, 0).toString();
  private static final Pattern ID =
      Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");
  private static final int MAX_CACHED = 10_000;
  private static final int MAX_PREFIX = 200; // longer than that of any table
  private static final long DROPPED = -1;

  /** The events of an adopted table arrive through its outbox. */
  private static final String OF_TABLE =
      """
      SELECT CASE WHEN given = 'outbox_heartbeat'::regclass OR given IN (SELECT outbox_table FROM outbox_registry) THEN given::oid::bigint
        WHEN NOT ? OR EXISTS (SELECT FROM pg_trigger WHERE tgrelid = given AND tgname = 'outbox_forward') THEN -1 ELSE 0 END,
        given = 'outbox_heartbeat'::regclass
      FROM (SELECT ?::oid::regclass) AS relation (given)
      """;

  /** Every slot sees every message. */
  private static final String OF_PREFIX =
      """
      SELECT CASE WHEN outbox_cdc_messages_until(?::text, ?::text, prefix) = '-infinity' THEN -1 ELSE coalesce((
        SELECT min(class.oid)::bigint FROM outbox_registry JOIN pg_class AS class ON class.oid = outbox_table
        JOIN pg_namespace AS home ON home.oid = relnamespace WHERE prefix = concat('outbox.', nspname, '.', relname)), 0) END
      FROM (SELECT ?::text) AS message (prefix)
      """;

  /**
   * A message to store.
   *
   * @param outbox the OID of its registered table, or 0
   * @param relation null for a logical decoding message
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Change(
      long outbox, String id, boolean isEvent, byte @Nullable [] relation, byte[] message) {}

  @SuppressWarnings("ArrayRecordComponent")
  private record Table(long outbox, boolean isHeartbeat, List<String> columns, byte[] relation) {}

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

  /** Null unless the message has to be stored. */
  @Nullable Change select(ByteBuffer message) throws SQLException {
    ByteBuffer fields = message.duplicate();
    return switch (fields.get()) {
      case 'I' -> insert(message, fields);
      case 'M' -> logicalMessage(message, fields);
      case 'R' -> {
        relation(message, fields);
        yield null;
      }
      default -> null; // update, delete, truncate, type, origin
    };
  }

  private void relation(ByteBuffer message, ByteBuffer fields) throws SQLException {
    int oid = fields.getInt();
    name(fields); // schema
    name(fields); // table
    fields.get(); // replica identity
    List<String> columns = new ArrayList<>();
    for (int left = fields.getShort(); left > 0; left--) {
      fields.get(); // flags
      columns.add(name(fields));
      fields.getLong(); // type and modifier
    }
    byte[] relation = bytes(message, message.remaining());
    tables.put(
        oid,
        Queries.one(
            store,
            OF_TABLE,
            row -> new Table(row.getLong(1), row.getBoolean(2), columns, relation),
            columns.contains("aggregate_type"),
            Integer.toUnsignedLong(oid)));
  }

  private @Nullable Change insert(ByteBuffer message, ByteBuffer fields) {
    Table table = requireNonNull(tables.get(fields.getInt()), "an insert without a relation");
    if (table.outbox == DROPPED) {
      return null;
    }
    fields.position(fields.position() + 3); // a new row, and the number of its columns
    Map<String, String> values = new HashMap<>();
    for (String column : table.columns) {
      int length = fields.get() == 't' ? fields.getInt() : 0;
      if (column.equals("id") || column.endsWith("_type")) {
        values.put(column, new String(bytes(fields, length), UTF_8));
      } else {
        fields.position(fields.position() + length);
      }
    }
    if ("outbox-probe".equals(values.get("aggregate_type"))
        && "org.outboxconnect.Probe".equals(values.get("event_type"))) {
      return null;
    }
    String id = values.getOrDefault("id", "");
    return new Change(
        table.outbox,
        ID.matcher(id).matches() ? id : NO_ID,
        !table.isHeartbeat,
        table.isHeartbeat ? null : table.relation,
        bytes(message, message.remaining()));
  }

  private @Nullable Change logicalMessage(ByteBuffer message, ByteBuffer fields)
      throws SQLException {
    fields.position(fields.position() + 9); // flags and LSN
    String prefix = name(fields);
    if (!prefix.regionMatches(true, 0, "outbox.", 0, "outbox.".length())) {
      return null;
    }
    prefix = prefix.substring(0, Math.min(prefix.length(), MAX_PREFIX));
    Long outbox = prefixes.get(prefix);
    if (outbox == null) {
      outbox = Queries.one(store, OF_PREFIX, row -> row.getLong(1), slot, publication, prefix);
      if (prefixes.size() < MAX_CACHED) {
        prefixes.put(prefix, outbox);
      }
    }
    return outbox == DROPPED
        ? null
        : new Change(outbox, NO_ID, true, null, bytes(message, message.remaining()));
  }

  /** Reads a text that ends with a zero byte. */
  private static String name(ByteBuffer fields) {
    int length = 0;
    while (fields.get(fields.position() + length) != 0) {
      length++;
    }
    return new String(bytes(fields, length + 1), 0, length, UTF_8);
  }

  private static byte[] bytes(ByteBuffer buffer, int length) {
    byte[] bytes = new byte[length];
    buffer.get(bytes);
    return bytes;
  }
}
