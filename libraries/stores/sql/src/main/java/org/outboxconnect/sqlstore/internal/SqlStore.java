package org.outboxconnect.sqlstore.internal;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import javax.sql.DataSource;
import org.outboxconnect.contract.internal.Hinted;
import org.outboxconnect.relay.internal.store.PendingErrors;
import org.outboxconnect.relay.store.OutboxStore;
import org.outboxconnect.relay.store.StoreException;
import org.outboxconnect.relay.store.StoreSession;
import org.outboxconnect.relay.store.StoreSettings;
import org.outboxconnect.sql.SqlFailure;
import org.outboxconnect.sql.internal.Installation;
import org.outboxconnect.sql.internal.Lanes;
import org.outboxconnect.sql.internal.Rehearsal;
import org.outboxconnect.sql.internal.Sql;
import org.outboxconnect.sql.internal.SqlDatabase;
import org.outboxconnect.sql.internal.Table;
import org.outboxconnect.storeadmin.Finding;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives the polling relay access to an outbox table in an SQL database. The relay works through a
 * session ({@link SqlSession}), which marks events as published by setting {@code published_at}.
 * Each session has a {@link Lease}. The aggregates are divided into groups called <i>buckets</i>,
 * and a lease is a claim to relay the events of some buckets. The lease is stored in the database,
 * and expires unless the session renews it.
 */
final class SqlStore implements OutboxStore {

