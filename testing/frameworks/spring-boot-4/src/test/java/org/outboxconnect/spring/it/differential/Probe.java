package org.outboxconnect.spring.it.differential;

import jakarta.persistence.EntityManager;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** The application's access to its database, through JDBC or JPA, and what it has observed. */
final class Probe {

  static final ThreadLocal<String> SHARD = new ThreadLocal<>();
  static final ThreadLocal<Integer> BORROWED = ThreadLocal.withInitial(() -> 0);

  final List<Object> seen = new CopyOnWriteArrayList<>();
  final JdbcTemplate jdbc;

  /** Outside the application's pool and transactions. */
  final JdbcTemplate rival;

  final boolean isPostgres;
  private final EntityManager entities;
  volatile Runnable publish = () -> {};
  volatile boolean isListener;
  volatile int borrowedAtEntry;
  volatile int borrowedAtExit;

  interface Body {
    void run() throws Exception;
  }

  Probe(DataSource source, EntityManager entities, DataSource direct, boolean isPostgres) {
    this.jdbc = new JdbcTemplate(source);
    this.entities = entities;
    this.rival = new JdbcTemplate(direct);
    this.isPostgres = isPostgres;
  }

  void run(Body body) throws Exception {
    if (isListener) {
      BORROWED.set(1);
    }
    borrowedAtEntry = BORROWED.get();
    try {
      body.run();
    } finally {
      borrowedAtExit = BORROWED.get();
    }
  }

  /** With JPA, it reaches the database only when the session is flushed. */
  void write(String name) {
    if (entities == null || !TransactionSynchronizationManager.isActualTransactionActive()) {
      jdbc.update("INSERT INTO entry VALUES (?)", name);
    } else {
      entities.persist(new Entry(name));
    }
  }

  void execute(String sql) {
    if (entities == null) {
      jdbc.execute(sql);
    } else {
      entities.createNativeQuery(sql).executeUpdate();
    }
  }

  void see(String query) {
    seen.add(
        entities == null
            ? jdbc.queryForList(query, String.class)
            : entities.createNativeQuery(query).getResultList().toString());
  }

  void seeSettings() throws SQLException {
    see(isPostgres ? "SHOW transaction_isolation" : "SELECT @@transaction_isolation");
    seen.add(
        TransactionSynchronizationManager.getResource(jdbc.getDataSource())
                instanceof ConnectionHolder holder
            && holder.hasTimeout());
  }
}
