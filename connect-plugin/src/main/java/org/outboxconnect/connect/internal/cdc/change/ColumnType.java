package org.outboxconnect.connect.internal.cdc.change;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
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

  /** The byte that precedes the text of a binary {@code jsonb} value, but not of {@code json}. */
  private static final byte JSONB_VERSION = 1;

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
        case SMALLINT, INTEGER, BIGINT -> parse(isComputed ? "0" : literal);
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
   * Converts a value from PostgreSQL's text form. The text must come from a database session that
   * uses the time zone UTC and prints {@code bytea} in hexadecimal.
   */
  public Object parse(String text) {
    return switch (this) {
      case TEXT, UUID, JSON, OTHER -> text;
      case TIMESTAMPTZ -> isoTime(text);
      case BOOLEAN -> text.equals("t");
      case SMALLINT -> Short.valueOf(text);
      case INTEGER -> Integer.valueOf(text);
      case BIGINT -> Long.valueOf(text);
      case BYTEA -> HexFormat.of().parseHex(text, 2, text.length());
    };
  }

  /** Converts a value to text. {@link #parse} converts that text back to the same value. */
  public static String textOf(Object value) {
    if (value instanceof ByteBuffer buffer) {
      byte[] bytes = new byte[buffer.remaining()];
      buffer.duplicate().get(bytes);
      return textOf(bytes);
    } else if (value instanceof Boolean truth) {
      return truth ? "t" : "f";
    }
    return value instanceof byte[] bytes
        ? "\\x" + HexFormat.of().formatHex(bytes)
        : value.toString();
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
    return this == TIMESTAMPTZ || this == OTHER;
  }

  /** Reads the next column from a row of a binary {@code COPY}. */
  public @Nullable Object read(ByteBuffer row) {
    int length = row.getInt();
    if (length < 0) {
      return null;
    }
    int start = row.position();
    int end = start + length;
    row.position(end);
    return switch (this) {
      case TEXT, OTHER -> text(row, start, end);
      case JSON -> text(row, row.get(start) == JSONB_VERSION ? start + 1 : start, end);
      case UUID ->
          new java.util.UUID(row.getLong(start), row.getLong(start + Long.BYTES)).toString();
      case TIMESTAMPTZ -> isoTime(text(row, start, end));
      case BOOLEAN -> row.get(start) != 0;
      case SMALLINT -> row.getShort(start);
      case INTEGER -> row.getInt(start);
      case BIGINT -> row.getLong(start);
      case BYTEA ->
          Arrays.copyOfRange(row.array(), row.arrayOffset() + start, row.arrayOffset() + end);
    };
  }

  private static String text(ByteBuffer row, int start, int end) {
    return new String(row.array(), row.arrayOffset() + start, end - start, StandardCharsets.UTF_8);
  }
}
