package org.outboxconnect.monitor.internal.config;

import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The monitor's settings for one Kafka Connect cluster.
 *
 * @param name the cluster's unique name, which is the value of the metric label {@code
 *     connect_cluster}
 * @param urls the URLs of the workers' REST interfaces, which the monitor tries in order
 * @param login the credentials for HTTP basic authentication; null if none are used
 * @param connectors the connectors to monitor, each with the slot that it reads, if it has one
 * @param restart the policy for restarting failed tasks; null if the monitor restarts no task
 * @param discoverFor the database servers whose connectors the monitor discovers by itself; if the
 *     list is empty, the monitor watches only the connectors in {@code connectors}
 */
public record ConnectClusterConfig(
    String name,
    List<URI> urls,
    @Nullable Login login,
    List<Watched> connectors,
    @Nullable Restart restart,
    List<ServerConfig> discoverFor) {

  /** Copies the lists. */
  public ConnectClusterConfig {
    urls = List.copyOf(urls);
    connectors = List.copyOf(connectors);
    discoverFor = List.copyOf(discoverFor);
  }

  /**
   * The credentials for the workers' REST interface.
   *
   * @param user the user name
   * @param password supplies the password; it is called for each request, so that the password can
   *     be rotated without restarting the monitor
   */
  public record Login(String user, Supplier<String> password) {}

  /**
   * A connector and its slot.
   *
   * @param name the connector's name
   * @param server the name of the connector's database server, as given in its {@link ServerConfig}
   * @param slot the connector's slot on that server; null if the connector has no slot, or if the
   *     slot's name is to be read from the connector's settings
   */
  public record Watched(String name, String server, @Nullable String slot) {}

  /**
   * The restart policy for failed tasks. The backoff doubles with each attempt, and resets once a
   * task has run for as long as the maximum backoff.
   *
   * @param attempts the maximum number of consecutive restarts of a task
   * @param firstWait the first backoff, which is the time between a task's failure and the first
   *     restart
   * @param longestWait the maximum backoff
   */
  public record Restart(int attempts, Duration firstWait, Duration longestWait) {}
}
