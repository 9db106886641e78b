package org.outboxconnect.spring.internal.publish;

import java.lang.ref.WeakReference;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.spring.internal.DataSources;
import org.outboxconnect.spring.internal.StatementHook;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.core.Ordered;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Follows the transactions of every transaction manager bean. After a commit or rollback, Spring
 * still hands out the old connection to callbacks, and what they write on it is lost or commits
 * separately. The driver cannot tell, so the end of each transaction is recorded here.
 */
final class TransactionTracker implements BeanPostProcessor {

  /** The last transaction of this thread that has committed or rolled back. */
  private static final ThreadLocal<WeakReference<Tracked>> LAST_ENDED =
      ThreadLocal.withInitial(() -> new WeakReference<>(null));

  /** The outbox's data source, once its database is known not to be PostgreSQL. */
  private volatile @Nullable DataSource guarded;

  /** The outbox's data source, if it is a lazy proxy over a router. */
  private volatile @Nullable DataSource lazilyRouted;

  private final class Listener implements TransactionExecutionListener {
    private final PlatformTransactionManager manager;
    private final Map<TransactionExecution, UnexpectedRollbackException> refused =
        new ConcurrentHashMap<>();

    Listener(PlatformTransactionManager manager) {
      this.manager = manager;
    }

    /** A rollback to an earlier savepoint would remove the guard's. */
    @Override
    public void beforeBegin(TransactionExecution transaction) {
      if (transaction.isNested()) {
        tracked().forEach(Tracked::markNow);
      }
    }

    @Override
    public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
      if (failure == null
          && transaction.isNewTransaction()
          && TransactionSynchronizationManager.isSynchronizationActive()) {
        Tracked tracked = new Tracked(transaction, manager);
        TransactionSynchronizationManager.registerSynchronization(tracked);
        DataSource dataSource = guarded;
        if (dataSource != null
            && !transaction.isReadOnly()
            && TransactionSynchronizationManager.hasResource(dataSource)) {
          tracked.guarded = dataSource;
          StatementHook.install(manager, dataSource, tracked.guard::mark, true);
        }
        DataSource lazy = lazilyRouted;
        if (lazy != null && !transaction.isReadOnly()) {
          RouteGuard route = new RouteGuard(DataSources.router(lazy).orElseThrow());
          tracked.route = route;
          StatementHook.install(manager, lazy, unused -> route.beforeStatement(), false);
        }
      }
    }

    /** Runs after all BEFORE_COMMIT callbacks. What it throws rolls the transaction back. */
    @Override
    public void beforeCommit(TransactionExecution transaction) {
      tracked()
          .filter(each -> each.transaction.equals(transaction))
          .forEach(
              each -> {
                each.flushing = true;
                try {
                  each.lastCheck.run();
                } catch (UnexpectedRollbackException e) {
                  // Spring would assume that it is rolled back, and its cleanup would commit it.
                  refused.put(transaction, e);
                  throw new IllegalStateException(e.getMessage());
                }
              });
    }

