package org.outboxconnect.monitor.config;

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
 * @param urls REST interfaces of its workers, tried in order
 * @param login for HTTP basic authentication; null for none
 * @param connectors the connectors that read from slots
 * @param restart the policy for restarting failed tasks; null if the monitor restarts no task
 * @param discoverFor the database servers whose connectors the monitor discovers by itself; empty
 *     to monitor only those listed in {@code connectors}
 */
public record ConnectClusterConfig(
    String name,
    List<URI> urls,
    @Nullable Login login,
    List<Connector> connectors,
    @Nullable Restart restart,
    List<ServerConfig> discoverFor) {

  /** Copies the lists. */
  public ConnectClusterConfig {
    urls = List.copyOf(urls);
    connectors = List.copyOf(connectors);
    discoverFor = List.copyOf(discoverFor);
  }

  /** Creates a cluster that monitors only the listed connectors, without discovery. */
  public ConnectClusterConfig(
      String name,
      List<URI> urls,
      @Nullable Login login,
      List<Connector> connectors,
      @Nullable Restart restart) {
    this(name, urls, login, connectors, restart, List.of());
  }

  /**
   * User of the REST interface.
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
   * @param server name of a {@link ServerConfig}
   * @param slot the connector's slot on that server; null if the connector has no slot, or if the
   *     slot's name is to be read from the connector's settings
   */
  public record Connector(String name, String server, @Nullable String slot) {}

  /**
   * The restart policy for failed tasks. The backoff doubles with each attempt, and resets once a
   * task has run for as long as the maximum backoff.
   *
   * @param attempts the maximum number of consecutive restarts of a task
   * @param firstWait time between the failure and the first attempt
   * @param longestWait the maximum backoff
   */
  public record Restart(int attempts, Duration firstWait, Duration longestWait) {}
}
