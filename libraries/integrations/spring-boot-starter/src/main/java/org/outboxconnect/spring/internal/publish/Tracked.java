package org.outboxconnect.spring.internal.publish;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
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
import org.springframework.jdbc.datasource.ConnectionHandle;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.SimpleConnectionHandle;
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
 * Holds the state of one Spring transaction that {@link TransactionTracker} follows. This object is
 * registered as a transaction synchronization, and runs before all other synchronizations.
 *
 * <p>Immediately before the commit, this object runs the <i>last check</i>. That check throws if
 * the transaction must not commit, for example because one of its events could not be written.
 *
 * <p>On databases other than PostgreSQL, an error such as a deadlock can end the database
 * transaction without Spring's knowledge. A {@link TransactionGuard} detects this. The guard sets a
 * <i>mark</i>, such as a savepoint, before the transaction's first statement. The last check then
 * verifies that the mark still exists.
 *
 * <p>A <i>participant</i> is an inner {@code @Transactional} method that has joined the
 * transaction.
 */
final class Tracked implements TransactionSynchronization, PriorityOrdered {
  final TransactionExecution execution;
  final TransactionGuard guard = new TransactionGuard();
  final DeferredSends sends = new DeferredSends();
  final AsyncWrites asyncWrites = new AsyncWrites();

  /**
   * The aggregates that are locked for this transaction's events, if {@code outbox.lock-aggregates}
   * is set. Each lock is held by this transaction, or by a suspended outer transaction. An element
   * consists of the database's URL, the aggregate type and the aggregate ID.
   */
  final Set<List<String>> locks = new LinkedHashSet<>();

  /** The topics to which this transaction has sent records. */
  final Set<String> topics = new HashSet<>();

  @Nullable Runnable wakeUp; // wakes the embedded relay; runs once after the commit
  @Nullable SendWarnings warnings; // null until the transaction sends a Kafka record

  /**
   * Whether the last check has begun, and will not run again. If an event cannot be written after
   * that point, no check is left to refuse the commit. The only way to prevent the commit is then
   * to abort the transaction in the database.
   */
  boolean isPastLastCheck;

  private final PlatformTransactionManager manager;
  private final @Nullable HibernateTransaction hibernate;
  private @Nullable DataSource guarded;
  private @Nullable RouteGuard route;
  private @Nullable Connection watched; // the WatchedConnection of a JDBC transaction
  private @Nullable BeforeCommitListeners listeners; // null until the commit begins

  /**
   * The resources, such as connection holders, that Spring has bound to the thread for this
   * transaction. The list excludes a resource that is bound after the transaction has begun, or
   * that belongs to an outer transaction.
   */
  private final List<Object> resources;

  private Map<Runnable, Integer> afterCommit = new HashMap<>();
  private final IdentityHashMap<Object, Saved> savepoints = new IdentityHashMap<>();
  private Runnable lastCheck = () -> {};
  private @Nullable RuntimeException refusal;
  private @Nullable UUID id;
  private boolean lacksEvent;
  private boolean hasFailed; // a statement or an inner transactional method has failed
  private boolean flushing;
  private boolean isCompleting;

  /** The completion status, such as STATUS_COMMITTED; null until Spring reports it. */
  private @Nullable Integer outcome;

  private record Saved(Map<Runnable, Integer> afterCommit, int locks, int sends, int asyncCalls) {}

  Tracked(TransactionExecution transaction, PlatformTransactionManager manager) {
    this.execution = transaction;
    this.manager = manager;
    // Collect the thread's resources that no other tracked transaction owns. Also include the
    // resource on which the manager has begun this transaction, even if that resource still has
    // another owner. For example, a JPA transaction that has ended can leave its connection bound
    // to the thread, and then still counts as the connection's owner. The JDBC transaction manager
    // nevertheless uses that connection for its new transaction.
    Object begun =
        manager instanceof ResourceTransactionManager own
            ? TransactionSynchronizationManager.getResource(own.getResourceFactory())
            : null;
    this.resources = new ArrayList<>(TransactionSynchronizationManager.getResourceMap().values());
    resources.removeIf(
        resource -> !resource.equals(begun) && TransactionTracker.ownerOf(resource).isPresent());
    this.hibernate =
        TransactionTracker.HAS_HIBERNATE
            ? HibernateTransaction.of(
                manager, this::afterHibernateFlush, () -> sends.discardFrom(0))
            : null;
  }

