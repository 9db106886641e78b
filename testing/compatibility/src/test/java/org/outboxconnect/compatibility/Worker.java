package org.outboxconnect.compatibility;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.outboxconnect.stack.connect.ConnectCluster;
import org.outboxconnect.stack.connect.ConnectRest;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.WorkFolder;

/**
 * The Connect worker that has one version of the plugin, among the shared {@link Servers}. Each is
 * a cluster of its own, but all store their offsets in one topic. Connectors log in to {@link
 * #DATABASE} as role {@code relay}.
 */
final class Worker {

  static final String DATABASE = "shop";

  private static final Map<String, Worker> STARTED = new HashMap<>();
  private static final Path SECRETS = Servers.FOLDER.folder("secrets");

  private final String version;
  private final WorkFolder folder = WorkFolder.create();
  private final ConnectCluster cluster;

  private Worker(String version, Path plugin, Release properties) throws IOException {
    this.version = version;
    PostgresServer postgres = Servers.postgres();
    Files.writeString(SECRETS.resolve("db-password"), Database.PASSWORD);
    cluster =
        ConnectCluster.builder()
            .pluginArchive(plugin)
            .workerProperties(properties.path("connector-configs/worker.properties"))
            .workerSetting("group.id", "connect-" + version)
            .workerSetting("config.storage.topic", configTopic())
            .workerSetting("status.storage.topic", "connect-statuses-" + version)
            .workerSetting("config.providers.dir.param.allowed.paths", SECRETS.toString())
            .workerSetting("offset.flush.interval.ms", "250")
            .workerSetting("scheduled.rebalance.max.delay.ms", "0")
            .environment("OUTBOX_DB_HOST", postgres.host())
            .environment("OUTBOX_DB_PORT", String.valueOf(postgres.port()))
            .environment("OUTBOX_DB_NAME", DATABASE)
            .environment("OUTBOX_DB_USER", "relay")
            .start(folder, Servers.kafka());
  }

  static Worker released(Release release) throws IOException {
    return of(release.toString(), release.pluginArchive(), release);
  }

  /** An upgrade keeps the released worker properties. */
  static Worker current() throws IOException {
    return of("current", Current.pluginArchive(), Release.LATEST);
  }

  private static Worker of(String version, Path plugin, Release properties) throws IOException {
    if (!STARTED.containsKey(version)) {
      STARTED.put(version, new Worker(version, plugin, properties));
    }
    return STARTED.get(version);
  }

  /** Reads a connector file, for any of the workers. */
  static ConnectorFile read(Path file) {
    return ConnectorFile.read(file).onOneBroker().secretsFolder(SECRETS);
  }

  static void clearAll(Path logs) {
    for (Worker worker : STARTED.values()) {
      worker.folder.copyLogsTo(logs.resolve(worker.version));
      worker.deleteConnectors();
    }
  }

  void deleteConnectors() {
    rest().get("/connectors").forEach(name -> rest().delete(name.asText()));
  }

  ConnectRest rest() {
    return cluster.rest();
  }

  /** Points outboxctl at the producer's database, the broker and this worker. */
  Map<String, String> environment() {
    Map<String, String> environment = new HashMap<>(Servers.environment(DATABASE));
    environment.put("OUTBOXCTL_CONNECT", restUrl());
    environment.put("OUTBOXCTL_BOOTSTRAP_SERVER", Servers.kafka());
    return environment;
  }

  String restUrl() {
    return cluster.worker(0).restUrl();
  }

  String configTopic() {
    return "connect-configs-" + version;
  }
}
