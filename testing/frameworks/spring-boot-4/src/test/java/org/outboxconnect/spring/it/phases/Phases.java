package org.outboxconnect.spring.it.phases;

import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.transaction.Synchronization;
import org.hibernate.Session;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.event.spi.EventType;
import org.hibernate.event.spi.PostCommitInsertEventListener;
import org.hibernate.event.spi.PostInsertEvent;
import org.hibernate.persister.entity.EntityPersister;
import org.springframework.core.PriorityOrdered;
import org.springframework.orm.jpa.EntityManagerFactoryUtils;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Runs an action in one phase of Spring's or Hibernate's commit or rollback. */
final class Phases {

  /** In the order in which they run. */
  enum Phase {
    BODY,
    BEFORE_COMMIT,
    BEFORE_COMPLETION,
    FIRST_LISTENER_BEFORE,
    /** A listener that was added after the starter's. */
    LAST_LISTENER_BEFORE,
    ENTITY_CALLBACK,
    HIBERNATE_BEFORE,
    HIBERNATE_AFTER,
    POST_COMMIT_INSERT,
    AFTER_COMMIT,
    AFTER_COMPLETION,
    FIRST_LISTENER_AFTER,
    LAST_LISTENER_AFTER;

    boolean isInTransaction() {
      return compareTo(HIBERNATE_AFTER) < 0;
    }

    boolean needsHibernate() {
      return compareTo(ENTITY_CALLBACK) >= 0 && compareTo(POST_COMMIT_INSERT) <= 0;
    }
  }

  private Phase chosen;
  private Runnable action;

  void choose(Phase phase, Runnable once) {
    chosen = phase;
    action = once;
  }

  void reach(Phase phase) {
    if (phase == chosen) {
      chosen = null;
      action.run();
    }
  }

  void joinSpring() {
    TransactionSynchronizationManager.registerSynchronization(new Callbacks());
  }

  void joinHibernate(EntityManager entities) {
    EntityManagerFactoryUtils.getTransactionalEntityManager(entities.getEntityManagerFactory())
        .unwrap(Session.class)
        .getTransaction()
        .registerSynchronization(
            new Synchronization() {
              @Override
              public void beforeCompletion() {
                reach(Phase.HIBERNATE_BEFORE);
              }

              @Override
              public void afterCompletion(int status) {
                reach(Phase.HIBERNATE_AFTER);
              }
            });
  }

  void listenTo(EntityManagerFactory factory) {
    factory
        .unwrap(SessionFactoryImplementor.class)
        .getEventEngine()
        .getListenerRegistry()
        .appendListeners(
            EventType.POST_COMMIT_INSERT,
            new PostCommitInsertEventListener() {
              @Override
              public void onPostInsert(PostInsertEvent event) {
                reach(Phase.POST_COMMIT_INSERT);
              }

              @Override
              public void onPostInsertCommitFailed(PostInsertEvent event) {
                reach(Phase.POST_COMMIT_INSERT);
              }

              @Override
              public boolean requiresPostCommitHandling(EntityPersister persister) {
                return true;
              }
            });
  }

  TransactionExecutionListener listener(Phase before, Phase after) {
    return new TransactionExecutionListener() {
      @Override
      public void beforeCommit(TransactionExecution transaction) {
        reach(before);
      }

      @Override
      public void beforeRollback(TransactionExecution transaction) {
        reach(before);
      }

      @Override
      public void afterCommit(TransactionExecution transaction, Throwable failure) {
        reach(after);
      }

      @Override
      public void afterRollback(TransactionExecution transaction, Throwable failure) {
        reach(after);
      }
    };
  }

  /** As early as an application can ask for. */
  private final class Callbacks implements TransactionSynchronization, PriorityOrdered {
    @Override
    public int getOrder() {
      return HIGHEST_PRECEDENCE;
    }

    @Override
    public void beforeCommit(boolean readOnly) {
      reach(Phase.BEFORE_COMMIT);
    }

    @Override
    public void beforeCompletion() {
      reach(Phase.BEFORE_COMPLETION);
    }

    @Override
    public void afterCommit() {
      reach(Phase.AFTER_COMMIT);
    }

    @Override
    public void afterCompletion(int status) {
      reach(Phase.AFTER_COMPLETION);
    }
  }
}