  void guardStatements(DataSource dataSource) {
    if (owns(TransactionSynchronizationManager.getResource(dataSource))) {
      guarded = dataSource;
      StatementHook.install(manager, dataSource, guard::mark, true, this::watch);
    }
  }

  /**
   * Puts a {@link WatchedConnection} in front of the transaction's connection. That is of no use if
   * another JPA provider, or the JPA transaction around this one, can bypass it.
   */
  private ConnectionHandle watch(ConnectionHandle handle) {
    if (hibernate != null) {
      return hibernate.watch(handle, sends);
    } else if (manager instanceof DataSourceTransactionManager
        && TransactionTracker.all()
            .filter(other -> !other.equals(this) && other.isOpen())
            .allMatch(other -> Collections.disjoint(resources, other.resources))) {
      watched = WatchedConnection.of(handle.getConnection(), sends);
      return new SimpleConnectionHandle(watched);
    }
    return handle;
  }

  /** Whether a {@link WatchedConnection} sees all calls on the transaction's connection. */
  boolean isWatched() {
    return hibernate == null ? watched != null : hibernate.isWatched();
  }

  void guardRoute(DataSource lazy) {
    RouteGuard first = new RouteGuard(DataSources.router(lazy).orElseThrow());
    route = first;
    StatementHook.install(manager, lazy, _ -> first.beforeStatement(), false);
  }

  boolean owns(@Nullable Object resource) {
    return resource != null && resources.contains(resource);
  }

  /**
   * Whether the transaction is still open. This method also asks Hibernate, because Spring's status
   * is not enough. Hibernate runs callbacks of its own after it has committed, and before Spring
   * reports the commit.
   */
  boolean isOpen() {
    return outcome == null && (hibernate == null || hibernate.isOpen());
  }

  boolean hasRolledBack() {
    return outcome != null && outcome == STATUS_ROLLED_BACK;
  }

