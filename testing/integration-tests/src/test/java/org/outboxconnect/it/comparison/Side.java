package org.outboxconnect.it.comparison;

import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.outboxconnect.stack.connect.ConnectRest;
import org.outboxconnect.stack.connect.ConnectorFile;

/** One of the two pipelines in one situation: its connector, topics, consumers and operator. */
final class Side implements AutoCloseable {

  private final Deque<AutoCloseable> parts = new ArrayDeque<>();
  private final Map<String, Arrivals> arrivals = new HashMap<>();
  private final Workers workers;
  private final Connectors.Setup setup;
  private final String database;
  private final Operator operator;
  private ConnectorFile connector;

  Side(Workers workers, Connectors.Setup setup, String database) {
    this.workers = workers;
    this.setup = setup;
    this.database = database;
    this.operator = new Operator(name());
  }

  /** Creates the topics, and prepares the connector's configuration. */
  void prepare(Servers servers, Situation situation) throws Exception {
    Brokers brokers = servers.brokers();
    brokers.createTopic(affectedTopic(), Brokers.PARTITIONS, situation.affectedTopicSettings());
    brokers.createTopic(topic(Service.HEALTHY), Brokers.PARTITIONS, Map.of());
    brokers.createTopic(heartbeatTopic(), 1, Map.of());
    connector =
        situation.configure(
            setup
                .connector()
                .named(name())
                .with("topic.prefix", name())
                .with("database.dbname", database)
                .secretsFolder(workers.cluster().secretsFolder()),
            servers.folder(name()));
  }

  /** Creates the connector, and starts the consumers. */
  void start(Brokers brokers) {
    rest().create(connector);
    parts.push(() -> rest().delete(name()));
    for (String type : List.of(Service.AFFECTED, Service.HEALTHY)) {
      Arrivals consumer = new Arrivals(brokers.bootstrapServers(), topic(type), type);
      arrivals.put(type, consumer);
      parts.push(consumer);
      consumer.start();
    }
    parts.push(operator);
  }

  /** The connector's name, which is also its topic prefix. */
  String name() {
    return workers.group() + "-" + database;
  }

  /** Changes a setting of the connector, before it is created. */
  void configure(String key, String value) {
    connector = connector.with(key, value);
  }

  ConnectorFile connector() {
    return connector;
  }

  Workers workers() {
    return workers;
  }

  ConnectRest rest() {
    return workers.cluster().rest();
  }

  Operator operator() {
    return operator;
  }

  String topic(String type) {
    return setup.topics().apply(database + "-" + type);
  }

  String affectedTopic() {
    return topic(Service.AFFECTED);
  }

  String slot() {
    return connector.value("slot.name");
  }

  String heartbeatTopic() {
    return "__debezium-heartbeat." + name();
  }

  Arrivals arrivals(String type) {
    return arrivals.get(type);
  }

  Optional<Instant> arrival(Service.Commit commit) {
    return arrivals(commit.aggregate().type()).timeOf(commit.id());
  }

  boolean hasDelivered(Service.Commit commit) {
    return arrival(commit).isPresent();
  }

  boolean hasFailed() {
    return rest().status(name()).failed();
  }

  boolean hasStoredOffset() {
    return !rest().offsets(name()).path("offsets").isEmpty();
  }

  @Override
  public void close() {
    Parts.closeAll(parts);
  }
}
