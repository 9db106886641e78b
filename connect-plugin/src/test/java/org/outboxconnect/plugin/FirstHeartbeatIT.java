package org.outboxconnect.plugin;

import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;

import io.debezium.connector.postgresql.PostgresConnectorTask;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTaskContext;
import org.apache.kafka.connect.storage.OffsetStorageReader;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.smt.OutboxGuard;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;

/** Debezium's own task starts without an offset, on a slot that already has a backlog. */
@Tag("extended")
class FirstHeartbeatIT {

  private static final String INSERT =
      "INSERT INTO outbox VALUES (gen_random_uuid(), 'order', '%s', 'Placed', '{}')";

  private final Map<String, String> settings = new HashMap<>();

  @Test
  void should_drop_the_heartbeats_whose_offset_would_skip_the_backlog() throws Exception {
    try (WorkFolder folder = WorkFolder.create();
        PostgresServer server = PostgresServer.builder().start(folder);
        Connection admin = server.connect();
        OutboxGuard<SourceRecord> guard = new OutboxGuard<>()) {
      guard.configure(Map.of());
      configure(server, admin.getCatalog());
      String script = Files.readString(ShippedFiles.path("schema/one-table/outbox.sql"));
      Queries.execute(admin, script.replace("my_service", "CURRENT_USER"));
      Queries.execute(admin, "SELECT pg_create_logical_replication_slot('outbox', 'pgoutput')");
      Queries.execute(admin, "CREATE TABLE other AS SELECT generate_series(1, 1000000)");
      Queries.execute(admin, INSERT.formatted("backlog"));
      Queries.execute(admin, "INSERT INTO other VALUES (0)");

      List<SourceRecord> first = readUntil("backlog", Map.of());
      List<SourceRecord> early = first.stream().takeWhile(each -> keyOf(each) == null).toList();
      assertThat(early).isNotEmpty().allMatch(heartbeat -> guard.apply(heartbeat) == null);

      Queries.execute(admin, INSERT.formatted("later"));
      List<SourceRecord> resumed = readUntil("later", early.get(0).sourceOffset());
      assertThat(resumed.stream().map(FirstHeartbeatIT::keyOf))
          .as("what Debezium delivers if such an offset is stored")
          .doesNotContain("backlog");
      List<SourceRecord> late = resumed.stream().dropWhile(each -> keyOf(each) == null).toList();
      assertThat(late).hasSizeGreaterThan(1).allMatch(record -> guard.apply(record) != null);
    }
  }

  private void configure(PostgresServer server, String database) throws Exception {
    settings.putAll(ShippedFiles.connectorConfig("outbox-one-table-debezium.json"));
    settings.put("name", "outbox");
    settings.put("database.hostname", server.host());
    settings.put("database.port", Integer.toString(server.port()));
    settings.put("database.dbname", database);
    settings.put("database.user", server.user());
    settings.put("database.password", server.password());
    settings.put("heartbeat.interval.ms", "20");
  }

  /** Runs a task until it has returned the event with this key, and a record after that. */
  private List<SourceRecord> readUntil(String key, Map<String, ?> storedOffset) {
    PostgresConnectorTask task = new PostgresConnectorTask();
    task.initialize(contextWith(storedOffset));
    task.start(settings);
    List<SourceRecord> records = new ArrayList<>();
    try {
      Wait.require(
          "the event " + key,
          Duration.ofSeconds(90),
          () -> {
            records.addAll(task.poll());
            return records.stream().dropWhile(each -> !key.equals(keyOf(each))).count() > 1;
          });
    } finally {
      task.stop();
    }
    return records;
  }

  /** Null for a heartbeat. */
  private static String keyOf(SourceRecord record) {
    return record.valueSchema().field("after") == null
        ? null
        : ((Struct) record.value()).getStruct("after").getString("aggregate_id");
  }

  private SourceTaskContext contextWith(Map<String, ?> storedOffset) {
    OffsetStorageReader reader =
        new OffsetStorageReader() {
          @Override
          public <T> Map<String, Object> offset(Map<String, T> partition) {
            return storedOffset.isEmpty() ? null : new HashMap<>(storedOffset);
          }

          @Override
          public <T> Map<Map<String, T>, Map<String, Object>> offsets(
              Collection<Map<String, T>> partitions) {
            return storedOffset.isEmpty()
                ? Map.of()
                : partitions.stream().collect(toMap(each -> each, this::offset));
          }
        };
    return (SourceTaskContext)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {SourceTaskContext.class},
            (proxy, method, arguments) ->
                switch (method.getName()) {
                  case "offsetStorageReader" -> reader;
                  case "configs" -> settings;
                  default -> null;
                });
  }
}
