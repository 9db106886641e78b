package org.outboxconnect.diagnosis.internal.observe;

import java.math.BigDecimal;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.sample.Lsn;
import org.outboxconnect.schema.internal.admin.PostgresStatus;
import org.outboxconnect.storeadmin.internal.RelayStatus;

/**
 * Reads the current row of a result. The methods whose names end in {@code OrNull} return null for
 * an SQL NULL, where JDBC would return zero or false.
 */
final class Row {

  private static final double NANOS = 1e9;

  private final ResultSet result;

  Row(ResultSet result) {
    this.result = result;
  }

  boolean flag(String column) throws SQLException {
    return result.getBoolean(column);
  }

  @Nullable Boolean flagOrNull(String column) throws SQLException {
    boolean value = result.getBoolean(column);
    return result.wasNull() ? null : value;
  }

  long number(String column) throws SQLException {
    return result.getLong(column);
  }

  @Nullable Long numberOrNull(String column) throws SQLException {
    long value = result.getLong(column);
    return result.wasNull() ? null : value;
  }

  @Nullable Integer intOrNull(String column) throws SQLException {
    int value = result.getInt(column);
    return result.wasNull() ? null : value;
  }

  @Nullable String textOrNull(String column) throws SQLException {
    return result.getString(column);
  }

  String text(String column) throws SQLException {
    String text = result.getString(column);
    return text == null ? "" : text;
  }

  List<String> texts(String column) throws SQLException {
    return List.of((String[]) result.getArray(column).getArray());
  }

  /** Reads a row of {@link PostgresStatus#query}. */
  RelayStatus status(String home, String roleSuffix) throws SQLException {
    return PostgresStatus.read(home, roleSuffix, result);
  }

  /** Reads an LSN, which the query returns as its {@code numeric} distance from {@code 0/0}. */
  @Nullable Lsn lsnOrNull(String column) throws SQLException {
    BigDecimal bytes = result.getBigDecimal(column);
    return bytes == null ? null : new Lsn(bytes.longValueExact());
  }

  Lsn lsn(String column) throws SQLException {
    Lsn lsn = lsnOrNull(column);
    if (lsn == null) {
      throw new SQLException("The server has no LSN for [%s] yet".formatted(column));
    }
    return lsn;
  }

  /**
   * Reads an age in seconds. An age is the difference of two clock readings and can be negative, in
   * which case it becomes zero.
   */
  @Nullable Duration ageOrNull(String column) throws SQLException {
    double seconds = result.getDouble(column);
    return result.wasNull() ? null : Duration.ofNanos(Math.max(0, Math.round(seconds * NANOS)));
  }

  Duration age(String column) throws SQLException {
    Duration age = ageOrNull(column);
    return age == null ? Duration.ZERO : age;
  }

  /** Reads a point in time, which the query returns as whole microseconds since 1970. */
  @Nullable Instant instantOrNull(String column) throws SQLException {
    Long micros = numberOrNull(column);
    return micros == null ? null : Instant.EPOCH.plus(micros, ChronoUnit.MICROS);
  }
}