  private static final Logger LOG = LoggerFactory.getLogger(SqlStore.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final int CONNECTION_ATTEMPTS = 4;

  final SqlDatabase database;
  final Table table;
  final String instance;
  final StoreSettings settings;

  /**
   * The IDs of this relay's earlier sessions that could not end their leases, and so still own
   * buckets. The next session ends those leases, so that it does not have to wait for them to
   * expire.
   */
  final Set<String> abandoned = ConcurrentHashMap.newKeySet();

  private final Set<Finding> reported = ConcurrentHashMap.newKeySet();
  private final PendingErrors pending = new PendingErrors();

  SqlStore(DataSource source, String instance, StoreSettings settings) {
    if (settings.listens()) {
      throw new IllegalArgumentException(
          "notify.enabled needs PostgreSQL. [Hint: remove it, and lower poll.max.interval.ms for a shorter delay]");
    }
    this.database = new SqlDatabase(source, TIMEOUT);
    this.table = Table.outbox(settings.table());
    this.instance = instance;
    this.settings = settings;
  }

  @Override
  public StoreSession open() throws StoreException {
    boolean hasLanes = check();
    Optional<Finding> rejected = call(new Rehearsal(table)::run);
    // Open no session if the database has rejected a trial run of the relay's statements. Report
    // the failure as transient, because any other kind of failure would keep an application with an
    // embedded relay from starting. That application should start, because it can still write
    // events.
    if (rejected.isPresent()) {
      // Close the idle connections, so that the next attempt reconnects. An operator may fix the
      // problem by changing a global server setting, and such a change applies only to new
      // connections.
      database.close();
      throw new StoreException(StoreException.Kind.TRANSIENT, rejected.get().message(), null);
    }
    return new SqlSession(this, hasLanes);
  }

  /**
   * Throws if the outbox is unusable. Returns whether the outbox has {@link Lanes}, which are the
   * columns and the index that let a relay read only its own buckets. They also let the relay skip
   * the events that cannot be sent yet.
   */
  boolean check() throws StoreException {
    Installation installation = new Installation(table, false);
    if (!call(sql -> sql.read(installation::isUsable))) {
      throw new StoreException(
          StoreException.Kind.UNUSABLE,
          "The database has no outbox [%s], or only a part of it. [Hint: run outboxctl install or SqlMigrator.migrateOutbox, or correct the setting table]"
              .formatted(table),
          null);
    }
    report(checkOnPrimary(installation));
    Optional<Finding> withoutLanes = call(installation::checkLanes);
    report(withoutLanes.stream().toList());
    return withoutLanes.isEmpty() && call(new Lanes(table)::exist);
  }

  /**
   * Checks the installation on a writable server. After a switchover, a pool can have many
   * connections to the former primary. This method therefore makes several attempts. An attempt
   * that finds a read-only server discards its connection, so that a later attempt can get a
   * connection to the new primary.
   */
  private List<Finding> checkOnPrimary(Installation installation) throws StoreException {
    for (int attempt = 1; ; attempt++) {
      try {
        return database.call(sql -> {
          List<Finding> findings = installation.check(sql);
          for (Finding finding : findings) {
            if (finding.rule().equals(Sql.READ_ONLY_RULE)) {
              throw new SQLException(finding.problem(), SqlFailure.READ_ONLY.sqlState());
            }
          }
          return findings;
        });
      } catch (SQLException e) {
        if (attempt == CONNECTION_ATTEMPTS || SqlFailure.of(e) != SqlFailure.READ_ONLY) {
          throw failureOf(e);
        }
      }
    }
  }

  /** Throws if a finding is an error, and logs each less severe finding once. */
  private void report(List<Finding> findings) throws StoreException {
    for (Finding finding : findings) {
      if (finding.isError()) {
        throw new StoreException(StoreException.Kind.UNUSABLE, finding.message(), null);
      } else if (reported.add(finding)) {
        LOG.warn("{}", finding.message());
      }
    }
  }

  <T> T call(SqlDatabase.Work<T> work) throws StoreException {
    try {
      return database.call(work);
    } catch (SQLException e) {
      throw failureOf(e);
    }
  }

  /**
   * Converts an SQL failure into the exception that the polling relay handles. An unknown error
   * counts as transient, because a retry cannot lose an event.
   */
  static StoreException failureOf(SQLException error) {
    SqlFailure failure = SqlFailure.of(error);
    StoreException.Kind kind =
        switch (failure) {
          case LOGIN -> StoreException.Kind.PERMANENT;
          case DENIED, MISSING_TABLE, MISSING_COLUMN -> StoreException.Kind.UNUSABLE;
          default ->
              "0A000".equals(error.getSQLState())
                  ? StoreException.Kind.PERMANENT
                  : StoreException.Kind.TRANSIENT;
        };
    return new StoreException(kind, Hinted.of(error).orHint(Sql.hint(failure)).message(), null);
  }

  @Override
  public void countError(String cause) {
    pending.error(cause);
  }

  @Override
  public void writeErrors() {
    pending.write(byTable -> {
      for (PendingErrors.Counts counts : byTable.values()) {
        updateState(
            sql ->
                "publish_errors = publish_errors + ?, last_error = ?, last_error_at = "
                    + sql.dialect().nowMicros(),
            List.of(counts.errors(), counts.cause()));
      }
    });
  }

  @Override
  public void post(String message) throws StoreException {
    updateState(sql -> "host_message = ?", List.of(message));
  }

  @Override
  public Optional<String> lastPost() throws StoreException {
    return call(sql ->
            sql.query(
                "SELECT host_message FROM %s WHERE host_message IS NOT NULL"
                    .formatted(table.with("state")),
                row -> row.getString(1)))
        .stream()
        .findFirst();
  }

  private void updateState(Function<Sql, String> assignments, List<?> parameters)
      throws StoreException {
    Table state = table.with("state");
    call(sql -> {
      if (sql.number("SELECT id FROM " + state).isEmpty()) {
        sql.insertIfAbsent("INSERT INTO %s (id, publish_errors) VALUES (1, 0)".formatted(state));
      }
      return sql.update("UPDATE %s SET %s".formatted(state, assignments.apply(sql)), parameters);
    });
  }

  @Override
  public void close() {
    database.close();
  }

  @Override
  public String toString() {
    return "%s in %s".formatted(table, database);
  }
}
