package org.outboxconnect.client.internal.jdbc;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;

/** Runs statements whose parameters are text arrays. */
public final class TextArrays {

  private TextArrays() {}

  /** Runs a statement whose parameters are these arrays. */
  public static void execute(Connection connection, String sql, List<String[]> arrays)
      throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      bind(connection, statement, arrays);
      statement.execute();
    }
  }

  /** Sets the statement's first parameters to the arrays. */
  public static void bind(Connection connection, PreparedStatement statement, List<String[]> arrays)
      throws SQLException {
    int position = 0;
    for (String[] array : arrays) {
      // pgjdbc sends an array of strings in binary form, so nothing is escaped or parsed.
      statement.setArray(++position, connection.createArrayOf("text", array));
    }
  }
}
