package org.outboxconnect.monitor.internal.config;

import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.rules.Thresholds;

/**
 * All settings of one monitor. The record is immutable. Its settings are valid, and consistent with
 * each other.
 *
 * @param listen the address on which the monitor serves HTTP
 * @param pollInterval time between two polls of a server
 * @param historyDirectory the directory in which the monitor saves each server's WAL history. The
 *     monitor bases its forecasts on that history. Null if the history is not kept across restarts
 * @param thresholds the thresholds at which the monitor raises findings
 * @param servers the servers to monitor; at least one, with distinct names
 * @param connectClusters the Kafka Connect clusters whose connectors read the monitored slots
 * @param webhooks the webhooks to which the monitor sends alerts
 * @param externalUrl the URL at which people reach the monitor; alerts use it to link to the
 *     runbooks that the monitor serves
 */
public record MonitorConfig(
    Listen listen,
    Duration pollInterval,
    @Nullable Path historyDirectory,
    Thresholds thresholds,
    List<ServerConfig> servers,
    List<ConnectClusterConfig> connectClusters,
    List<WebhookConfig> webhooks,
    URI externalUrl) {

  /** Copies the lists. */
  public MonitorConfig {
    servers = List.copyOf(servers);
    connectClusters = List.copyOf(connectClusters);
    webhooks = List.copyOf(webhooks);
  }

  /**
   * The address on which the monitor serves HTTP.
   *
   * @param host the host name or IP address to bind to
   * @param port the TCP port; 0 for any free port
   */
  public record Listen(String host, int port) {

    /**
     * Returns the URL of this address. A wildcard address such as {@code 0.0.0.0} is replaced by
     * the machine's name from the environment variable HOSTNAME, or by {@code localhost} if that
     * variable is unset. This method makes no DNS lookup.
     */
    URI url() {
      String name =
          Set.of("0.0.0.0", "::", "[::]").contains(host)
              ? Objects.requireNonNullElse(System.getenv("HOSTNAME"), "localhost")
              : host;
      try {
        return new URI("http", null, name, port, "/", null, null);
      } catch (URISyntaxException invalid) {
        return URI.create("http://localhost:%d/".formatted(port));
      }
    }
  }
}
