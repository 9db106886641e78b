package org.outboxconnect.spring.internal.publish;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.apache.commons.logging.LogFactory;
import org.hibernate.engine.spi.SessionImplementor;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.internal.CallSites;
import org.outboxconnect.spring.internal.DataSources;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.jdbc.metadata.DataSourcePoolMetadata;
import org.springframework.boot.jdbc.metadata.DataSourcePoolMetadataProvider;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.orm.jpa.EntityManagerFactoryInfo;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Commits a write in a JDBC transaction of its own, which Spring does not manage. The outbox uses
 * this class to store a Kafka send that cannot join a Spring transaction.
 *
 * <p>Threads that each hold a connection and wait for a second one can exhaust the pool. So if the
 * thread already holds a connection that is not in a transaction, this class uses that connection
 * instead of taking a second one.
 */
final class SeparateTransaction {
  private static final String HINT =
      "A transaction that waits for a send on another thread keeps its own connection meanwhile. [Hint: send in a writable transaction, which needs no second connection, or make the pool larger than the number of threads that do this]";

  private final ObjectProvider<DataSourcePoolMetadataProvider> pools;
  private final AtomicBoolean hasWarned = new AtomicBoolean();

  /**
   * The number of connections that threads hold while they wait in {@link #borrow} for an
   * additional connection.
   */
  private final AtomicInteger heldByWaiters = new AtomicInteger();

  SeparateTransaction(ObjectProvider<DataSourcePoolMetadataProvider> pools) {
    this.pools = pools;
  }

  void run(DataSource source, JdbcOutbox.Action write) throws SQLException {
    boolean isReadOnly = TransactionSynchronizationManager.isCurrentTransactionReadOnly();
    Connection idle = isReadOnly ? null : idleConnection(source);
    if (idle != null && isWritable(idle)) {
      commit(idle, write);
      return;
    }
    // Clear Spring's read-only flag during the write, because a routing data source may choose a
    // read replica if that flag is set.
    TransactionSynchronizationManager.setCurrentTransactionReadOnly(false);
    try (Connection connection = borrow(source)) {
      commit(connection, write);
    } finally {
      TransactionSynchronizationManager.setCurrentTransactionReadOnly(isReadOnly);
    }
  }

  /**
   * Takes a connection from the pool, in addition to any that this thread already holds.
   *
   * <p>The pool is deadlocked if all its connections belong to threads that wait for an additional
   * connection. If this thread would cause that deadlock by waiting too, this method throws instead
   * of waiting. The calling thread can then release its connections, so that the other threads can
   * continue.
   */
  private Connection borrow(DataSource source) throws SQLException {
    int held = heldConnections(source);
    try {
      int blocked = heldByWaiters.addAndGet(held);
      int size = held == 0 ? 0 : poolSize(source);
      if (size > 0 && blocked >= size) {
        throw new SQLTransientConnectionException(
            "all " + size + " connections belong to threads that wait for a second one", "08001");
      }
      warnIfExhausted(source);
      return source.getConnection();
    } catch (SQLTransientConnectionException e) {
      throw new SQLTransientConnectionException(
          "Cannot store the record in a transaction of its own: %s. %s"
              .formatted(e.getMessage(), HINT),
          e.getSQLState(),
          e);
    } finally {
      heldByWaiters.addAndGet(-held);
    }
  }

  /**
   * Warns once if the whole pool is in use. The pool itself reports the shortage only after its
   * timeout. By then, the code that waits for the send may have given up, and would not see that
   * error.
   */
  private void warnIfExhausted(DataSource source) {
    if (!hasWarned.get()
        && poolOf(source).map(DataSourcePoolMetadata::getUsage).orElse(0f) >= 1
        && !hasWarned.getAndSet(true)) {
      LogFactory.getLog(SeparateTransaction.class)
          .warn(
              "The send of %s needs a connection of its own, but the whole pool is in use. This is logged once. %s"
                  .formatted(CallSites.current().orElse("Spring"), HINT));
    }
  }

  /** Returns the pool's maximum size, which is not positive if it is unknown or unlimited. */
  private int poolSize(DataSource source) {
    return poolOf(source).map(DataSourcePoolMetadata::getMax).orElse(0);
  }

  private Optional<DataSourcePoolMetadata> poolOf(DataSource source) {
    return pools.stream()
        .map(provider -> provider.getDataSourcePoolMetadata(source))
        .filter(Objects::nonNull)
        .findFirst();
  }

  /**
   * Counts the connections of this data source that the thread holds. The result is 0 for a routing
   * data source or a {@link LazyConnectionDataSourceProxy}. A routing data source hides which pool
   * a connection is from, and the proxy hides whether a connection has been taken from the pool
   * yet.
   */
  private static int heldConnections(DataSource source) {
    if (DataSources.router(source).isPresent()
        || DataSources.unwrap(source, LazyConnectionDataSourceProxy.class).isPresent()) {
      return 0;
    }
    boolean hasOwn =
        TransactionSynchronizationManager.getResource(source) instanceof ConnectionHolder holder
            && holder.getConnectionHandle() != null
            && TransactionTracker.ownerOf(holder).isEmpty();
    return (hasOwn ? 1 : 0)
        + (int) TransactionTracker.all().filter(each -> each.holdsConnectionOf(source)).count();
  }

  private static boolean isWritable(Connection connection) {
    try {
      return !connection.isClosed() && !connection.isReadOnly();
    } catch (SQLException busy) {
      // Treat the connection as unusable. MySQL's driver answers isReadOnly() by querying the
      // server, and that query fails while the connection is streaming a result.
      return false;
    }
  }

  private static @Nullable Connection idleConnection(DataSource source) throws SQLException {
    boolean isOutside = !TransactionSynchronizationManager.isActualTransactionActive();
    if (TransactionSynchronizationManager.getResource(source) instanceof ConnectionHolder holder
        && holder.getConnectionHandle() != null) {
      return TransactionTracker.ownerOf(holder).filter(Tracked::hasReleased).isPresent()
              || (isOutside && holder.getConnection().getAutoCommit())
          ? holder.getConnection()
          : null;
    }
    return isOutside && TransactionTracker.HAS_HIBERNATE ? OpenSession.connection(source) : null;
  }

  private static void commit(Connection connection, JdbcOutbox.Action write) throws SQLException {
    boolean autoCommit = connection.getAutoCommit();
    connection.setAutoCommit(false);
    try {
      write.on(connection);
      connection.commit();
    } catch (SQLException | RuntimeException | Error e) {
      try {
        connection.rollback();
        connection.setAutoCommit(autoCommit);
      } catch (SQLException broken) {
        e.addSuppressed(broken);
      }
      throw e;
    }
    connection.setAutoCommit(autoCommit);
  }

  /**
   * Finds the idle connection of an open Hibernate session. With {@code spring.jpa.open-in-view}, a
   * web request keeps its connection between transactions.
   */
  private static final class OpenSession {
    static @Nullable Connection connection(DataSource source) {
      for (var resource : TransactionSynchronizationManager.getResourceMap().entrySet()) {
        if (resource.getKey() instanceof EntityManagerFactoryInfo factory
            && source.equals(factory.getDataSource())
            && resource.getValue() instanceof EntityManagerHolder holder
            && holder.getEntityManager().isOpen()
            && holder.getEntityManager().getDelegate() instanceof SessionImplementor session
            && !session.isTransactionInProgress()
            && session.getJdbcCoordinator().getLogicalConnection().isPhysicallyConnected()) {
          return session.getJdbcCoordinator().getLogicalConnection().getPhysicalConnection();
        }
      }
      return null;
    }
  }
}
