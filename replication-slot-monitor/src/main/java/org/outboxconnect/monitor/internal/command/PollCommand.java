package org.outboxconnect.monitor.internal.command;

import static java.util.Objects.requireNonNull;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.monitor.internal.config.ConnectClusterConfig;
import org.outboxconnect.monitor.internal.config.MonitorConfig;
import org.outboxconnect.monitor.internal.config.ServerConfig;
import picocli.CommandLine.ParentCommand;

/**
 * A command that only polls, and so can safely run while another instance of the monitor is
 * running. The command does not restart Kafka Connect tasks or send alerts. It does not run the
 * canary, which measures a connector's delay and can write a test message to the WAL. Nor does it
 * write to the history directory, in which the monitor keeps its past measurements of the WAL.
 */
abstract class PollCommand implements Callable<Integer> {

  @ParentCommand private @Nullable Main main;

  @Override
  public final Integer call() throws InterruptedException {
    Main parent = requireNonNull(main);
    return parent.onlyValidates() ? parent.validate() : execute(parent);
  }

  /** Runs the command and returns its exit code. */
  abstract int execute(Main parent) throws InterruptedException;

  /**
   * Returns a copy of the configuration that has only the selected servers, and polls them at the
   * given interval. The copy omits the features that have side effects: the canary, the history
   * directory, task restarts and webhooks.
   */
  static MonitorConfig readOnly(
      MonitorConfig config, Duration interval, Predicate<String> selected) {
    List<ServerConfig> servers =
        config.servers().stream()
            .filter(server -> selected.test(server.name()))
            .map(s ->
                new ServerConfig(
                    s.name(),
                    s.access(),
                    s.slots(),
                    s.outboxes(),
                    s.limits(),
                    s.walDirectoryInterval(),
                    null))
            .toList();
    List<ConnectClusterConfig> clusters =
        config.connectClusters().stream().map(cluster -> readOnly(cluster, selected)).toList();
    return new MonitorConfig(
        config.listen(),
        interval,
        null,
        config.thresholds(),
        servers,
        clusters,
        List.of(),
        config.externalUrl());
  }

  private static ConnectClusterConfig readOnly(
      ConnectClusterConfig cluster, Predicate<String> selected) {
    return new ConnectClusterConfig(
        cluster.name(),
        cluster.urls(),
        cluster.login(),
        cluster.connectors().stream().filter(one -> selected.test(one.server())).toList(),
        null,
        cluster.discoverFor().stream().filter(one -> selected.test(one.name())).toList());
  }
}
