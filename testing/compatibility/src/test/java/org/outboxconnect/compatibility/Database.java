package org.outboxconnect.compatibility;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.postgresql.ds.PGSimpleDataSource;

/** Runs SQL as one login role. */
record Database(DataSource dataSource) {

  /** The password of every role that the test creates. */
  static final String PASSWORD = "test";

  static Database login(PostgresServer server, String database, String role) {
    PGSimpleDataSource dataSource = new PGSimpleDataSource();
    dataSource.setUrl(
        "jdbc:postgresql://%s:%d/%s".formatted(server.host(), server.port(), database));
    dataSource.setUser(role);
    dataSource.setPassword(PASSWORD);
    return new Database(dataSource);
  }

  /** Runs the scripts in one session, each in its own transaction. */
  void execute(String... scripts) throws SQLException {
    try (Connection connection = dataSource.getConnection();
        Statement statement = connection.createStatement()) {
      statement.setEscapeProcessing(false);
      for (String script : scripts) {
        statement.execute(script);
      }
    }
  }

  /** The first column of a query, as text. */
  List<String> column(String query) throws SQLException {
    List<String> values = new ArrayList<>();
    try (Connection connection = dataSource.getConnection();
        Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery(query)) {
      while (rows.next()) {
        values.add(rows.getString(1));
      }
    }
    return values;
  }
}
