package org.outboxconnect.bench.recovery;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.outboxconnect.bench.outboxctl.PackagedJar;
import org.outboxconnect.bench.relay.ConnectorControl;
import org.outboxconnect.bench.relay.OursSide;
import org.outboxconnect.bench.relay.TopicReader;
import org.outboxconnect.stack.EmbeddedStack;
import org.outboxconnect.stack.process.Wait;

/** The database, connector and topic of one backlog. Closing it frees their disk space. */
final class Outage implements AutoCloseable {

  private static final int PARTITIONS = 6;
  private static final int OUTBOXCTL_MEGABYTES = 128;
  private static final Duration TIMEOUT = Duration.ofMinutes(20);

  private final EmbeddedStack stack;
  private final OursSide side;
  private final ConnectorControl connector;
  private final PackagedJar outboxctl;
  private final Connection connection;

  Outage(Path root, EmbeddedStack stack, String name) throws SQLException {
    this.stack = stack;
    side = new OursSide(name, root.resolve("connector-configs/outbox-cdc.json"));
    connector = new ConnectorControl(stack, side, name);
    outboxctl = new PackagedJar(root, stack, name, OUTBOXCTL_MEGABYTES);
    side.install(stack.postgres());
    side.reset(stack.postgres());
    connection = stack.postgres().dataSource(name).getConnection();
  }

  /** Names the database, the connector and the aggregate type. */
  String name() {
    return side.database();
  }

  PackagedJar outboxctl() {
    return outboxctl;
  }

  /** Opens a connection for a writer, with auto-commit off. */
  Connection connect() throws SQLException {
    return side.connect(stack.postgres());
  }

  /** Returns when the connector reads its slot. */
  void start(Map<String, String> topicSettings) throws Exception {
    stack.broker().createTopic(topic(), PARTITIONS, topicSettings);
    connector.start();
    side.awaitActive(stack.postgres());
  }

  void stop() {
    connector.stop();
    side.awaitIdle(stack.postgres());
  }

  void dropSlot() throws SQLException {
    side.dropSlot(stack.postgres());
  }

  /** Resumes the connector, and returns a reader of its topic. */
  TopicReader resume() {
    connector.resume();
    return new TopicReader(stack.broker().bootstrapServers(), topic(), PARTITIONS);
  }

  void resetTopicSetting(String key) throws ExecutionException, InterruptedException {
    ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, topic());
    AlterConfigOp reset = new AlterConfigOp(new ConfigEntry(key, ""), AlterConfigOp.OpType.DELETE);
    try (Admin admin = admin()) {
      admin.incrementalAlterConfigs(Map.of(topic, List.of(reset))).all().get();
    }
  }

  /** Waits until a query returns true. */
  void await(String query) {
    Wait.require(
        query,
        TIMEOUT,
        () -> {
          try (Statement statement = connection.createStatement();
              ResultSet row = statement.executeQuery(query)) {
            return row.next() && row.getBoolean(1);
          }
        });
  }

  void execute(String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  @Override
  public void close() throws SQLException {
    connector.remove();
    // An idle slot proves nothing, because a task that reads the table can still open it.
    await(
        "SELECT count(*) = 1 FROM pg_stat_activity WHERE datname = current_database() AND backend_type <> 'autovacuum worker'");
    connection.close();
    try (Connection server = stack.postgres().connect();
        Statement statement = server.createStatement();
        Admin admin = admin()) {
      statement.execute("DROP DATABASE %s WITH (FORCE)".formatted(name())); // also drops its slot
      admin.deleteTopics(List.of(topic())).all().toCompletionStage().toCompletableFuture().join();
    }
  }

  private String topic() {
    return side.topic(name());
  }

  private Admin admin() {
    return Admin.create(Map.of("bootstrap.servers", stack.broker().bootstrapServers()));
  }
}
