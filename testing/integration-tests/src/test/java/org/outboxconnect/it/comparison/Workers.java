package org.outboxconnect.it.comparison;

import java.nio.file.Path;
import java.util.List;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.stack.EmbeddedStack;
import org.outboxconnect.stack.connect.ConnectCluster;
import org.outboxconnect.stack.connect.ConnectWorker;
import org.outboxconnect.stack.process.WorkFolder;

/** One side's group of workers, with the shipped worker properties. It starts with one worker. */
final class Workers implements AutoCloseable {

  private final WorkFolder folder = WorkFolder.create();
  private final String group;
  private ConnectCluster cluster;

  Workers(String group) {
    this.group = group;
  }

  /** The archive also contains the unchanged Debezium release that the other side runs. */
  void start(EmbeddedStack stack, Path furtherPlugins) {
    Path root = CdcPipeline.root();
    String archive = "outbox-connect-%s.zip".formatted(System.getProperty("outbox.version"));
    ConnectCluster.Builder builder =
        ConnectCluster.builder()
            .pluginArchive(root.resolve("connect-plugin/target").resolve(archive))
            .pluginFolder(furtherPlugins)
            .workerProperties(root.resolve("connector-configs/worker.properties"))
            .environment("OUTBOX_DB_HOST", stack.postgres().host())
            .environment("OUTBOX_DB_PORT", Integer.toString(stack.postgres().port()))
            .secret("db-password", Database.PASSWORD)
            .workerSetting("group.id", group);
    for (String store : List.of("config", "offset", "status")) {
      builder
          .workerSetting(store + ".storage.topic", group + "-" + store)
          .workerSetting(store + ".storage.replication.factor", "3");
    }
    cluster = builder.start(folder, stack.workersBootstrapServers());
  }

  String group() {
    return group;
  }

  ConnectCluster cluster() {
    return cluster;
  }

  /** The address of a worker that answers. */
  String restUrl() {
    return cluster.workers().stream()
        .filter(ConnectWorker::responsive)
        .findFirst()
        .orElseThrow()
        .restUrl();
  }

  /** Starts a further worker, and returns when it has joined the group. */
  void addWorker() {
    cluster.workers().stream()
        .filter(worker -> !worker.alive())
        .findFirst()
        .ifPresentOrElse(ConnectWorker::start, cluster::addWorker);
  }

  /** Stops all workers but the leader. */
  void keepOne() {
    List<ConnectWorker> alive = cluster.workers().stream().filter(ConnectWorker::alive).toList();
    if (alive.size() > 1) {
      alive.forEach(ConnectWorker::thaw);
      ConnectWorker leader = cluster.leader();
      alive.stream().filter(worker -> !worker.equals(leader)).forEach(ConnectWorker::stop);
    }
  }

  void copyLogsTo(Path target) {
    folder.copyLogsTo(target.resolve(group));
  }

  @Override
  public void close() {
    if (cluster != null) {
      cluster.close();
    }
    folder.close();
  }
}