    /** Reports a refused commit as a rollback, now that it is one. */
    @Override
    public void afterRollback(TransactionExecution transaction, @Nullable Throwable failure) {
      UnexpectedRollbackException reason = refused.remove(transaction);
      if (reason != null && failure == null) {
        throw reason;
      }
    }
  }

  @Override
  public Object postProcessBeforeInitialization(Object bean, String name) {
    if (bean instanceof AbstractPlatformTransactionManager manager) {
      manager.addListener(new Listener(manager));
    }
    return bean;
  }

  /** Gives each later transaction on this data source a {@link TransactionGuard}. */
  void guard(DataSource dataSource) {
    guarded = dataSource;
  }

  /** Gives each later transaction a {@link RouteGuard}, if this data source needs one. */
  void guardRoutes(DataSource dataSource) {
    if (dataSource instanceof LazyConnectionDataSourceProxy
        && DataSources.router(dataSource).isPresent()) {
      lazilyRouted = dataSource;
    }
  }

  /** The running transaction that holds a resource of this factory. */
  static Optional<Tracked> of(Object factory) {
    Object resource = TransactionSynchronizationManager.getResource(factory);
    return tracked()
        .filter(each -> resource != null && !each.ended && each.resources.contains(resource))
        .findFirst();
  }

  /** Whether the caller is a callback after a commit or rollback. */
  static boolean hasJustEnded() {
    Tracked last = LAST_ENDED.get().get();
    return last != null && !last.transaction.isCompleted();
  }

  /** Whether a resource is still bound, although its transaction has ended. */
  static boolean hasJustReleased(Object resource) {
    Tracked last = LAST_ENDED.get().get();
    return last != null && !last.transaction.isCompleted() && last.resources.contains(resource);
  }

  private static Stream<Tracked> tracked() {
    return TransactionSynchronizationManager.isSynchronizationActive()
        ? TransactionSynchronizationManager.getSynchronizations().stream()
            .filter(Tracked.class::isInstance)
            .map(Tracked.class::cast)
        : Stream.empty();
  }

  /** One transaction. Its callbacks run before all others. */
  static final class Tracked implements TransactionSynchronization {
    private final TransactionExecution transaction;
    private final PlatformTransactionManager manager;
    private final TransactionGuard guard = new TransactionGuard();
    private @Nullable DataSource guarded;
    private @Nullable RouteGuard route;

    /** A connection that is bound later is not part of the transaction. */
    private final List<Object> resources =
        List.copyOf(TransactionSynchronizationManager.getResourceMap().values());

    private final List<Runnable> afterCommit = new ArrayList<>();
    private final IdentityHashMap<Object, Integer> savepoints = new IdentityHashMap<>();
    private Runnable lastCheck = () -> {};
    private @Nullable UUID id;
    private boolean flushing;
    private boolean ended;

    private Tracked(TransactionExecution transaction, PlatformTransactionManager manager) {
      this.transaction = transaction;
      this.manager = manager;
    }

    UUID id() {
      id = id == null ? UUID.randomUUID() : id;
      return id;
    }

    boolean isRollbackOnly() {
      return transaction.isRollbackOnly();
    }

    TransactionGuard guard() {
      return guard;
    }

    /** Runs statements that are ours, and not the application's. */
    void runOwn(Runnable statements) {
      if (route == null) {
        statements.run();
      } else {
        route.publish(statements);
      }
    }

    private void markNow() {
      if (guarded != null
          && TransactionSynchronizationManager.getResource(guarded)
              instanceof ConnectionHolder holder
          && resources.contains(holder)) {
        try {
          holder.getConnection().createStatement().close(); // runs the hook
        } catch (SQLException unavailable) {
          // Spring's savepoint fails in the same way.
        }
      }
    }

    /**
     * As a participant, so that the commit throws. The owner's own mark would roll back silently.
     */
    void setRollbackOnly() {
      manager.rollback(
          manager.getTransaction(
              new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_MANDATORY)));
    }

    /** Flushes JPA, unless this is a call from an entity callback of such a flush. */
    void flushEntities() {
      if (!flushing && transaction instanceof TransactionStatus status) {
        flushing = true;
        try {
          status.flush();
        } finally {
          flushing = false;
        }
      }
    }

    /** Sets what runs immediately before the commit. */
    void checkAtCommit(Runnable check) {
      lastCheck = () -> runOwn(check);
    }

    /** Adds to what runs after the commit. */
    void onCommit(Runnable action) {
      afterCommit.add(action);
    }

    @Override
    public int getOrder() {
      return Ordered.HIGHEST_PRECEDENCE;
    }

    @Override
    public void savepoint(Object savepoint) {
      savepoints.put(savepoint, afterCommit.size());
    }

    /** The events of a NESTED transaction that rolls back are never committed. */
    @Override
    public void savepointRollback(Object savepoint) {
      int kept =
          Math.min(savepoints.getOrDefault(savepoint, afterCommit.size()), afterCommit.size());
      afterCommit.subList(kept, afterCommit.size()).clear();
    }

    @Override
    public void afterCommit() {
      ended = true;
      LAST_ENDED.set(new WeakReference<>(this));
      afterCommit.forEach(Runnable::run);
    }

    @Override
    public void afterCompletion(int status) {
      if (status != STATUS_UNKNOWN) {
        LAST_ENDED.set(new WeakReference<>(this));
      }
    }
  }
}
