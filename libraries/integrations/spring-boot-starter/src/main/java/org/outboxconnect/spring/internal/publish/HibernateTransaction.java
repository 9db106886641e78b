package org.outboxconnect.spring.internal.publish;

import static org.hibernate.resource.transaction.spi.TransactionStatus.FAILED_COMMIT;
import static org.hibernate.resource.transaction.spi.TransactionStatus.FAILED_ROLLBACK;

import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.resource.jdbc.spi.LogicalConnectionImplementor;
import org.hibernate.resource.jdbc.spi.PhysicalJdbcTransaction;
import org.hibernate.resource.transaction.spi.TransactionCoordinator;
import org.hibernate.resource.transaction.spi.TransactionObserver;
import org.hibernate.resource.transaction.spi.TransactionStatus;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.ConnectionHandle;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.ResourceTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Observes Hibernate's side of a Spring transaction. During Spring's commit, Hibernate flushes the
 * session and runs callbacks of its own before it commits. After the flush and the callbacks, but
 * still before Hibernate commits, this class runs the <i>last check</i>. That check first writes
 * the events that have waited for the flush, and throws if the transaction must not commit, for
 * example because one of the transaction's events could not be written.
 *
 * <p>This class also notes whether the transaction has committed or rolled back. The class needs
 * Hibernate on the class path.
 */
final class HibernateTransaction implements TransactionObserver {
  private final SessionImplementor session;
  private final TransactionCoordinator coordinator;
  private final LogicalConnectionImplementor connection;
  private final PhysicalJdbcTransaction physical;
  private final Runnable lastCheck;
  private final Runnable afterRollback;
  private @Nullable HibernateConnection watched;
  boolean hasRolledBack;

  private HibernateTransaction(
      SessionImplementor session, Runnable lastCheck, Runnable afterRollback) {
    this.session = session;
    this.coordinator = session.getTransactionCoordinator();
    this.connection = session.getJdbcCoordinator().getLogicalConnection();
    this.physical = connection.getPhysicalJdbcTransaction();
    this.lastCheck = lastCheck;
    this.afterRollback = afterRollback;
  }

  /**
   * Starts to observe the transaction that the manager has just begun. Returns null if that
   * transaction is not run by Hibernate.
   */
  static @Nullable HibernateTransaction of(
      PlatformTransactionManager manager, Runnable lastCheck, Runnable afterRollback) {
    if (manager instanceof ResourceTransactionManager resources
        && TransactionSynchronizationManager.getResource(resources.getResourceFactory())
            instanceof EntityManagerHolder holder
        && holder.getEntityManager().getDelegate() instanceof SessionImplementor session) {
      HibernateTransaction transaction =
          new HibernateTransaction(session, lastCheck, afterRollback);
      if (transaction.isOpen()) {
        transaction.coordinator.addObserver(transaction);
        return transaction;
      }
    }
    return null;
  }

  boolean isOpen() {
    return physical
        .getStatus()
        .isOneOf(TransactionStatus.ACTIVE, TransactionStatus.MARKED_ROLLBACK);
  }

  /**
   * Whether the transaction has ended cleanly. It is false after a failed commit or rollback,
   * because the connection's state is then unknown.
   */
  boolean hasEnded() {
    return !isOpen() && physical.getStatus().isNotOneOf(FAILED_COMMIT, FAILED_ROLLBACK);
  }

  boolean isConnected() {
    return connection.isPhysicallyConnected();
  }

  /** Makes Hibernate and Spring's handle of its connection use a {@link WatchedConnection}. */
  ConnectionHandle watch(ConnectionHandle handle, DeferredSends sends) {
    HibernateConnection own =
        new HibernateConnection(session, target -> WatchedConnection.of(target, sends));
    watched = own;
    return () -> {
      own.connect();
      return handle.getConnection();
    };
  }

  boolean isWatched() {
    return watched != null && watched.isReplaced();
  }

  /**
   * Stops observing Hibernate's session. This is necessary because the session outlives the
   * transaction if the application uses {@code spring.jpa.open-in-view}.
   */
  void detach() {
    coordinator.removeObserver(this);
    if (watched != null) {
      watched.restore();
    }
  }

  /**
   * Runs the last check of whether the transaction may commit (see {@link Tracked}), after the
   * flush and all of Hibernate's callbacks. An exception from the check rolls the transaction back.
   */
  @Override
  public void beforeCompletion() {
    lastCheck.run();
  }

  @Override
  public void afterBegin() {}

  @Override
  public void afterCompletion(boolean successful, boolean delayed) {
    hasRolledBack = !successful;
    if (hasRolledBack) {
      afterRollback.run();
    }
  }
}
