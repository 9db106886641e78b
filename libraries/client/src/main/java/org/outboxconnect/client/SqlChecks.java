package org.outboxconnect.client;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.outboxconnect.sql.SqlFailure;
import org.outboxconnect.sql.internal.Sql;
import org.outboxconnect.sql.internal.Table;
import org.outboxconnect.storeadmin.Finding;

/**
 * Checks an outbox or inbox table on a database other than PostgreSQL. It refuses a table or server
 * that cannot keep the delivery guarantees, such as a table without transactions, and logs each
 * lesser risk once. It checks each database on first use, and repeats the check every ten seconds
 * while the database is in use. Thread-safe.
 */
final class SqlChecks {

  private static final Logger LOG = System.getLogger(SqlChecks.class.getName());
  private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final Set<String> checked = ConcurrentHashMap.newKeySet();
  private final Set<Finding> reported = ConcurrentHashMap.newKeySet();
  private volatile long expiresAt = System.nanoTime();

  /**
   * An additional check that the caller supplies. It runs after the built-in checks have passed,
   * and may write to the table.
   */
  interface Probe {
    void run() throws SQLException;
  }

  void requireSound(Sql sql, Table table, String what, Probe probe) throws SQLException {
    if (System.nanoTime() - expiresAt >= 0) {
      checked.clear();
      expiresAt = System.nanoTime() + INTERVAL_NANOS;
    }
    String database = sql.connection().getMetaData().getURL() + " " + sql.connection().getCatalog();
    if (checked.contains(database)) {
      return;
    }
    for (Finding finding : sql.dialect().check(sql.connection(), List.of(table.toString()))) {
      // Fail if the server is read-only. Waiting for the insert to fail is not enough, because a
      // read-only server still accepts the inserts of an administrator's account.
      if (finding.rule().equals(Sql.READ_ONLY_RULE)) {
        throw new SQLException(finding.problem(), SqlFailure.READ_ONLY.sqlState());
      } else if (finding.isError()) {
        throw SqlRefusal.refuse(sql.connection(), what, finding.message());
      } else if (reported.add(finding)) {
        LOG.log(Level.WARNING, finding.message());
      }
    }
    probe.run();
    checked.add(database);
  }
}
