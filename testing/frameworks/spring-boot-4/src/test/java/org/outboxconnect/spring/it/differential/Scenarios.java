package org.outboxconnect.spring.it.differential;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.io.IOException;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.spring.InboxEventListener;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.jdbc.BadSqlGrammarException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** What applications do in transactions. Each method is called directly, and as a listener. */
class Scenarios {

  private static final String NAME = "${test.consumer}";

  static class Service {
    private final Probe probe;
    private final TransactionTemplate serializable;

    Service(Probe probe, PlatformTransactionManager manager) {
      this.probe = probe;
      serializable = new TransactionTemplate(manager);
      serializable.setIsolationLevel(TransactionDefinition.ISOLATION_SERIALIZABLE);
    }

    @Transactional
    public void write() {
      probe.write("a");
      probe.publish.run();
    }

    @Transactional(isolation = Isolation.SERIALIZABLE)
    public void serializable() {
      write();
    }

    public void serializableTemplate() {
      serializable.executeWithoutResult(status -> write());
    }
  }

  private final Probe probe;
  private final Service service;
  private final PlatformTransactionManager manager;
  private final ObjectProvider<Entries> repositories;
  private volatile TransactionDefinition inner;
  private volatile boolean innerFails;

  Scenarios(
      Probe probe,
      Service service,
      PlatformTransactionManager manager,
      ObjectProvider<Entries> repositories) {
    this.repositories = repositories;
    this.probe = probe;
    this.service = service;
    this.manager = manager;
  }

  void setInner(TransactionDefinition definition, boolean fails) {
    inner = definition;
    innerFails = fails;
  }

  /**
   * On MySQL, the snapshot begins with the first read. It runs first, when the starter checks its
   * tables.
   */
  @InboxEventListener(consumer = NAME, topics = NAME, type = "snapshot")
  @Transactional
  public void snapshot(InboxMessage unused) throws Exception {
    probe.run(() -> {
      probe.publish.run();
      probe.rival.update("INSERT INTO entry VALUES ('rival')");
      probe.see("SELECT name FROM entry");
      probe.write("a");
    });
  }

  @InboxEventListener(consumer = NAME, topics = NAME, type = "empty")
  @Transactional
  public void empty(InboxMessage unused) throws Exception {
    probe.run(() -> {});
  }

  @InboxEventListener(consumer = NAME, topics = NAME, type = "commit")
  @Transactional
  public void commit(InboxMessage unused) throws Exception {
    probe.run(() -> {
      probe.write("a");
      probe.publish.run();
      probe.seeSettings();
    });
  }

  @InboxEventListener(consumer = NAME, topics = NAME, type = "unchecked")
  @Transactional
  public void unchecked(InboxMessage unused) throws Exception {
    probe.run(() -> {
      probe.write("a");
      probe.publish.run();
      throw new IllegalStateException();
    });
  }

  @InboxEventListener(consumer = NAME, topics = NAME, type = "checked")
  @Transactional
  public void checked(InboxMessage unused) throws Exception {
    probe.run(() -> {
      probe.write("a");
      probe.publish.run();
      throw new IOException();
    });
  }

  @InboxEventListener(consumer = NAME, topics = NAME, type = "rollbackFor")
  @Transactional(rollbackFor = IOException.class)
  public void rollbackFor(InboxMessage unused) throws Exception {
    probe.run(() -> {
      probe.write("a");
      probe.publish.run();
      throw new IOException();
    });
  }

  @InboxEventListener(consumer = NAME, topics = NAME, type = "noRollbackFor")
  @Transactional(noRollbackFor = IllegalStateException.class)
  public void noRollbackFor(InboxMessage unused) throws Exception {
    probe.run(() -> {
      probe.write("a");
      probe.publish.run();
      throw new IllegalStateException();
    });
  }

  @InboxEventListener(consumer = NAME, topics = NAME, type = "rollbackOnly")
  @Transactional
  public void rollbackOnly(InboxMessage unused) throws Exception {
    probe.run(() -> {
      probe.write("a");
      probe.publish.run();
      TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
    });
  }

