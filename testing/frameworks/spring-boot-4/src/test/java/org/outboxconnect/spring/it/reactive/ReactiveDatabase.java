package org.outboxconnect.spring.it.reactive;

import java.util.HashMap;
import java.util.Map;
import org.outboxconnect.spring.it.Servers;
import org.springframework.jdbc.core.JdbcTemplate;

/** A new database whose owner is a service's login. The JDBC template is the superuser's. */
public record ReactiveDatabase(Servers.Database database, JdbcTemplate jdbc) {

  public static ReactiveDatabase create() {
    Servers.Database database = Servers.newDatabase();
    JdbcTemplate jdbc = new JdbcTemplate(database.dataSource());
    // The R2DBC driver refuses the server's cheap password hashes.
    jdbc.execute(
        "SET scram_iterations = 4096; CREATE USER %1$s PASSWORD 'secret'; ALTER DATABASE %1$s OWNER TO %1$s"
            .formatted(database.name()));
    return new ReactiveDatabase(database, jdbc);
  }

  /** For a service that has only R2DBC. */
  public Map<String, Object> properties() {
    Map<String, Object> properties = new HashMap<>();
    properties.put("spring.r2dbc.url", database.jdbcUrl().replace("jdbc:", "r2dbc:"));
    properties.put("spring.r2dbc.username", database.name());
    properties.put("spring.r2dbc.password", "secret");
    return properties;
  }

  /** For {@link ReactiveOrders}, with its tables and its topic. */
  public Map<String, Object> propertiesOfExample() {
    jdbc.execute(
        "SET ROLE %s; CREATE TABLE orders (id text); CREATE TABLE shipments (order_id text)"
            .formatted(database.name()));
    String topic = database.name() + ".order";
    Servers.broker().createTopic(topic, 1);
    Map<String, Object> properties = properties();
    properties.put("outbox.migrations.schema", "outbox_connect");
    properties.put("outbox.relay.enabled", true);
    properties.put("outbox.topic-pattern", database.name() + ".${aggregate_type}");
    properties.put("orders.topic", topic);
    properties.put("spring.kafka.bootstrap-servers", Servers.broker().bootstrapServers());
    properties.put("spring.kafka.consumer.auto-offset-reset", "earliest");
    return properties;
  }
}
