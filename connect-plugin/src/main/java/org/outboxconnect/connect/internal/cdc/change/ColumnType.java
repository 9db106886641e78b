package org.outboxconnect.connect.internal.cdc.change;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Objects;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.jspecify.annotations.Nullable;

/**
 * The column types whose values the connector can convert without Debezium. For every type except
 * {@link #OTHER}, the conversion produces the same value as Debezium would.
 */
public enum ColumnType {
  TEXT,
  UUID,
  JSON,
  TIMESTAMPTZ,
  BOOLEAN,
  SMALLINT,
  INTEGER,
  BIGINT,
  BYTEA,

  /**
   * Any other type. None of an outbox's standard columns has such a type. The value stays in
   * PostgreSQL's text form, whereas Debezium would convert it.
   */
  OTHER;

  private static final String WHOLE_SECOND = "0000-00-00T00:00:00.000000Z";
  private static final String UTC = "+00";

  private static final Pattern QUOTED = Pattern.compile("'((?:[^']++|'')*+)'");
  private static final Pattern COMPUTED =
      Pattern.compile("(?i)\\(?[\\w.]+\\(|(current_time|current_date|localtime)\\w*$");

  /** Returns a new schema builder for a required value of this type, without a default. */
  SchemaBuilder schema() {
    return switch (this) {
      case TEXT, OTHER -> SchemaBuilder.string();
      case UUID -> named("io.debezium.data.Uuid");
      case JSON -> named("io.debezium.data.Json");
      case TIMESTAMPTZ -> named("io.debezium.time.ZonedTimestamp");
      case BOOLEAN -> SchemaBuilder.bool();
      case SMALLINT -> SchemaBuilder.int16();
      case INTEGER -> SchemaBuilder.int32();
      case BIGINT -> SchemaBuilder.int64();
      case BYTEA -> SchemaBuilder.bytes();
    };
  }

  private static SchemaBuilder named(String name) {
    return SchemaBuilder.string().name(name).version(1);
  }

  /**
   * Returns the default value that Debezium derives from a column's default expression. Debezium
   * does not evaluate the expression. For a function call, the default value is a placeholder such
   * as 0 or the empty string. For any other expression, it is the first quoted text, or the whole
   * expression if nothing is quoted.
   */
  @Nullable Object defaultOf(String sql) {
    if (sql.startsWith("NULL::")) {
      return null;
    }
    Matcher quoted = QUOTED.matcher(sql);
    String literal = quoted.find() ? quoted.group(1).replace("''", "'") : sql;
    boolean isComputed = COMPUTED.matcher(sql).lookingAt();
    try {
      return switch (this) {
        case TEXT -> isComputed ? "" : literal;
        case UUID -> isComputed ? "00000000-0000-0000-0000-000000000000" : literal;
        case JSON -> isComputed ? "{}" : literal;
        case TIMESTAMPTZ -> isoTime(isComputed ? "1970-01-01 00:00:00" + UTC : literal);
        case BOOLEAN -> Boolean.valueOf(literal);
        case SMALLINT -> Short.valueOf(isComputed ? "0" : literal);
        case INTEGER -> Integer.valueOf(isComputed ? "0" : literal);
        case BIGINT -> Long.valueOf(isComputed ? "0" : literal);
        case BYTEA, OTHER -> null;
      };
    } catch (NumberFormatException notALiteral) {
      return null;
    }
  }

  public static ColumnType withOid(int oid) {
    return switch (oid) {
      case 25, 1042, 1043 -> TEXT;
      case 2950 -> UUID;
      case 114, 3802 -> JSON;
      case 1184 -> TIMESTAMPTZ;
      case 16 -> BOOLEAN;
      case 21 -> SMALLINT;
      case 23 -> INTEGER;
      case 20 -> BIGINT;
      case 17 -> BYTEA;
      default -> OTHER;
    };
  }

  /**
   * Returns the column type that has this Connect schema. The comparison ignores whether the schema
   * is optional or has a default.
   */
  public static ColumnType of(Schema schema) {
    return Stream.of(values())
        .filter(type -> type.schema().type() == schema.type())
        .filter(type -> Objects.equals(type.schema().name(), schema.name()))
        .findFirst()
        .orElse(OTHER);
  }

  /**
   * Converts PostgreSQL's text of a timestamp to ISO 8601. Infinity and years outside 1 to 9999
   * stay as they are, and the SMT {@code OutboxGuard} later rejects them.
   */
  private static String isoTime(String text) {
    int space = WHOLE_SECOND.indexOf('T');
    if (!text.endsWith(UTC) || text.indexOf(' ') != space) {
      return text;
    }
    char[] iso = WHOLE_SECOND.toCharArray();
    text.getChars(0, text.length() - UTC.length(), iso, 0);
    iso[space] = 'T';
    return new String(iso);
  }

  /** Whether a query must convert the column to text for {@link #read}. */
  public boolean isReadAsText() {
    return this == UUID || this == JSON || this == TIMESTAMPTZ || this == OTHER;
  }

  /** Reads a column, in a session that uses the time zone UTC. */
  public @Nullable Object read(ResultSet row, int column) throws SQLException {
    Object value =
        switch (this) {
          case TEXT, UUID, JSON, TIMESTAMPTZ, OTHER -> row.getString(column);
          case BOOLEAN -> row.getBoolean(column);
          case SMALLINT -> row.getShort(column);
          case INTEGER -> row.getInt(column);
          case BIGINT -> row.getLong(column);
          case BYTEA -> row.getBytes(column);
        };
    if (row.wasNull()) {
      return null;
    }
    return this == TIMESTAMPTZ ? isoTime((String) value) : value;
  }
}
