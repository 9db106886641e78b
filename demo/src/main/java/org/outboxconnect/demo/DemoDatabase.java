package org.outboxconnect.demo;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import org.outboxconnect.stack.connect.ConnectorFile;

/** The shop's database: the outbox, the inbox, and the demo's own tables with what they prove. */
abstract class DemoDatabase {

  static final String NAME = "shop";
  static final String CONNECTOR = "outbox_connector";
  static final String SERVICE = "order_service";

  /** As the service that writes orders. */
  abstract Connection connectAsService() throws SQLException;

  /** As the service that ships. */
  abstract Connection connectAsConsumer() throws SQLException;

  abstract Connection connectAsSuperuser() throws SQLException;

  abstract String jdbcUrl();

  /** The log position behind everything that has committed so far. */
  abstract String logPosition();

  /** Whether the relay has reported everything before this position as safely in Kafka. */
  abstract boolean relayConfirmed(String logPosition);

  /** Whether the relay has a session. */
  abstract boolean relayConnected();

  /** Includes transient rows. PostgreSQL reports them with a short delay. */
  abstract long insertedRows();

  /** The relay's login. */
  String relayUser() {
    return CONNECTOR;
  }

  String relayPassword() {
    return DemoStack.PASSWORD;
  }

  /** The keys that the relay needs in addition to its defaults. */
  Map<String, String> relaySettings() {
    return Map.of();
  }

  /** Points the packaged connector at this database. */
  ConnectorFile configure(ConnectorFile packaged) {
    return packaged;
  }

  static void createTables(Connection owner) throws SQLException {
    execute(owner, "CREATE TABLE orders (id varchar(40) PRIMARY KEY, version bigint NOT NULL)");
    execute(owner, "CREATE TABLE written (event_id varchar(36) PRIMARY KEY)");
    // No unique constraint on the event: an effect that comes twice must be seen, not refused.
    execute(
        owner,
        "CREATE TABLE shipments (position bigint, event_id varchar(36), order_id varchar(40) NOT NULL, version bigint)");
    execute(owner, "CREATE INDEX shipments_event ON shipments (event_id)");
  }

  long written() {
    return query("SELECT count(*) FROM written");
  }

  long applied() {
    return query("SELECT count(DISTINCT event_id) FROM shipments");
  }

  /** Written and not applied. */
  long lost() {
    return query(
        "SELECT count(*) FROM written w WHERE NOT EXISTS"
            + " (SELECT 1 FROM shipments s WHERE s.event_id = w.event_id)");
  }

  /** Applied although the transaction that announced it did not commit. */
  long uncommitted() {
    return query(
        "SELECT count(DISTINCT event_id) FROM shipments s WHERE NOT EXISTS"
            + " (SELECT 1 FROM written w WHERE w.event_id = s.event_id)");
  }

  long duplicatesApplied() {
    return query("SELECT count(*) - count(DISTINCT event_id) FROM shipments");
  }

  /** Effects whose version is below one applied before to the same order. */
  long outOfOrder() {
    return query(
        "SELECT count(*) FROM (SELECT version, max(version) OVER (PARTITION BY order_id"
            + " ORDER BY position ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING) AS highest"
            + " FROM shipments) AS effects WHERE version < highest");
  }

  long outboxRows() {
    return query("SELECT count(*) FROM outbox");
  }

  long query(String sql) {
    return Long.parseLong(queryText(sql));
  }

  String queryText(String sql) {
    try (Connection superuser = connectAsSuperuser();
        Statement statement = superuser.createStatement();
        ResultSet result = statement.executeQuery(sql)) {
      result.next();
      return result.getString(1);
    } catch (SQLException failure) {
      throw new DemoException("Cannot count in database " + NAME, failure);
    }
  }

  static void execute(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }
}
