package org.outboxconnect.postgresql.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.contract.internal.postgresql.Installations;
import org.outboxconnect.contract.internal.postgresql.SessionSettings;
import org.outboxconnect.relay.internal.store.PendingErrors;

/**
 * Collects a task's publish errors and quarantined events for {@code outbox_status}. Counting
 * happens in memory, and never blocks. A separate thread calls {@link #write()} to store the sums
 * in the database. Each write opens its own connection, and closes it afterwards.
 */
public final class Reports extends PendingErrors {

  private static final int NETWORK_TIMEOUT_MILLIS = 10_000;

  /**
   * The settings of the connection that writes the counts. Its lock timeout is shorter than
   * PostgreSQL's {@code deadlock_timeout}, in order to protect the relay's transactions. Suppose
   * that this connection and a transaction of the relay block each other. This connection then
   * times out before PostgreSQL detects the deadlock, so PostgreSQL does not abort the relay's
   * transaction.
   */
  private static final SessionSettings SESSION =
      SessionSettings.BOOKKEEPING
          .with("application_name", "outbox-reports")
          .with("lock_timeout", Jdbc.PERIODIC_LOCK_TIMEOUT);

  /**
   * Finds the schemas that have the function {@code outbox_relay_report}, which stores the counts.
   * The query checks the function's owner, because any role could create a function with this name.
   */
  private static final String HOMES =
      """
      SELECT DISTINCT pronamespace::regnamespace::text FROM pg_proc
      WHERE proname = 'outbox_relay_report' AND %s
        AND (EXISTS (SELECT FROM pg_roles AS owner WHERE rolname ~ '^outbox_owner(_|$)' AND pg_has_role(proowner, owner.oid, 'MEMBER'))
             OR proowner = (SELECT relowner FROM pg_class WHERE oid = ?::bigint::oid))
        AND has_function_privilege(oid, 'EXECUTE') AND has_schema_privilege(pronamespace, 'USAGE')
      """
          .formatted(Installations.CONTAIN_FUNCTION);

  private static final String REPORT =
      """
      SELECT %s.outbox_relay_report(
        coalesce(min(class.oid), ?::bigint::oid)::regclass, CASE count(*) WHEN 0 THEN ?::text END,
        ?::integer, ?::text, ?::integer)
      FROM pg_class AS class JOIN pg_namespace AS home ON home.oid = relnamespace
      WHERE relkind IN ('r', 'p') AND nspname || '.' || relname = ?
      """;

  private final Connections connections;
  private final @Nullable String slot;
  private volatile long outbox;

  /**
   * Creates a collector without connecting.
   *
   * @param slot the slot of a CDC relay. The counts belong to the outboxes that use this slot. The
   *     polling relay passes null, and names its outbox with {@link #setOutbox} instead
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
   * Writes the pending counts. It never throws: counts that cannot be written stay for the next
   * call.
   */
  public void write() {
    write(this::store);
  }

  private void store(Map<String, Counts> byTable) throws SQLException {
    try (Connection connection = connections.open()) {
      connection.setNetworkTimeout(Runnable::run, NETWORK_TIMEOUT_MILLIS);
      SESSION.apply(connection);
      List<String> homes = Jdbc.texts(connection, HOMES, outbox);
      connection.setAutoCommit(false);
      for (Map.Entry<String, Counts> entry : byTable.entrySet()) {
        Counts counts = entry.getValue();
        for (String home : homes) {
          Queries.run(
              connection,
              REPORT.formatted(home),
              outbox,
              slot,
              counts.errors(),
              counts.cause(),
              counts.quarantined(),
              entry.getKey());
        }
      }
      connection.commit();
    }
  }
}
