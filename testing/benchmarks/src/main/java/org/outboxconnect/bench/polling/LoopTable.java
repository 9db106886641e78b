package org.outboxconnect.bench.polling;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;

/** The table that a hand-written loop finds under the name {@code outbox}. */
enum LoopTable {
  /** Ours, with its checks and indexes. */
  OUTBOX("", ""),

  /** A primary key, the index that the loop needs, and no checks. */
  ORDINARY(
      """
      CREATE SCHEMA plain;
      CREATE TABLE plain.outbox (LIKE public.outbox, PRIMARY KEY (id));
      CREATE INDEX ON plain.outbox (position) WHERE published_at IS NULL;
      INSERT INTO plain.outbox SELECT * FROM public.outbox;
      TRUNCATE public.outbox;
      SET search_path = plain\
      """,
      "DROP SCHEMA plain CASCADE");

  private final String create;
  private final String drop;

  LoopTable(String create, String drop) {
    this.create = create;
    this.drop = drop;
  }

  /** Call it on the loop's connection, when our outbox has the backlog. */
  void takeBacklog(Connection connection) throws SQLException {
    commit(connection, create);
  }

  void remove(Connection connection) throws SQLException {
    commit(connection, drop);
  }

  private static void commit(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
    connection.commit();
  }
}
