package org.outboxconnect.diagnosis.internal.status;

import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.sample.ConnectSample;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.TaskRole;

/**
 * What Kafka Connect said about one connector.
 *
 * @param cluster the name of the Connect cluster in the monitor's configuration
 * @param connector the connector's name
 * @param server the configured name of the database server that the connector reads
 * @param slot the connector's slot; null for a polling connector, or if the slot is not known
 * @param sample the connector's state in Kafka Connect, or the reason why that state could not be
 *     read
 * @param restarts how many restarts of the connector's tasks the monitor has requested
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
   * connectors by itself. If that discovery has a problem, the monitor creates an additional {@code
   * ConnectorStatus} to report the problem, and uses this placeholder as the connector's name.
   */
  public static final String UNIDENTIFIED = "(unidentified)";

  ConnectorStatus withRoles(Map<Integer, TaskRole> roles) {
    Reading<ConnectSample> found = sample.map(known -> known.withRoles(roles));
    return new ConnectorStatus(cluster, connector, server, slot, found, restarts, absentAt);
  }
}
