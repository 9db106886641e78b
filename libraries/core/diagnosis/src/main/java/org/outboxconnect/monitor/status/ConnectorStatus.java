package org.outboxconnect.monitor.status;

import org.jspecify.annotations.Nullable;
import org.outboxconnect.monitor.sample.ConnectSample;
import org.outboxconnect.monitor.sample.Reading;

/**
 * What Kafka Connect said about one connector.
 *
 * @param cluster name of the Connect cluster in the configuration
 * @param connector its name
 * @param server the configured name of the database server that the connector reads
 * @param slot its slot; null for a polling connector
 * @param sample the connector's state in Kafka Connect, or the reason why it could not be read
 * @param restarts restarts of its tasks that the monitor asked for
 * @param absentAt the URL of a worker that does not list this connector; null unless the connector
 *     is known to be absent
 */
public record ConnectorStatus(
    String cluster,
    String connector,
    String server,
    @Nullable String slot,
    Reading<ConnectSample> sample,
    long restarts,
    @Nullable String absentAt) {

  /**
   * The placeholder for a connector name that is not known. The monitor can discover a cluster's
   * connectors by itself. If that discovery has a problem, the monitor reports the problem in an
   * additional {@code ConnectorStatus} that has this connector name.
   */
  public static final String UNIDENTIFIED = "(unidentified)";

  /** Creates the status of a connector that is not known to be absent. */
  public ConnectorStatus(
      String cluster,
      String connector,
      String server,
      @Nullable String slot,
      Reading<ConnectSample> sample,
      long restarts) {
    this(cluster, connector, server, slot, sample, restarts, null);
  }
}
