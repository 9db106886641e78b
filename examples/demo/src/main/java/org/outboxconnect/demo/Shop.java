package org.outboxconnect.demo;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.stack.connect.ConnectorFile;

/** The shop's data: its orders, the outbox, the inbox, and what the counts prove. */
abstract class Shop {

  /** One thread's transactions. */
  interface Session<T> extends AutoCloseable {
    void run(T work) throws SQLException;

    @Override
    default void close() throws SQLException {}
  }

  /** A change of an order, with its event. */
  record Change(Order order, OutboxEvent event) {}

  /** As the service that writes orders. */
  abstract Session<Change> openWriter(OutboxWriter outbox, OrderTransaction transaction)
      throws SQLException;

  /** As the service that ships. */
  abstract Session<ConsumerRecords<String, String>> openHandler(Deduplication deduplication)
      throws SQLException;

  abstract String url();

  String outboxTable() {
    return "outbox";
  }

  Inbox inbox() {
    return Inbox.forConsumer(OrderConsumer.NAME);
  }

  /** The log position behind everything that has committed so far; empty without CDC. */
  String logPosition() {
    return "";
  }

  /** Whether the relay has reported everything before this position as safely in Kafka. */
  abstract boolean relayConfirmed(String logPosition);

  /** Whether the relay has a session. */
  abstract boolean relayConnected();

  /** The number of the CDC task that is the {@code reader} or the {@code standby}, if one is. */
  OptionalInt taskInRole(String role) {
    return OptionalInt.empty();
  }

  /** False while the relay still has to delete or mark rows that the verdict counts. */
  boolean isSettled() {
    return true;
  }

  /** The relay's user and password; empty if it has none. */
  abstract List<String> relayLogin();

  /** What the relay's process needs. */
  Map<String, String> relayEnvironment() {
    return Map.of();
  }

  /**
   * The keys that the relay needs in addition to its defaults. A killed one keeps a lease for this
   * long.
   */
  Map<String, String> relaySettings() {
    return Map.of("session.timeout.ms", "10000");
  }

  /** Points the packaged connector at this database. */
  ConnectorFile configure(ConnectorFile packaged) {
    ConnectorFile connector =
        packaged
            .without("database.hostname")
            .without("database.port")
            .without("database.dbname")
            .with("database.url", url());
    List<String> login = relayLogin();
    connector =
        login.isEmpty()
            ? connector.without("database.user").without("database.password")
            : connector.with("database.user", login.get(0)).with("database.password", login.get(1));
    for (Map.Entry<String, String> setting : relaySettings().entrySet()) {
      connector = connector.with(setting.getKey(), setting.getValue());
    }
    return connector;
  }

  abstract long written();

  abstract long applied();

  /** Written and not applied. */
  abstract long lost();

  /** Applied although the transaction that announced it did not commit. */
  abstract long uncommitted();

  abstract long duplicatesApplied();

  /** Effects whose version is below one applied before to the same order. */
  abstract long outOfOrder();

  abstract long outboxRows();
}