  @InboxEventListener(consumer = NAME, topics = NAME, type = "readUncommitted")
  @Transactional(isolation = Isolation.READ_UNCOMMITTED)
  public void readUncommitted(InboxMessage unused) throws Exception {
    probe.run(() -> {
      probe.write("a");
      probe.publish.run();
      probe.seeSettings();
    });
  }

  @InboxEventListener(consumer = NAME, topics = NAME, type = "readCommitted")
  @Transactional(isolation = Isolation.READ_COMMITTED)
  public void readCommitted(InboxMessage unused) throws Exception {
    probe.run(() -> {
      probe.write("a");
      probe.publish.run();
      probe.seeSettings();
    });
  }

  @InboxEventListener(consumer = NAME, topics = NAME, type = "repeatableRead")
  @Transactional(isolation = Isolation.REPEATABLE_READ)
  public void repeatableRead(InboxMessage unused) throws Exception {
    probe.run(() -> {
      probe.write("a");
      probe.publish.run();
      probe.seeSettings();
    });
  }

  @InboxEventListener(consumer = NAME, topics = NAME, type = "serializable")
  @Transactional(isolation = Isolation.SERIALIZABLE)
  public void serializable(InboxMessage unused) throws Exception {
    probe.run(() -> {
      probe.write("a");
      probe.publish.run();
      probe.seeSettings();
    });
  }

  @InboxEventListener(consumer = NAME, topics = NAME, type = "timeout")
  @Transactional(timeoutString = "${test.timeout:600}")
  public void timeout(InboxMessage unused) throws Exception {
    probe.run(() -> {
      probe.write("a");
      probe.publish.run();
      probe.seeSettings();
    });
  }

  @InboxEventListener(consumer = NAME, topics = NAME, type = "expired")
  @Transactional(timeout = 0)
  public void expired(InboxMessage unused) throws Exception {
    probe.run(() -> {
      probe.execute("INSERT INTO entry VALUES ('a')");
      probe.publish.run();
    });
  }

  @Transactional(readOnly = true)
  public void readOnly(InboxMessage unused) throws Exception {
    probe.run(() -> {
      probe.see("SELECT name FROM entry");
      probe.publish.run();
    });
  }

  @InboxEventListener(consumer = NAME, topics = NAME, type = "duplicateKey")
  @Transactional
  public void duplicateKey(InboxMessage unused) throws Exception {
    probe.run(() -> {
      probe.rival.update("INSERT INTO entry VALUES ('rival')");
      probe.write("a");
      probe.publish.run();
      probe.write("rival");
    });
  }

  @InboxEventListener(consumer = NAME, topics = NAME, type = "caughtError")
  @Transactional
  public void caughtError(InboxMessage unused) throws Exception {
    probe.run(() -> {
      probe.write("a");
      probe.publish.run();
      assertThatThrownBy(() -> probe.jdbc.execute("SELECT nothing FROM entry"))
          .isInstanceOf(BadSqlGrammarException.class);
    });
  }

  @InboxEventListener(consumer = NAME, topics = NAME, type = "ddl")
  @Transactional
  public void ddl(InboxMessage unused) throws Exception {
    probe.run(() -> {
      probe.execute("INSERT INTO entry VALUES ('a')");
      probe.execute("TRUNCATE TABLE scratch");
      probe.write("b");
      probe.publish.run();
    });
  }

  @InboxEventListener(consumer = NAME, topics = NAME, type = "setTransaction")
  @Transactional
  public void setTransaction(InboxMessage unused) throws Exception {
    probe.run(() -> {
      probe.jdbc.execute("SET TRANSACTION ISOLATION LEVEL SERIALIZABLE");
      probe.write("a");
      probe.publish.run();
    });
  }

