package org.outboxconnect.connect.internal.cdc;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.OffsetDateTime;
import java.util.HexFormat;
import java.util.UUID;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.jspecify.annotations.Nullable;

/** The column types that the connector converts itself, into the values that Debezium gives. */
enum ColumnType {
  TEXT(Schema.OPTIONAL_STRING_SCHEMA),
  UUID(named("io.debezium.data.Uuid")),
  JSON(named("io.debezium.data.Json")),
  TIMESTAMPTZ(named("io.debezium.time.ZonedTimestamp")),
  BOOLEAN(Schema.OPTIONAL_BOOLEAN_SCHEMA),
  SMALLINT(Schema.OPTIONAL_INT16_SCHEMA),
  INTEGER(Schema.OPTIONAL_INT32_SCHEMA),
  BIGINT(Schema.OPTIONAL_INT64_SCHEMA),
  BYTEA(Schema.OPTIONAL_BYTES_SCHEMA),
  /** No outbox column has another type. Its value is PostgreSQL's text, unlike Debezium's. */
  OTHER(Schema.OPTIONAL_STRING_SCHEMA);

  private static final String WHOLE_SECOND = "0000-00-00T00:00:00.000000Z";
  private static final String UTC = "+00";

  @SuppressWarnings("ImmutableEnumChecker") // a built schema is immutable
  final Schema schema;

  ColumnType(Schema schema) {
    this.schema = schema;
  }

  private static Schema named(String name) {
    return SchemaBuilder.string().name(name).version(1).optional().build();
  }

  static ColumnType withOid(int oid) {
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

  /** By the driver's name for it. */
  static ColumnType withName(String name) {
    return switch (name) {
      case "text", "bpchar", "varchar" -> TEXT;
      case "uuid" -> UUID;
      case "json", "jsonb" -> JSON;
      case "timestamptz" -> TIMESTAMPTZ;
      case "bool" -> BOOLEAN;
      case "int2", "smallserial" -> SMALLINT;
      case "int4", "serial" -> INTEGER;
      case "int8", "bigserial" -> BIGINT;
      case "bytea" -> BYTEA;
      default -> OTHER;
    };
  }

  /** Converts the text of a session that has the time zone UTC and hexadecimal bytes. */
  Object parse(String text) {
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

  /** Infinity and years outside 1 to 9999 stay as they are, and the guard rejects them. */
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

  /** Reads a column of a query's result. */
  @Nullable Object read(ResultSet row, int column) throws SQLException {
    return switch (this) {
      case TEXT, UUID, JSON, OTHER -> row.getString(column);
      case TIMESTAMPTZ -> {
        OffsetDateTime time = row.getObject(column, OffsetDateTime.class);
        yield time == null ? null : time.toInstant().toString();
      }
      case SMALLINT -> row.getObject(column, Short.class);
      case BOOLEAN, INTEGER, BIGINT, BYTEA -> row.getObject(column);
    };
  }
}
