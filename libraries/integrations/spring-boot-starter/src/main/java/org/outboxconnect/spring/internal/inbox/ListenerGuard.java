package org.outboxconnect.spring.internal.inbox;

import static org.springframework.transaction.TransactionDefinition.ISOLATION_DEFAULT;
import static org.springframework.transaction.TransactionDefinition.ISOLATION_REPEATABLE_READ;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.spring.internal.DataSources;
import org.outboxconnect.sql.SqlMigrator;
import org.springframework.jdbc.UncategorizedSQLException;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Makes an inbox listener fail if the listener requests something that its transaction cannot
 * provide. An inbox listener is an application method that applies events.
 *
 * <p>The Spring Boot starter begins the listener's transaction and inserts the event's inbox row
 * before it calls the listener. It is then too late for the listener to request a stricter
 * isolation level, or to select another database of a routing data source. It is also too late to
 * lock a table before the transaction's snapshot is taken. Without this guard, such requests would
 * be silently ignored.
 */
final class ListenerGuard {

  /**
   * Finds the tables that this transaction has locked with LOCK TABLE. DDL statements take the same
   * kinds of lock, so the query excludes the tables that this transaction has changed with DDL. DDL
   * writes the table's row in {@code pg_class}, and {@code age(xmin)} is zero or less for a row
   * that this transaction has written. The query therefore requires a positive age.
   */
  private static final String HAS_LOCKED_TABLE =
      """
      SELECT FROM pg_catalog.pg_locks JOIN pg_catalog.pg_class AS class ON class.oid = relation
      WHERE pid = pg_catalog.pg_backend_pid() AND locktype = 'relation' AND pg_catalog.age(class.xmin) > 0
        AND relkind IN ('r', 'p') AND relpersistence <> 't'
        AND mode IN ('ShareLock', 'ShareRowExclusiveLock', 'ExclusiveLock', 'AccessExclusiveLock')\
      """;

  // The listener call that is running on this thread. The ThreadLocal is not static, because each
  // application context needs its own. It does not leak, because its value is removed after use.
  @SuppressWarnings("ThreadLocalUsage")
  private final ThreadLocal<@Nullable Call> running = new ThreadLocal<>();

  private final Map<DataSource, Integer> defaultIsolations = new ConcurrentHashMap<>();
  private final Set<String> logged = ConcurrentHashMap.newKeySet();

  private static final class Call {
    final DataSource source;
    final @Nullable Object transaction;
    final Connection connection;
    final ListenerTransaction declared;

    /**
     * The routing data source that the guard watches; null if there is none to watch. The guard
     * fails the listener if the listener makes this router select another database during the call.
     *
     * <p>If the listener has its own {@code @Transactional}, the guard stops watching at the
     * listener's first SQL statement, and sets this field to null. The reason is that the inbox
     * makes no difference from then on. Without an inbox, the first statement would also bind the
     * listener's transaction to one database, so a later change of the router's lookup key would be
     * ignored too.
     */
    @Nullable AbstractRoutingDataSource router;

    final Optional<Object> target;

    /**
     * The exception that the guard has thrown during this call; null if it has thrown none. The
     * guard throws it again after the listener returns, so the event fails even if the listener has
     * caught the exception.
     */
    @Nullable RuntimeException refusal;

    Call(DataSource source, Connection connection, ListenerTransaction declared) {
      this.source = source;
      this.transaction = TransactionSynchronizationManager.getResource(source);
      this.connection = connection;
      this.declared = declared;
      Optional<AbstractRoutingDataSource> found =
          DataSources.router(source)
              .filter(
                  any -> !declared.isDeclared() || source instanceof LazyConnectionDataSourceProxy);
      this.target = found.flatMap(DataSources::currentTarget);
      // Ask the router for its target a second time, and do not watch the router if the answers
      // differ. A router that balances load chooses another target each time, which the guard would
      // mistake for a change by the listener.
      this.router =
          found.filter(each -> DataSources.currentTarget(each).equals(target)).orElse(null);
    }
  }

  /** Calls a listener in the open inbox transaction. */
  void run(
      DataSource source, Connection connection, ListenerTransaction declared, Callable<?> listener)
      throws Exception {
    Call call = new Call(source, connection, declared);
    running.set(call);
    try {
      listener.call();
    } finally {
      running.remove();
    }
    if (call.refusal != null) {
      throw call.refusal;
    }
    if (!SqlMigrator.supports(connection)) {
      requireNoTableLock(source, connection, declared.isolation());
    }
  }

