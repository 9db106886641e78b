package org.outboxconnect.sql.internal;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.outboxconnect.sql.SqlDialect;
import org.outboxconnect.sql.SqlFailure;

/**
 * The definition of one table of an outbox or of the inbox. A later schema version can add further
 * tables, and can add nullable columns to an existing table.
 *
 * @param columns the column definitions, each starting with the column's name
 * @param indexes one entry for each index. The key is the suffix that is added to the table's name
 *     to form the index's name, and the value is the list of indexed columns
 */
record Definition(
    Table table, List<String> columns, List<String> constraints, Map<String, String> indexes) {

  private static final String NUMBER = " BIGINT NOT NULL";
  private static final String INTEGER = " INTEGER NOT NULL";

  /**
   * Returns the tables that each version of an outbox's schema adds, starting with version 1.
   * Version 3 adds no table, only two columns and an index that speed up polling; see {@link
   * Lanes}.
   */
  static List<List<Definition>> outbox(Table outbox, SqlDialect dialect) {
    String history = "history " + dialect.longTextType();
    return List.of(
        firstOutbox(outbox, dialect),
        List.of(of(outbox.with("replays"), "id", "id" + INTEGER, history)),
        List.of());
  }

  /**
   * The tables of version 1. The outbox table itself is created last, so that writers cannot write
   * events before the other tables exist.
   */
  private static List<Definition> firstOutbox(Table outbox, SqlDialect dialect) {
    String id = " " + dialect.textType(36) + " NOT NULL";
    String text = " " + dialect.longTextType();
    return List.of(
        of(
            outbox.with("parked"),
            "event_id",
            "event_id" + id,
            "reason " + dialect.textType(100) + " NOT NULL",
            "attempts" + INTEGER,
            "state " + dialect.textType(10) + " NOT NULL",
            "first_at" + now(dialect),
            "last_at" + now(dialect)),
        of(
            outbox.with("relay"),
            "session_id",
            "session_id" + id,
            "instance " + dialect.textType(300) + " NOT NULL",
            "is_balanced" + INTEGER,
            "expires_at" + NUMBER),
        of(outbox.with("bucket"), "bucket", "bucket" + INTEGER, "session_id" + id),
        of(
            outbox.with("state"),
            "id",
            "id" + INTEGER,
            "publish_errors" + NUMBER,
            "last_error" + text,
            "last_error_at BIGINT",
            "host_message" + text),
        new Definition(
            outbox,
            List.of(
                "position " + dialect.positionType(),
                "id" + id,
                // Some databases silently truncate a value that is too long for its column. This
                // column is longer than any valid aggregate type, so that truncation cannot turn an
                // invalid type into a valid one.
                "aggregate_type " + dialect.textType(255) + " NOT NULL",
                "aggregate_id" + text + " NOT NULL",
                "event_type" + text + " NOT NULL",
                "payload" + text + " NOT NULL",
                "headers" + text,
                "created_at" + now(dialect),
                "published_at BIGINT",
                "replay" + text),
            List.of(
                "UNIQUE (id)",
                "CONSTRAINT %s_id_is_uuid CHECK (id = LOWER(id) AND id LIKE '________-____-____-____-____________' AND %s)"
                    .formatted(outbox.name(), dialect.isHex("REPLACE(id, '-', '')", 32))),
            Map.of("unpublished", "published_at, position")));
  }

  /**
   * The tables of the inbox. Column {@code partition_number} has this name because MySQL reserves
   * {@code partition}.
   */
  static List<Definition> inbox(Table inbox, SqlDialect dialect) {
    String consumer = "consumer " + dialect.textType(200) + " NOT NULL";
    String topic = "topic " + dialect.textType(249) + " NOT NULL";
    String partition = "partition_number" + INTEGER;
    String text = " " + dialect.longTextType();
    String id = "message_id " + dialect.textType(36);
    String key = "consumer, topic, partition_number";
    return List.of(
        of(
            inbox.with("progress"),
            key,
            consumer,
            topic,
            partition,
            "finished_to" + NUMBER,
            "started_to" + NUMBER,
            "run" + NUMBER,
            "fingerprint" + NUMBER),
        of(
            inbox.with("attempt"),
            key + ", record_offset",
            consumer,
            topic,
            partition,
            "record_offset" + NUMBER,
            id,
            "attempts" + INTEGER,
            "error" + text),
        of(
                inbox.with("parked"),
                key + ", record_offset",
                consumer,
                topic,
                partition,
                "record_offset" + NUMBER,
                "message_key" + text,
                "key_hash " + dialect.textType(64),
                id,
                "reason " + dialect.textType(20) + " NOT NULL",
                "error" + text,
                "attempts" + INTEGER,
                "parked_at" + now(dialect),
                "retry " + dialect.textType(10))
            .indexed(
                Map.of(
                    "key",
                    "consumer, key_hash, topic, partition_number, record_offset",
                    "retry",
                    "consumer, retry")),
        of(inbox, "consumer, message_id", consumer, id + " NOT NULL", "received_at" + now(dialect))
            .indexed(Map.of("received", "received_at")));
  }

  static Definition versions(Table anyTable, SqlDialect dialect) {
    String name = " " + dialect.textType(64) + " NOT NULL";
    return of(
        anyTable.sibling("outbox_schema_version"),
        "table_name",
        "table_name" + name,
        "kind" + name,
        "version" + INTEGER);
  }

  private static String now(SqlDialect dialect) {
    return " BIGINT DEFAULT (%s) NOT NULL".formatted(dialect.nowMicros());
  }

  private static Definition of(Table table, String primaryKey, String... columns) {
    return new Definition(
        table, List.of(columns), List.of("PRIMARY KEY (" + primaryKey + ")"), Map.of());
  }

  private Definition indexed(Map<String, String> added) {
    return new Definition(table, columns, constraints, added);
  }

  /** A query that fails unless the table has these columns. */
  String probe(List<String> wanted) {
    return "SELECT %s FROM %s WHERE 1 = 0"
        .formatted(wanted.stream().map(Definition::name).collect(Collectors.joining(", ")), table);
  }

  static String name(String column) {
    return column.substring(0, column.indexOf(' '));
  }

  static boolean isNumber(String column) {
    return column.matches("\\w+ (BIGINT|INTEGER).*");
  }

  /**
   * Whether a missing column can be added to an existing table. The existing rows get NULL in the
   * new column, so NULL must be a correct value for them. That rules out the column {@code
   * published_at}, where NULL would make the relay send the existing rows again.
   */
  static boolean canAdd(String column) {
    return !column.matches("(position|published_at) .*|.* NOT NULL.*");
  }

  List<String> statements(SqlDialect dialect) {
    List<String> statements = new ArrayList<>();
    statements.add(
        "CREATE TABLE %s (\n  %s\n)%s"
            .formatted(
                table,
                Stream.concat(columns.stream(), constraints.stream())
                    .collect(Collectors.joining(",\n  ")),
                dialect.tableOptions()));
    new TreeSet<>(indexes.keySet()).forEach(suffix -> statements.add(createIndex(suffix)));
    return statements;
  }

  /**
   * The statements that create the missing indexes. To find out whether an index exists, this
   * method runs a query that names the index in the dialect's index hint. The index counts as
   * missing if that query fails.
   */
  List<String> missingIndexes(Sql sql) throws SQLException {
    List<String> statements = new ArrayList<>();
    for (String suffix : new TreeSet<>(indexes.keySet())) {
      if (!succeeds(
          sql,
          "SELECT 1 FROM "
              + sql.dialect().usingIndex(table.toString(), table.with(suffix).name()))) {
        statements.add(createIndex(suffix));
      }
    }
    return statements;
  }

  private String createIndex(String suffix) {
    return "CREATE INDEX %s ON %s (%s)"
        .formatted(table.with(suffix).name(), table, indexes.get(suffix));
  }

  /** Returns the statement that adds a nullable column, unless the table has it. */
  static List<String> addIfMissing(Sql sql, Table table, String column) throws SQLException {
    return succeeds(sql, "SELECT %s FROM %s".formatted(name(column), table))
        ? List.of()
        : List.of("ALTER TABLE %s ADD %s".formatted(table, column));
  }

  /** Whether the table, columns and index that a query names exist. It reads no row. */
  static boolean succeeds(Sql sql, String query) throws SQLException {
    try {
      sql.query(query + " WHERE 1 = 0", row -> true);
      return true;
    } catch (SQLException e) {
      return switch (SqlFailure.of(e)) {
        case MISSING_TABLE, MISSING_COLUMN, OTHER -> false;
        default -> throw e;
      };
    }
  }
}
