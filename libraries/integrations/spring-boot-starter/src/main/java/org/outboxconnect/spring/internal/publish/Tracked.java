package org.outboxconnect.spring.internal.publish;

import java.sql.SQLException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.AbortedTransactionException;
import org.outboxconnect.spring.internal.DataSources;
import org.outboxconnect.spring.internal.StatementHook;
import org.springframework.core.PriorityOrdered;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.support.AbstractTransactionStatus;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.ResourceTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The state of one transaction that {@link TransactionTracker} follows. Its callbacks run before
 * all other transaction synchronizations. Immediately before the commit, it runs the <i>last
 * check</i>, which throws if the transaction must not commit, for example because one of its events
 * could not be written.
 */
final class Tracked implements TransactionSynchronization, PriorityOrdered {
  final TransactionExecution execution;
  final TransactionGuard guard = new TransactionGuard();

  /**
   * The aggregates that this transaction, or a suspended outer transaction, has locked for its
   * events.
   */
  final Set<List<String>> locks = new LinkedHashSet<>();

  /** The topics to which this transaction has sent records. */
  final Set<String> topics = new HashSet<>();

  @Nullable Runnable wakeUp; // wakes the embedded relay; runs once after the commit
  @Nullable SendWarnings warnings; // null until the transaction sends a Kafka record

  /**
   * Whether it is too late for the last check, so that only the database can prevent the commit.
   */
  boolean isPastLastCheck;

  private final PlatformTransactionManager manager;
  private final @Nullable HibernateTransaction hibernate;
  private @Nullable DataSource guarded;
  private @Nullable RouteGuard route;

  /**
   * The resources that belong to this transaction. A connection that is bound later, or by an outer
   * transaction, is not among them.
   */
  private final List<Object> resources;

  private Map<Runnable, Integer> afterCommit = new HashMap<>();
  private final IdentityHashMap<Object, Saved> savepoints = new IdentityHashMap<>();
  private Runnable lastCheck = () -> {};
  private @Nullable UnexpectedRollbackException refusal;
  private @Nullable UUID id;
  private boolean lacksEvent;
  private boolean hasFailed; // a statement or an inner transactional method has failed
  private boolean flushing;
  private boolean isCompleting;
  private @Nullable Integer
      outcome; // the completion status, such as STATUS_COMMITTED; null until Spring reports it

  private record Saved(Map<Runnable, Integer> afterCommit, int locks) {}

  Tracked(TransactionExecution transaction, PlatformTransactionManager manager) {
    this.execution = transaction;
    this.manager = manager;
    // Count the manager's own resource as this transaction's even if another tracked transaction
    // owns it, because the JDBC manager takes over
    // the connection that an ended JPA transaction has left bound.
    Object begun =
        manager instanceof ResourceTransactionManager own
            ? TransactionSynchronizationManager.getResource(own.getResourceFactory())
            : null;
    this.resources =
        TransactionSynchronizationManager.getResourceMap().values().stream()
            .filter(
                resource ->
                    resource.equals(begun) || TransactionTracker.ownerOf(resource).isEmpty())
            .toList();
    this.hibernate =
        TransactionTracker.HAS_HIBERNATE ? HibernateTransaction.of(manager, this::check) : null;
  }

  void guardStatements(DataSource dataSource) {
    if (owns(TransactionSynchronizationManager.getResource(dataSource))) {
      guarded = dataSource;
      StatementHook.install(manager, dataSource, guard::mark, true);
    }
  }

  void guardRoute(DataSource lazy) {
    RouteGuard first = new RouteGuard(DataSources.router(lazy).orElseThrow());
    route = first;
    StatementHook.install(manager, lazy, unused -> first.beforeStatement(), false);
  }

  boolean owns(@Nullable Object resource) {
    return resource != null && resources.contains(resource);
  }

  /**
   * Whether the transaction is still open. It also asks Hibernate, which runs callbacks of its own
   * after it has committed, and before Spring reports the commit.
   */
  boolean isOpen() {
    return outcome == null && (hibernate == null || hibernate.isOpen());
  }

  boolean hasRolledBack() {
    return outcome != null && outcome == STATUS_ROLLED_BACK;
  }

  /** Whether the transaction's connection is known to have nothing left to commit. */
  boolean hasReleased() {
    return hibernate != null
        ? hibernate.hasEnded()
        : outcome != null && outcome != STATUS_UNKNOWN && isCompleting;
  }

  boolean holdsConnectionOf(DataSource source) {
    return DataSources.of(manager).filter(source::equals).isPresent()
        && (hibernate == null || hibernate.isConnected());
  }

  UUID id() {
    id = id == null ? UUID.randomUUID() : id;
    return id;
  }

  /**
   * Runs the starter's own statements, which the {@link RouteGuard} must not mistake for statements
   * of the application.
   */
  void runOwn(Runnable statements) {
    if (route == null) {
      statements.run();
    } else {
      route.publish(statements);
    }
  }

  void markNow() {
    if (guarded != null
        && isOpen()
        && TransactionSynchronizationManager.getResource(guarded) instanceof ConnectionHolder holder
        && owns(holder)) {
      try {
        // Creating a statement triggers the StatementHook, which makes the TransactionGuard set
        // the mark by which it detects a rollback.
        holder.getConnection().createStatement().close();
      } catch (SQLException unavailable) {
        // Ignore the failure. Spring is about to create a savepoint on this connection, which fails
        // in the same way and reports the error.
      }
    }
  }