  @InboxEventListener(consumer = NAME, topics = NAME, type = "lockTable")
  @Transactional(isolation = Isolation.REPEATABLE_READ)
  public void lockTable(InboxMessage unused) throws Exception {
    probe.run(() -> {
      probe.execute(probe.isPostgres ? "LOCK TABLE entry" : "DELETE FROM scratch");
      probe.execute("DELETE FROM scratch");
      probe.write("a");
      probe.publish.run();
    });
  }

  @InboxEventListener(consumer = NAME, topics = NAME, type = "failingCallback")
  @Transactional
  public void failingCallback(InboxMessage unused) throws Exception {
    probe.run(() -> {
      probe.write("a");
      probe.publish.run();
      TransactionSynchronizationManager.registerSynchronization(
          new TransactionSynchronization() {
            @Override
            public void afterCommit() {
              throw new IllegalStateException();
            }
          });
    });
  }

  @InboxEventListener(consumer = NAME, topics = NAME, type = "shard")
  @Transactional
  public void shard(InboxMessage unused) throws Exception {
    probe.run(() -> {
      Probe.SHARD.set("b");
      try {
        probe.execute("INSERT INTO entry VALUES ('a')");
        probe.publish.run();
      } finally {
        Probe.SHARD.remove();
      }
    });
  }

  /** The inner transaction comes first, so that a savepoint is the first statement. */
  @InboxEventListener(consumer = NAME, topics = NAME, type = "inner")
  @Transactional
  public void inner(InboxMessage unused) throws Exception {
    probe.run(() -> {
      try {
        new TransactionTemplate(manager, inner)
            .executeWithoutResult(status -> {
              probe.write("inner");
              if (innerFails) {
                throw new IllegalStateException();
              }
            });
      } catch (RuntimeException e) {
        probe.seen.add(e.getClass().getSimpleName());
      }
      probe.write("a");
      probe.publish.run();
    });
  }

  @InboxEventListener(consumer = NAME, topics = NAME, type = "stricterMethod")
  public void stricterMethod(InboxMessage unused) throws Exception {
    probe.run(() -> {
      service.serializable();
    });
  }

  @InboxEventListener(consumer = NAME, topics = NAME, type = "stricterTemplate")
  public void stricterTemplate(InboxMessage unused) throws Exception {
    probe.run(() -> {
      service.serializableTemplate();
    });
  }

  @InboxEventListener(consumer = NAME, topics = NAME, type = "shardInService")
  public void shardInService(InboxMessage unused) throws Exception {
    probe.run(() -> {
      Probe.SHARD.set("b");
      try {
        service.write();
      } finally {
        Probe.SHARD.remove();
      }
    });
  }

  @InboxEventListener(consumer = NAME, topics = NAME, type = "stricterRepository")
  public void stricterRepository(InboxMessage unused) throws Exception {
    probe.run(() -> {
      Entries entries = repositories.getIfAvailable();
      if (entries == null) {
        service.serializable();
      } else {
        entries.serializable(service::write);
      }
    });
  }

  @InboxEventListener(consumer = NAME, topics = NAME, type = "stricterCaught")
  public void stricterCaught(InboxMessage unused) throws Exception {
    probe.run(() -> {
      probe.seen.add(catchThrowable(service::serializable) == null);
    });
  }

  @InboxEventListener(consumer = NAME, topics = NAME, type = "shardAfterEvent")
  @Transactional
  public void shardAfterEvent(InboxMessage unused) throws Exception {
    probe.run(() -> {
      probe.publish.run();
      Probe.SHARD.set("b");
      try {
        probe.execute("INSERT INTO entry VALUES ('a')");
      } finally {
        Probe.SHARD.remove();
      }
    });
  }

  @InboxEventListener(consumer = NAME, topics = NAME, type = "repeatableSnapshot")
  @Transactional(isolation = Isolation.REPEATABLE_READ)
  public void repeatableSnapshot(InboxMessage unused) throws Exception {
    probe.run(() -> {
      probe.publish.run();
      probe.rival.update("INSERT INTO entry VALUES ('rival')");
      probe.see("SELECT name FROM entry");
      probe.write("a");
    });
  }
}
