package org.outboxconnect.spring.internal;

import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;
import org.hibernate.Session;
import org.hibernate.SessionEventListener;
import org.hibernate.engine.spi.SessionImplementor;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.jdbc.UncategorizedSQLException;
import org.springframework.jdbc.datasource.ConnectionHandle;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.ConnectionProxy;
import org.springframework.jdbc.datasource.SimpleConnectionHandle;
import org.springframework.orm.jpa.EntityManagerFactoryInfo;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.ResourceTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * Runs an action before each statement of one transaction, whether the statement uses Spring's
 * connection or comes from Hibernate.
 *
 * <p>The hook never causes a physical connection to be opened before the application's first
 * statement, because the data source may be lazy. A lazy data source chooses its database only when
 * a physical connection is first needed, and the hook must not force that choice earlier.
 */
public final class StatementHook implements InvocationHandler, TransactionSynchronization {

  private static final Set<String> STATEMENTS =
      Set.of("createStatement", "prepareStatement", "prepareCall", "setSavepoint");
  private static final boolean HAS_HIBERNATE =
      ClassUtils.isPresent("org.hibernate.Session", StatementHook.class.getClassLoader())
          && ClassUtils.isPresent(
              "org.springframework.orm.jpa.EntityManagerHolder",
              StatementHook.class.getClassLoader());

  private final ConnectionHolder holder;
  private final ConnectionHandle original;
  private final ConnectionHandle handle;
  private final Action action;
  private final int order =
      LOWEST_PRECEDENCE - TransactionSynchronizationManager.getSynchronizations().size();
  private boolean hasEnded;

  /** What runs before a statement. */
  @FunctionalInterface
  public interface Action {
    /** Runs before a statement. Statements on the given connection do not call the action again. */
    void before(Connection connection) throws SQLException;
  }

  private StatementHook(
      ConnectionHolder holder, ConnectionHandle original, ConnectionHandle handle, Action action) {
    this.holder = holder;
    this.original = original;
    this.handle = handle;
    this.action = action;
  }

  /**
   * Installs the action in the manager's current transaction. It does nothing unless that
   * transaction has a connection of this data source.
   *
   * @param runsEarly whether to also run the action during this call, provided that Hibernate
   *     already has its connection. The hook does not see the statements in Hibernate's {@code
   *     Session.doWork}, so running the action at once is the only way to be sure that it precedes
   *     those statements.
   */
  public static void install(
      PlatformTransactionManager manager, DataSource source, Action action, boolean runsEarly) {
    install(manager, source, action, runsEarly, UnaryOperator.identity());
  }

  /** Installs the action, and passes all calls on to a view of the transaction's connection. */
  public static void install(
      PlatformTransactionManager manager,
      DataSource source,
      Action action,
      boolean runsEarly,
      UnaryOperator<ConnectionHandle> view) {
    if (!(TransactionSynchronizationManager.getResource(source) instanceof ConnectionHolder holder)
        || holder.getConnectionHandle() == null
        || !TransactionSynchronizationManager.isSynchronizationActive()) {
      return;
    }
    ConnectionHandle original = holder.getConnectionHandle();
    StatementHook hook = new StatementHook(holder, original, view.apply(original), action);
    SpringInternals.SET_CONNECTION.on(
        holder,
        Proxy.newProxyInstance(
            StatementHook.class.getClassLoader(), new Class<?>[] {ConnectionProxy.class}, hook));
    TransactionSynchronizationManager.registerSynchronization(hook);
    if (HAS_HIBERNATE && manager instanceof ResourceTransactionManager resources) {
      HibernateStatements.listen(resources, source, hook, runsEarly);
    }
  }

  /**
   * Checks that the hook works, and throws if it would miss statements. With Hibernate, it runs one
   * query in each database.
   */
  public static void verify(ListableBeanFactory beans) {
    SpringInternals.SET_CONNECTION.verify();
    if (HAS_HIBERNATE) {
      HibernateStatements.verify(beans);
    }
  }

