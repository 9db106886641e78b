package org.outboxconnect.client.internal;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import org.outboxconnect.sql.internal.Sql;

/** Makes a commit wait for the WAL flush, because a Kafka offset is committed after it. */
public final class Durability {

  /**
   * An SQL expression that raises {@code synchronous_commit} from off to on until the transaction
   * ends. Every other value already waits for the flush and is left as it is.
   */
  public static final String EXPRESSION =
      """
      CASE WHEN pg_catalog.current_setting('synchronous_commit') = 'off'
        THEN pg_catalog.set_config('synchronous_commit', 'on', true) END""";

  private Durability() {}

  /** Evaluates {@link #EXPRESSION} in the open transaction. */
  public static void require(Connection connection) throws SQLException {
    if (Sql.of(connection).isPresent()) {
      return; // other databases have no such setting for one transaction
    }
    try (PreparedStatement statement = connection.prepareStatement("SELECT " + EXPRESSION)) {
      statement.execute();
    }
  }
}
