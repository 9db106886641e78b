package org.outboxconnect.spring.internal.publish;

import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.hibernate.engine.spi.SessionImplementor;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.orm.jpa.EntityManagerFactoryInfo;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * Commits a write outside Spring's transactions. It prefers an idle connection that the thread
 * already holds, because threads that each wait for a second one can exhaust the pool.
 */
final class SeparateTransaction {
  private static final boolean HAS_HIBERNATE =
      ClassUtils.isPresent("org.hibernate.Session", SeparateTransaction.class.getClassLoader())
          && ClassUtils.isPresent(
              "org.springframework.orm.jpa.EntityManagerHolder",
              SeparateTransaction.class.getClassLoader());

  private SeparateTransaction() {}

  static void run(DataSource source, JdbcOutbox.Action write) throws SQLException {
    boolean isReadOnly = TransactionSynchronizationManager.isCurrentTransactionReadOnly();
    Connection idle = isReadOnly ? null : idleConnection(source);
    if (idle != null && !idle.isClosed() && !idle.isReadOnly()) {
      commit(idle, write);
      return;
    }
    TransactionSynchronizationManager.setCurrentTransactionReadOnly(
        false); // a router may choose a replica by it
    try (Connection connection = source.getConnection()) {
      commit(connection, write);
    } finally {
      TransactionSynchronizationManager.setCurrentTransactionReadOnly(isReadOnly);
    }
  }

  private static @Nullable Connection idleConnection(DataSource source) throws SQLException {
    boolean isOutside = !TransactionSynchronizationManager.isActualTransactionActive();
    if (TransactionSynchronizationManager.getResource(source) instanceof ConnectionHolder holder
        && holder.getConnectionHandle() != null) {
      return TransactionTracker.hasJustReleased(holder)
              || (isOutside && holder.getConnection().getAutoCommit())
          ? holder.getConnection()
          : null;
    }
    return isOutside && HAS_HIBERNATE ? OpenSession.connection(source) : null;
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

  /** With open-in-view, a request keeps its connection between transactions. */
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