  /**
   * Whether the transaction is known to have ended in the database, so that its connection has no
   * uncommitted work.
   */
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
   * Runs the Spring Boot starter's own statements, such as those that write an event. With a
   * routing data source, a {@link RouteGuard} checks that the application's first statement is
   * meant for the same database as the events that were written before it. This method tells that
   * guard that the given statements are not the application's.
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
        // Make the TransactionGuard set its mark now, before Spring creates the savepoint of a
        // nested transaction. A rollback to that savepoint would remove a mark that was set later.
        // A StatementHook calls the guard whenever a statement is created, so it is enough to
        // create an unused statement.
        holder.getConnection().createStatement().close();
      } catch (SQLException unavailable) {
        // Ignore the failure. Spring is about to create a savepoint on this connection, which fails
        // in the same way and reports the error.
      }
    }
  }

  /**
   * Marks the transaction for rollback because one of its events could not be written. The commit
   * then throws.
   *
   * <p>Spring throws at the commit if a participant has set the rollback-only flag. If the code
   * that began the transaction has set the flag, Spring rolls back without an exception. This
   * method therefore joins the transaction as a participant, and sets the flag on the participant's
   * {@code TransactionStatus}.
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

  boolean isHibernate() {
    return hibernate != null;
  }

  private void afterHibernateFlush() {
    runSkippedListeners(((TransactionStatus) execution)::flush);
    writeWaiting();
    check();
  }

  private void runSkippedListeners(Runnable flush) {
    try {
      // Spring has already read the rollback-only flag, and would report a commit.
      if (listeners != null
          && listeners.runSkipped(execution.isReadOnly(), flush)
          && execution.isRollbackOnly()) {
        throw lacksEvent
            ? TransactionGuard.missingEvent()
            : new UnexpectedRollbackException(
                "The transaction cannot commit, because it was marked for rollback while its BEFORE_COMMIT listeners ran. [Hint: if a listener catches the exception of a @Transactional method, add noRollbackFor to that method]");
      }
    } catch (RuntimeException e) {
      throw refuse(e);
    }
  }

  /** Writes the events that have waited for the transaction's last statement. */
  private void writeWaiting() {
    try {
      if (!isMissingEvent()) {
        asyncWrites.writeWaiting();
        sends.writeLast();
      }
    } catch (RuntimeException e) {
      throw refuse(e);
    }
  }

  /**
   * Whether an event could not be written. That prevents the commit only while the rollback-only
   * flag is still set. A rollback to a savepoint clears the flag, and the transaction may then
   * commit.
   */
  private boolean isMissingEvent() {
    return lacksEvent && execution.isRollbackOnly();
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
    runSkippedListeners(() -> {});
    flushing = true;
    if (hibernate == null) {
      writeWaiting();
      isPastLastCheck = true;
    }
    // A TransactionGuard can verify its mark only once, so it has to do that after the
    // transaction's last statement. Hibernate's flush can still run statements after this method.
    // So if the transaction has both Hibernate and a guard, leave the last check to
    // HibernateTransaction. However, if an event could not be written, run the check now in any
    // case.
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
      if (isMissingEvent()) {
        throw TransactionGuard.missingEvent();
      }
      lastCheck.run();
    } catch (UnexpectedRollbackException e) {
      throw refuse(e);
    } catch (AbortedTransactionException aborted) {
      hasFailed = true;
      throw aborted;
    }
  }

  /**
   * Keeps the reason why the transaction must not commit, and returns a substitute to throw. {@link
   * #reportRefusal} throws the reason itself after the rollback. Thrown at once, it would be
   * wrapped by Hibernate. For an {@link UnexpectedRollbackException}, Spring would even assume that
   * the transaction is already rolled back, and its cleanup of the connection would then commit it.
   */
  private IllegalStateException refuse(RuntimeException reason) {
    refusal = reason;
    return new IllegalStateException(reason.getMessage());
  }

  /**
   * If the commit has been refused, throws the reason that {@link #refuse} has kept. Call this
   * method after the transaction has been rolled back.
   */
  void reportRefusal() {
    if (refusal != null) {
      throw refusal;
    }
  }

  /**
   * Adds an action that runs after the commit. Equal actions are stored once with a count, so that
   * adding the same action again takes no further memory.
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
    savepoints.put(
        savepoint,
        new Saved(Map.copyOf(afterCommit), locks.size(), sends.size(), asyncWrites.nextCall()));
  }

  /**
   * Forgets the deferred sends, asynchronous calls, after-commit actions and locks that followed
   * the savepoint. Spring rolls back to a savepoint when a NESTED transaction fails. The events of
   * that transaction are then never committed, and the database releases its locks.
   */
  @Override
  public void savepointRollback(Object savepoint) {
    Saved saved = savepoints.get(savepoint);
    if (saved != null) {
      afterCommit = new HashMap<>(saved.afterCommit);
      locks.stream().skip(saved.locks).toList().forEach(locks::remove);
      sends.discardFrom(saved.sends);
      asyncWrites.undoFrom(saved.asyncCalls);
    }
  }

  @Override
  public void beforeCommit(boolean readOnly) {
    listeners = new BeforeCommitListeners();
  }

  /**
   * Notes that Spring is about to commit or roll back, and whether a participant has failed.
   *
   * <p>{@link #hasReleased} needs to know whether this method was called, because the status that
   * Spring passes to {@link #afterCompletion} does not prove that the transaction has ended.
   * Suppose that a BEFORE_COMMIT callback throws UnexpectedRollbackException. Spring then reports a
   * rollback that it has not performed. It also does not call this method, so {@code isCompleting}
   * stays false. That tells {@link #hasReleased} that the transaction may still be open.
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
      // Spring reports a commit, because it did not notice the rollback-only flag. Hibernate
      // noticed the flag, and rolled back without an exception. Throw, so that the caller learns of
      // the rollback.
      throw TransactionGuard.missingEvent();
    }
    if (!execution.isReadOnly()) {
      AsyncCalls.noteOwnCommit();
    }
    if (wakeUp != null && !afterCommit.isEmpty()) {
      wakeUp.run();
    }
    afterCommit.forEach((action, times) -> {
      for (int i = 0; i < times; i++) {
        action.run();
      }
    });
  }

  @Override
  public void afterCompletion(int status) {
    outcome = status;
    boolean isIncomplete = status != STATUS_COMMITTED && (lacksEvent || sends.hasUnwritten());
    sends.close();
    if (warnings != null && hasRolledBack()) {
      warnings.afterRollback(hasFailed && !lacksEvent);
    }
    if (hibernate != null) {
      hibernate.detach();
    } else if (isIncomplete) {
      DataSources.of(manager).ifPresent(this::rollBack);
    }
    // Ask Hibernate too, because Spring reports an unknown outcome after some failures of a flush.
    asyncWrites.close(
        hasRolledBack() || isIncomplete || (hibernate != null && hibernate.hasRolledBack));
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