  private void fire() throws SQLException {
    if (!hasEnded) {
      action.before(handle.getConnection());
    }
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // Calling equals on the proxy would recurse.
  public @Nullable Object invoke(
      Object proxy, Method method, @Nullable Object @Nullable [] arguments) throws Throwable {
    String name = method.getName();
    if (name.equals("hashCode")) {
      return System.identityHashCode(proxy);
    } else if (name.equals("equals")) {
      // The proxy must equal the original connection. If it did not, Spring would treat the
      // connection as unrelated to the transaction, and close it.
      return arguments != null
          && (proxy == arguments[0] || handle.getConnection().equals(arguments[0]));
    } else if (name.equals("getTargetConnection")) {
      return handle.getConnection();
    } else if (name.equals("close") && hasEnded) {
      // Ignore a close() that a transaction callback calls after the transaction has ended. The
      // transaction manager closes the original connection itself.
      return null;
    } else if (STATEMENTS.contains(name)) {
      fire();
    }
    try {
      return method.invoke(handle.getConnection(), arguments);
    } catch (InvocationTargetException e) {
      throw e.getTargetException();
    }
  }

  /**
   * Disables the hook and restores the original connection. The transaction manager must give the
   * original back to its data source, and not the proxy, because the data source may compare
   * connections by identity.
   */
  @Override
  public void afterCompletion(int status) {
    hasEnded = true;
    if (original instanceof SimpleConnectionHandle) {
      SpringInternals.SET_CONNECTION.on(holder, original.getConnection());
    }
  }

  /**
   * Makes Spring complete a transaction's hooks in reverse order of their installation. On
   * completion, each hook restores the connection that it has replaced. The hook that was installed
   * first has replaced the real connection, so it must be completed last.
   */
  @Override
  public int getOrder() {
    return order;
  }

  /**
   * Runs the hook before Hibernate's statements, which do not use Spring's connection holder. Only
   * this nested class needs Hibernate on the class path.
   */
  private static final class HibernateStatements implements SessionEventListener {
    private static final long serialVersionUID = 1L;

    private final transient Runnable beforeStatement;

    private HibernateStatements(Runnable beforeStatement) {
      this.beforeStatement = beforeStatement;
    }

    static void verify(ListableBeanFactory beans) {
      if (Singletons.anyMatch(
          beans, EntityManagerFactory.class, HibernateStatements::missesStatements)) {
        throw SpringInternals.broken("SessionEventListener.jdbcExecuteStatementStart");
      }
    }

    private static boolean missesStatements(EntityManagerFactory factory) {
      AtomicBoolean isSeen = new AtomicBoolean();
      try (EntityManager entities =
          factory instanceof EntityManagerFactoryInfo info
              ? info.createNativeEntityManager(null)
              : factory.createEntityManager()) {
        if (!(entities instanceof SessionImplementor session)) {
          return entities instanceof Session;
        }
        session.addEventListeners(new HibernateStatements(() -> isSeen.set(true)));
        entities.createNativeQuery("SELECT 1").getResultList();
        return !isSeen.get();
      }
    }

    static void listen(
        ResourceTransactionManager manager,
        DataSource source,
        StatementHook hook,
        boolean runsEarly) {
      if (TransactionSynchronizationManager.getResource(manager.getResourceFactory())
              instanceof EntityManagerHolder entities
          && entities.getEntityManager() instanceof SessionImplementor session
          && DataSources.of(manager).filter(source::equals).isPresent()) {
        session.addEventListeners(new HibernateStatements(() -> fire(hook)));
        try {
          // Run the action at once if Hibernate already has its connection. Do not run it if that
          // connection is a ConnectionProxy. The proxy may come from a lazy data source, and the
          // action would make that data source connect too early.
          if (runsEarly
              && session.getJdbcCoordinator().getLogicalConnection().isPhysicallyConnected()
              && !hook.handle.getConnection().isWrapperFor(ConnectionProxy.class)) {
            hook.fire();
          }
        } catch (SQLException broken) {
          // Ignore the failure, because the application's first statement reports it.
        }
      }
    }

    private static void fire(StatementHook hook) {
      try {
        hook.fire();
      } catch (SQLException e) {
        throw new UncategorizedSQLException("Outbox", null, e);
      }
    }

    @Override
    public void jdbcExecuteStatementStart() {
      beforeStatement.run();
    }

    @Override
    public void jdbcExecuteBatchStart() {
      jdbcExecuteStatementStart();
    }
  }
}
