package org.outboxconnect.test;

import static java.util.Objects.requireNonNullElse;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.outboxconnect.sql.internal.Sql;
import org.outboxconnect.sql.internal.Table;

/**
 * Reads committed events for an {@link OutboxRecorder} by querying the outbox table. It is used for
 * databases other than PostgreSQL, which keep every event as a row in that table.
 */
final class TableFeed implements EventFeed {

  private static final JsonFactory JSON = new JsonFactory();

  private final Sql sql;
  private final Table table;
  private final int originalIsolation;
  private final Set<String> seen;

  TableFeed(Sql sql, Table table) throws SQLException {
    this.sql = sql;
    this.table = table;
    this.originalIsolation = sql.connection().getTransactionIsolation();
    this.seen = new HashSet<>(ids(Connection.TRANSACTION_READ_COMMITTED));
  }

  /**
   * Returns the new events in the order of their inserts, because the table does not show the order
   * of the commits.
   */
  @Override
  public List<CommittedEvent> read() throws SQLException {
    List<CommittedEvent> events = new ArrayList<>();
    for (String id : ids(Connection.TRANSACTION_READ_COMMITTED)) {
      if (seen.add(id)) {
        events.addAll(
            sql.query(
                "SELECT id, aggregate_type, aggregate_id, event_type, payload, headers FROM %s WHERE id = ?"
                    .formatted(table),
                row -> Session.readEvent(row, headers(requireNonNullElse(row.getString(6), "{}"))),
                id));
      }
    }
    return events;
  }

  /**
   * Returns the IDs of uncommitted events, in place of the IDs of their transactions. On SQLite the
   * list is always empty, because SQLite does not show uncommitted rows.
   */
  @Override
  public List<String> openTransactions() throws SQLException {
    Set<String> uncommitted = new HashSet<>(ids(Connection.TRANSACTION_READ_UNCOMMITTED));
    ids(Connection.TRANSACTION_READ_COMMITTED).forEach(uncommitted::remove);
    return List.copyOf(uncommitted);
  }

  private List<String> ids(int isolation) throws SQLException {
    if (sql.connection().getMetaData().supportsTransactionIsolationLevel(isolation)) {
      sql.connection().setTransactionIsolation(isolation);
    }
    return sql.query(
        "SELECT id FROM %s ORDER BY position".formatted(table), row -> row.getString(1));
  }

  /**
   * Converts the JSON object in the column {@code headers} to the headers that the relay would
   * send: a value other than a string becomes its JSON text, and a member whose value is null is
   * left out.
   */
  private static Map<String, String> headers(String json) {
    Map<String, String> headers = new HashMap<>();
    try (JsonParser parser = JSON.createParser(json)) {
      parser.nextToken();
      for (String name; (name = parser.nextFieldName()) != null; ) {
        JsonToken token = parser.nextToken();
        int start = (int) parser.currentTokenLocation().getCharOffset();
        if (token.isStructStart()) {
          headers.put(
              name,
              json.substring(start, (int) parser.skipChildren().currentLocation().getCharOffset()));
        } else if (token != JsonToken.VALUE_NULL) {
          headers.put(name, parser.getText());
        }
      }
    } catch (IOException e) {
      throw new AssertionError(
          "The headers of an event are not JSON, so the relay would park it", e);
    }
    return headers;
  }

  @Override
  public void close() throws SQLException {
    sql.connection().setTransactionIsolation(originalIsolation);
  }
}
