package org.outboxconnect.client.consumer;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;

/**
 * Behaves like a JPA transaction manager: it defers writes until the commit, wraps every exception,
 * and lets a failed rollback replace the original failure.
 */
final class FrameworkRunner implements TransactionRunner {

  private final DataSource dataSource;
  private final List<Flush> pending = new ArrayList<>();
  private final AtomicInteger rollbacks = new AtomicInteger();

  FrameworkRunner(DataSource dataSource) {
    this.dataSource = dataSource;
  }

  interface Flush {
    void on(Connection connection) throws Exception;
  }

  void atCommit(Flush flush) {
    pending.add(flush);
  }

  int rollbacks() {
    return rollbacks.get();
  }

  @Override
  public <T> T run(Work<T> work) {
    try (Connection connection = dataSource.getConnection()) {
      connection.setAutoCommit(false);
      T result = call(work, connection);
      for (Flush flush : pending) {
        flush.on(connection);
      }
      connection.commit();
      return result;
    } catch (Exception e) {
      throw new IllegalStateException("wrapped by the framework", e);
    } finally {
      pending.clear();
    }
  }

  private <T> T call(Work<T> work, Connection connection) throws Exception {
    try {
      return work.on(connection);
    } catch (Exception e) {
      try {
        connection.rollback();
      } catch (SQLException lost) {
        throw new IllegalStateException("the rollback failed");
      }
      rollbacks.incrementAndGet();
      throw e;
    }
  }
}
