package org.outboxconnect.monitor.internal.connect;

import java.net.http.HttpClient;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.outboxconnect.diagnosis.internal.connect.RestClient;
import org.outboxconnect.diagnosis.internal.status.ConnectorStatus;
import org.outboxconnect.diagnosis.internal.status.ServerStatus;
import org.outboxconnect.diagnosis.internal.thread.SmallThreads;
import org.outboxconnect.monitor.internal.config.ConnectClusterConfig;

/**
 * All configured Kafka Connect clusters. Whenever the monitor polls a database server, it also
 * polls the clusters whose connectors read a slot on that server. Thread-safe.
 */
public final class ConnectClusters implements AutoCloseable {

  private static final Duration CONNECT = Duration.ofSeconds(5);
  private static final int CLIENT_THREADS = 2;

  private final List<ClusterWatch> clusters;
  private final ExecutorService client;

  private ConnectClusters(
      List<ConnectClusterConfig> configs, Duration maxAge, InstantSource clock) {
    this.client =
        new ThreadPoolExecutor(
            CLIENT_THREADS,
            CLIENT_THREADS,
            0,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            new SmallThreads("outbox-monitor-connect"),
            // The HttpClient still submits tasks shortly after close(). Drop them silently.
            new ThreadPoolExecutor.DiscardPolicy());
    if (configs.isEmpty()) {
      // No cluster is configured, so do not create an HttpClient. It would start a thread at once,
      // even though it is never used.
      this.clusters = List.of();
    } else {
      HttpClient http = http(client);
      this.clusters =
          configs.stream().map(config -> new ClusterWatch(config, http, maxAge, clock)).toList();
    }
  }

  /**
   * Prepares to poll the given clusters. This method does not send any request yet.
   *
   * @param configs the clusters
   * @param pollInterval time between two polls of a server
   * @param clock the clock for the backoff between automatic restarts of a failed task (see {@link
   *     TaskRestarter})
   */
  public static ConnectClusters of(
      List<ConnectClusterConfig> configs, Duration pollInterval, InstantSource clock) {
    return new ConnectClusters(
        configs, pollInterval.multipliedBy(ServerStatus.STALE_INTERVALS), clock);
  }

  static HttpClient http(ExecutorService threads) {
    return RestClient.http(CONNECT).executor(threads).build();
  }

  /** Returns the connectors that read from the database server with the given name. */
  public SlotConnectors of(String server) {
    return new SlotConnectors(server, clusters);
  }

  /**
   * Returns the status of each connector. A cluster may also have connectors that read from a
   * monitored database, but that the monitor could not identify. The list then has an additional
   * status that reports this problem.
   */
  public List<ConnectorStatus> statuses() {
    return clusters.stream().flatMap(ClusterWatch::statuses).toList();
  }

  /** Ends all requests and threads. */
  @Override
  public void close() {
    clusters.forEach(ClusterWatch::close);
    client.shutdownNow();
  }
}
