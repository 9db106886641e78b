package org.outboxconnect.postgresql.internal;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.postgresql.SessionSettings;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects a task's publish errors and quarantined events for {@code outbox_status}. Counting never
 * blocks. Another thread writes the sums, on a connection that exists only for that moment.
 */
public final class Reports {

  private static final Logger LOG = LoggerFactory.getLogger(Reports.class);
  private static final int NETWORK_TIMEOUT_MILLIS = 10_000;

  /** The key for the task's own outbox, or for all outboxes of its slot. */
  private static final String OWN = "";

  /** Any role can invent names, as the prefix of a logical decoding message. */
  private static final int MAX_NAMES = 1_000;

  /** The lock timeout is below deadlock_timeout, so that the relay never loses against a report. */
  private static final SessionSettings SESSION =
      SessionSettings.BOOKKEEPING
          .with("application_name", "outbox-reports")
          .with("lock_timeout", "500ms");

  /** The owner is checked because any role could create a function with this name. */
  private static final String HOMES =
      """
      SELECT DISTINCT pronamespace::regnamespace::text FROM pg_proc
      WHERE proname = 'outbox_relay_report'
        AND (EXISTS (SELECT FROM pg_roles AS owner WHERE rolname ~ '^outbox_owner(_|$)' AND pg_has_role(proowner, owner.oid, 'MEMBER'))
             OR proowner = (SELECT relowner FROM pg_class WHERE oid = ?::bigint::oid))
        AND has_function_privilege(oid, 'EXECUTE') AND has_schema_privilege(pronamespace, 'USAGE')
      """;

  private static final String REPORT =
      """
      SELECT %s.outbox_relay_report(
        coalesce(min(class.oid), ?::bigint::oid)::regclass, CASE count(*) WHEN 0 THEN ?::text END,
        ?::integer, ?::text, ?::integer)
      FROM pg_class AS class JOIN pg_namespace AS home ON home.oid = relnamespace
      WHERE relkind IN ('r', 'p') AND nspname || '.' || relname = ?
      """;

  private record Counts(int errors, String cause, int quarantined) {
    Counts plus(Counts later) {
      return new Counts(
          errors + later.errors,
          later.errors > 0 ? later.cause : cause,
          quarantined + later.quarantined);
    }
  }

  private final Connections connections;
  private final @Nullable String slot;
  private final Map<String, Counts> pending = new ConcurrentHashMap<>();
  private volatile long outbox;
  private boolean isFailing;

  /**
   * Does not connect yet.
   *
   * @param slot null for the polling relay, which calls {@link #setOutbox}
   */
  public Reports(Connections connections, @Nullable String slot) {
    this.connections = connections;
    this.slot = slot;
  }

  /** Sets the OID of the table that the task relays. */
  public void setOutbox(long oid) {
    outbox = oid;
  }

  /**
   * Counts a publish error.
   *
   * @param cause without payload or secret
   */
  public void error(String cause) {
    pending.merge(OWN, new Counts(1, cause, 0), Counts::plus);
  }

  /** Counts an event of the table {@code schema.table}, or of an unknown one. */
  public void quarantined(@Nullable String table) {
    String key = table == null || pending.size() > MAX_NAMES ? OWN : table;
    pending.merge(key, new Counts(0, "", 1), Counts::plus);
  }

  /** Never throws. What cannot be written stays for the next call. */
  public synchronized void write() {
    if (pending.isEmpty()) {
      return;
    }
    try (Connection connection = connections.open()) {
      connection.setNetworkTimeout(Runnable::run, NETWORK_TIMEOUT_MILLIS);
      SESSION.apply(connection);
      List<String> homes = homes(connection);
      connection.setAutoCommit(false);
      Map<String, Counts> written = Map.copyOf(pending);
      for (Map.Entry<String, Counts> entry : written.entrySet()) {
        for (String home : homes) {
          write(connection, home, entry.getKey(), entry.getValue());
        }
      }
      connection.commit();
      written.forEach(this::subtract);
      isFailing = false;
    } catch (SQLException | RuntimeException e) {
      if (!isFailing) {
        LOG.warn(
            "Cannot report publish errors and quarantined events to outbox_status. Delivery is not affected. Retrying: {}",
            e.getMessage());
      }
      isFailing = true;
    }
  }

  private void write(Connection connection, String home, String table, Counts counts)
      throws SQLException {
    try (PreparedStatement report = connection.prepareStatement(REPORT.formatted(home))) {
      report.setLong(1, outbox);
      report.setString(2, slot);
      report.setInt(3, counts.errors);
      report.setString(4, counts.cause);
      report.setInt(5, counts.quarantined);
      report.setString(6, table);
      report.execute();
    }
  }

  private void subtract(String table, Counts written) {
    pending.computeIfPresent(
        table,
        (key, now) ->
            now.equals(written)
                ? null
                : new Counts(
                    now.errors - written.errors, now.cause, now.quarantined - written.quarantined));
  }

  /** Empty for the released schema, which has nowhere to report to. */
  private List<String> homes(Connection connection) throws SQLException {
    return Jdbc.texts(connection, HOMES, outbox);
  }
}
