package org.outboxconnect.schema.internal;

import java.sql.Array;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Stream;
import org.outboxconnect.storeadmin.internal.RelayStatus;

/**
 * A running polling relay of an outbox. Relays share their work by dividing the aggregates into
 * groups, called <i>buckets</i>. A relay holds an advisory lock for each bucket that it publishes,
 * so any role can find the relays in {@code pg_locks}.
 *
 * @param application the {@code application_name} of the relay's database session
 * @param buckets how many of the outbox's 64 buckets it holds
 */
public record RelayInstance(String application, int buckets) {

  private static final String CONNECTOR = "outbox-polling";

  private static final String HOLDERS =
      """
      ARRAY(
        SELECT ARRAY[activity.application_name, count(*)::text]
        FROM pg_catalog.pg_locks AS held JOIN pg_catalog.pg_stat_activity AS activity USING (pid)
        WHERE held.locktype = 'advisory' AND held.objsubid = 1 AND held.granted AND activity.datname = pg_catalog.current_database()
          AND ((held.classid::bigint << 32) | held.objid::bigint) IN (
            SELECT pg_catalog.hashtextextended('outbox polling ' || %s, bucket) FROM pg_catalog.generate_series(0, 63) AS bucket)
        GROUP BY pid, activity.application_name ORDER BY 1)
      """;

  /**
   * Returns an SQL expression that lists the relays of an outbox, given an expression for the
   * outbox's OID. Select it as a column, and parse that column with {@link #read}.
   */
  public static String column(String oid) {
    return HOLDERS.formatted(oid);
  }

  /**
   * Reads the relays from a {@link #column} of the current row. An SQL NULL gives an empty list.
   */
  public static List<RelayInstance> read(ResultSet row, String column) throws SQLException {
    Array pairs = row.getArray(column);
    return Stream.of(pairs == null ? new Object[0] : (Object[]) pairs.getArray())
        .map(String[].class::cast)
        .map(pair -> new RelayInstance(pair[0], Integer.parseInt(pair[1])))
        .toList();
  }

  /**
   * Whether the relay runs inside an application or as {@code outboxctl relay}, rather than as a
   * Kafka Connect task.
   */
  public boolean isEmbedded() {
    return application.startsWith(CONNECTOR + " ");
  }

  /** Converts this relay to the form in which the administrative interface reports it. */
  public RelayStatus.Instance instance() {
    String name = isEmbedded() ? application.substring(CONNECTOR.length() + 1) : application;
    return new RelayStatus.Instance(name.equals(CONNECTOR) ? "a Connect task" : name, buckets);
  }

  @Override
  public String toString() {
    return instance().toString();
  }
}
