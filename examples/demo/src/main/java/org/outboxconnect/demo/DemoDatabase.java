package org.outboxconnect.demo;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.outboxconnect.client.OutboxWriter;

/** The shop in an SQL database. */
abstract class DemoDatabase extends Shop {

  static final String NAME = "shop";
  static final String CONNECTOR = "outbox_connector";
  static final String SERVICE = "order_service";

  /** As the service that writes orders. */
  abstract Connection connectAsService() throws SQLException;

  /** As the service that ships. */
  abstract Connection connectAsConsumer() throws SQLException;

  abstract Connection connectAsSuperuser() throws SQLException;

  @Override
  Session<Change> openWriter(OutboxWriter outbox, OrderTransaction transaction)
      throws SQLException {
    Connection connection = connectAsService();
    connection.setAutoCommit(false);
    return closing(
        connection, change -> transaction.run(outbox, connection, change.order(), change.event()));
  }

  @Override
  Session<ConsumerRecords<String, String>> openHandler(Deduplication deduplication)
      throws SQLException {
    Connection connection = connectAsConsumer();
    return closing(connection, new Shipments(connection, deduplication)::apply);
  }

  private static <T> Session<T> closing(Connection connection, Session<T> session) {
    return new Session<>() {
      @Override
      public void run(T work) throws SQLException {
        session.run(work);
      }

      @Override
      public void close() throws SQLException {
        connection.close();
      }
    };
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

  @Override
  long written() {
    return query("SELECT count(*) FROM written");
  }

  @Override
  long applied() {
    return query("SELECT count(DISTINCT event_id) FROM shipments");
  }

  @Override
  long lost() {
    return query(
        "SELECT count(*) FROM written w WHERE NOT EXISTS"
            + " (SELECT 1 FROM shipments s WHERE s.event_id = w.event_id)");
  }

  @Override
  long uncommitted() {
    return query(
        "SELECT count(DISTINCT event_id) FROM shipments s WHERE NOT EXISTS"
            + " (SELECT 1 FROM written w WHERE w.event_id = s.event_id)");
  }

  @Override
  long duplicatesApplied() {
    return query("SELECT count(*) - count(DISTINCT event_id) FROM shipments");
  }

  @Override
  long outOfOrder() {
    return query(
        "SELECT count(*) FROM (SELECT version, max(version) OVER (PARTITION BY order_id"
            + " ORDER BY position ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING) AS highest"
            + " FROM shipments) AS effects WHERE version < highest");
  }

  @Override
  long outboxRows() {
    return query("SELECT count(*) FROM " + outboxTable());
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
