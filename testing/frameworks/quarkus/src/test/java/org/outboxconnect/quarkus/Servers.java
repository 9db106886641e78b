package org.outboxconnect.quarkus;

import io.quarkus.test.common.QuarkusTestResourceLifecycleManager;
import java.util.Map;
import org.outboxconnect.stack.kafka.KafkaBroker;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.WorkFolder;

/** An empty PostgreSQL, as Dev Services would start it, and a broker. */
public class Servers implements QuarkusTestResourceLifecycleManager {

  private WorkFolder folder;
  private PostgresServer postgres;
  private KafkaBroker broker;

  @Override
  public Map<String, String> start() {
    folder = WorkFolder.create();
    postgres = PostgresServer.builder().setting("max_prepared_transactions", "10").start(folder);
    broker = KafkaBroker.start(folder);
    broker.createTopic("order.events", 1);
    broker.createTopic("invoice.events", 1);
    return Map.of(
        "quarkus.datasource.jdbc.url",
        postgres.jdbcUrl("postgres"),
        "quarkus.datasource.username",
        postgres.user(),
        "quarkus.datasource.password",
        postgres.password(),
        "kafka.bootstrap.servers",
        broker.bootstrapServers());
  }

  @Override
  public void stop() {
    broker.close();
    postgres.close();
    folder.close();
  }
}