  /**
   * Checks the database and the isolation level that a {@code @Transactional} method or a {@code
   * TransactionTemplate} requests. {@link JoinObserver} calls this before the method or template
   * joins the current transaction of its data source.
   */
  void beforeJoining(
      Supplier<Optional<DataSource>> source, TransactionDefinition wanted, Supplier<String> name) {
    Call call = running.get();
    if (call == null
        || (call.router == null && wanted.getIsolationLevel() == ISOLATION_DEFAULT)
        || !ListenerTransaction.joins(wanted)
        || !source.get().equals(Optional.of(call.source))
        || !Objects.equals(
            call.transaction, TransactionSynchronizationManager.getResource(call.source))) {
      return;
    }
    if (!call.declared.isDeclared()) {
      requireSameDatabase(call);
    }
    if (wanted.getIsolationLevel() != ISOLATION_DEFAULT) {
      requireIsolation(call, wanted.getIsolationLevel(), name.get());
    }
  }

  void beforeStatement() {
    Call call = running.get();
    if (call != null) {
      requireSameDatabase(call);
      call.router = call.declared.isDeclared() ? null : call.router;
    }
  }

  private void requireSameDatabase(Call call) {
    if (call.router != null && !DataSources.currentTarget(call.router).equals(call.target)) {
      throw refuse(
          "An inbox listener has selected another database of the routing DataSource, but its transaction has already begun. [Hint: select the database in a MessageContext bean, see docs/guides/tenants.md; to read elsewhere, use a method with propagation REQUIRES_NEW]");
    }
  }

  private void requireIsolation(Call call, int wanted, String name) {
    int actual = call.declared.isolation();
    try {
      actual = actual == ISOLATION_DEFAULT ? call.connection.getTransactionIsolation() : actual;
    } catch (SQLException e) {
      throw new UncategorizedSQLException("Outbox", null, e);
    }
    String problem =
        "%s asks for isolation %s, but joins the transaction of an inbox listener, which has %s. [Hint: put @Transactional(isolation = %2$s) on the listener method]"
            .formatted(name, nameOf(wanted), nameOf(actual));
    if (wanted > actual) {
      throw refuse(problem);
    } else if (wanted < actual && logged.add(problem)) {
      LogFactory.getLog(getClass()).warn(problem);
    }
  }

  private static String nameOf(int level) {
    return Arrays.stream(Isolation.values())
        .filter(each -> each.value() == level)
        .map(Isolation::name)
        .findFirst()
        .orElse(Integer.toString(level));
  }

  /**
   * Refuses a listener that has locked a table at REPEATABLE READ or above. On PostgreSQL, the
   * insert into the inbox takes the transaction's snapshot before the listener runs. The snapshot
   * is therefore older than the lock, and the listener could read outdated rows despite the lock.
   */
  private void requireNoTableLock(DataSource source, Connection connection, int declared)
      throws SQLException {
    if (declared == ISOLATION_DEFAULT && !defaultIsolations.containsKey(source)) {
      defaultIsolations.put(source, connection.getTransactionIsolation());
    }
    if ((declared == ISOLATION_DEFAULT ? defaultIsolations.getOrDefault(source, 0) : declared)
        < ISOLATION_REPEATABLE_READ) {
      return;
    }
    if (!Queries.query(connection, HAS_LOCKED_TABLE, row -> true).isEmpty()) {
      throw refuse(
          "An inbox listener has run LOCK TABLE at REPEATABLE READ or SERIALIZABLE, so it may have read rows from before the lock. [Hint: use isolation READ_COMMITTED with the lock, or SERIALIZABLE without it]");
    }
  }

  /**
   * Creates the exception for a problem, and stores it in the running call. This method also logs
   * each message once, because the consumer logs only the types of exceptions, not their messages.
   * Logging this message is safe, because it contains no payload.
   */
  private IllegalTransactionStateException refuse(String problem) {
    if (logged.add(problem)) {
      LogFactory.getLog(getClass()).error(problem);
    }
    IllegalTransactionStateException refusal = new IllegalTransactionStateException(problem);
    Call call = running.get();
    if (call != null) {
      call.refusal = refusal;
    }
    return refusal;
  }
}