  /**
   * Marks the transaction for rollback because an event is missing. It joins the transaction as a
   * participant, like an inner {@code @Transactional} method, and sets the flag there, so that the
   * commit throws. If the flag were set on the status of the code that began the transaction,
   * Spring would roll back without an exception.
   */
  void setRollbackOnly() {
    lacksEvent = true;
    TransactionStatus participant =
        manager.getTransaction(
            new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_MANDATORY));
    // Set the flag explicitly, because the manager may be configured to ignore a participant's
    // rollback.
    participant.setRollbackOnly();
    manager.rollback(participant);
  }

  /**
   * Flushes the pending JPA changes. It does nothing if it is called from an entity callback while
   * a flush is already running.
   */
  void flushEntities() {
    if (!flushing && execution instanceof TransactionStatus status) {
      flushing = true;
      try {
        status.flush();
      } finally {
        flushing = false;
      }
    }
  }

  /** Sets the check that runs immediately before the commit. */
  void checkAtCommit(Runnable check) {
    lastCheck = () -> runOwn(check);
  }

  /**
   * Runs the last check after Spring's callbacks, unless the check has to wait for Hibernate's
   * flush. In that case, {@link HibernateTransaction} calls {@link #check} after the flush.
   */
  void beforeManagerCommits() {
    flushing = true;
    isPastLastCheck = hibernate == null;
    // With Hibernate, if a TransactionGuard watches the statements, leave the check until after the
    // flush. The guard can verify only once that the database has not ended the transaction.
    if (hibernate == null || guarded == null || lacksEvent) {
      check();
    }
  }

  /**
   * Throws if the transaction must not commit. It reads the rollback-only flag again, because
   * Spring and Hibernate read their flags before they run the callbacks, and a callback can still
   * set the flag.
   */
  private void check() {
    try {
      if (lacksEvent
          && execution
              .isRollbackOnly()) { // Test both, because a rollback to a savepoint clears the
        // rollback-only flag, and the transaction may then commit.
        throw TransactionGuard.missingEvent();
      }
      lastCheck.run();
    } catch (UnexpectedRollbackException e) {
      // Throw another type, and keep this exception for reportRefusal. On an
      // UnexpectedRollbackException, Spring would assume that the transaction is already rolled
      // back, and Spring's cleanup would then commit it.
      refusal = e;
      throw new IllegalStateException(e.getMessage());
    } catch (AbortedTransactionException aborted) {
      hasFailed = true;
      throw aborted;
    }
  }

  /**
   * Throws the {@link UnexpectedRollbackException} of a refused commit, now that the transaction
   * has been rolled back.
   */
  void reportRefusal() {
    if (refusal != null) {
      throw refusal;
    }
  }

  /**
   * Adds an action that runs after the commit. Equal actions are counted, so repeats take no
   * further memory.
   */
  void onCommit(Runnable action) {
    afterCommit.merge(action, 1, Integer::sum);
  }

  @Override
  public int getOrder() {
    return HIGHEST_PRECEDENCE;
  }

  @Override
  public void suspend() {
    if (isOpen() && warnings != null) {
      warnings.beforeSuspension();
    }
  }

  @Override
  public void savepoint(Object savepoint) {
    savepoints.put(savepoint, new Saved(Map.copyOf(afterCommit), locks.size()));
  }

  /**
   * Discards the actions and locks that were added after the savepoint. The events of a NESTED
   * transaction that rolls back are never committed, and its locks are released.
   */
  @Override
  public void savepointRollback(Object savepoint) {
    Saved saved = savepoints.get(savepoint);
    if (saved != null) {
      afterCommit = new HashMap<>(saved.afterCommit);
      locks.stream().skip(saved.locks).toList().forEach(locks::remove);
    }
  }

  /**
   * Notes that Spring is really completing the transaction, and whether a participant has failed.
   * If a BEFORE_COMMIT callback throws UnexpectedRollbackException, Spring skips this method, and
   * reports a rollback that it has not performed.
   */
  @Override
  public void beforeCompletion() {
    isCompleting = true;
    if (warnings != null && execution instanceof AbstractTransactionStatus status) {
      hasFailed = status.isGlobalRollbackOnly() && !status.isLocalRollbackOnly();
    }
  }

  @Override
  public void afterCommit() {
    outcome = STATUS_COMMITTED;
    if (lacksEvent && hibernate != null && hibernate.hasRolledBack) {
      // Spring missed the rollback-only flag, and Hibernate rolled back silently
      throw TransactionGuard.missingEvent();
    }
    if (wakeUp != null && !afterCommit.isEmpty()) {
      wakeUp.run();
    }
    afterCommit.forEach(
        (action, times) -> {
          for (int i = 0; i < times; i++) {
            action.run();
          }
        });
  }

  @Override
  public void afterCompletion(int status) {
    outcome = status;
    if (warnings != null && hasRolledBack()) {
      warnings.afterRollback(hasFailed && !lacksEvent);
    }
    if (hibernate != null) {
      hibernate.detach();
    } else if (lacksEvent && status != STATUS_COMMITTED) {
      DataSources.of(manager).ifPresent(this::rollBack);
    }
  }

  /**
   * Rolls the connection back directly. If a callback throws a TransactionException, Spring skips
   * its own rollback, and Spring's cleanup of the connection would then commit the transaction.
   */
  private void rollBack(DataSource source) {
    if (TransactionSynchronizationManager.getResource(source) instanceof ConnectionHolder holder) {
      try {
        holder.getConnection().rollback();
      } catch (SQLException broken) {
        // Ignore the failure, because a connection that cannot roll back cannot commit either.
      }
    }
  }
}
