package org.outboxconnect.monitor.internal.connect;

import static org.outboxconnect.contract.internal.connector.ConnectorModel.mayEqual;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.diagnosis.internal.connect.Connector;
import org.outboxconnect.diagnosis.internal.sample.ConnectSample;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.Reading.Reason;
import org.outboxconnect.internal.url.DatabaseUrl;
import org.outboxconnect.monitor.internal.config.ConnectClusterConfig;
import org.outboxconnect.monitor.internal.config.ConnectClusterConfig.Watched;
import org.outboxconnect.monitor.internal.config.ServerConfig;

/**
 * The connectors of a Connect cluster that were found to read the monitored databases. A connector
 * belongs to a database only if its settings name the same host, port and database. A matching slot
 * name is not enough, and neither is a placeholder such as {@code ${env:DB_HOST}}, because other
 * services on a shared cluster use the same slot names and placeholders.
 *
 * <p>There is an exception for a <i>one-table setup</i>, in which a connector reads a plain outbox
 * table without the other tables and functions of Outbox Connect. {@link OffsetMatches} can
 * identify such a connector by comparing the connector's offset with the server's WAL positions.
 *
 * @param connectors the connectors that certainly belong to a monitored database
 * @param problem why the list may be incomplete; null if it is complete
 * @param foundNone whether the cluster has no connector that could belong to a monitored database
 */
record Discovery(
    List<Watched> connectors, Reading.@Nullable Unknown<ConnectSample> problem, boolean foundNone) {

  private static final Pattern LOOPBACK = Pattern.compile("(?i)localhost|127\\..*|\\[?::1]?");

  static Discovery failed(Reason reason, String detail) {
    return new Discovery(List.of(), new Reading.Unknown<>(reason, detail), false);
  }

  static Discovery of(
      Reading<List<Connector>> response, ConnectClusterConfig cluster, OffsetMatches matches) {
    if (response instanceof Reading.Unknown<?> unknown) {
      return failed(unknown.reason(), "cannot list the connectors: " + unknown.detail());
    }

    // Find out whether the workers run on the monitor's machine. Only then does "localhost" in a
    // connector's settings mean the same host as it does for the monitor.
    boolean local = cluster.urls().stream().allMatch(u -> LOOPBACK.matcher(u.getHost()).matches());
    Map<String, Watched> found = new TreeMap<>();
    Set<String> undecidable = new TreeSet<>();
    Set<String> otherAddress = new TreeSet<>();
    for (ServerConfig server : cluster.discoverFor()) {
      if (server.access().isStore()) {
        // This database is not PostgreSQL. Its connectors hide their database URL, so they cannot
        // be discovered, and the operator must list them.
        continue;
      }
      DatabaseUrl url = new DatabaseUrl(server.access().url(), server.access().user(), Map.of());
      for (Connector connector : response.value().orElseThrow()) {
        String name = connector.name();
        ConnectorModel settings = connector.model();
        String slot = connector.knownSlot();
        if (settings.kind() == ConnectorModel.Kind.OTHER
            || !mayEqual(settings.database(), url.database())
            || (slot != null && !server.slots().selects(slot))) {
          continue;
        }
        if (matches.contains(server.name(), connector)) {
          found.putIfAbsent(name, new Watched(name, server.name(), null));
        } else if (!connector.mayHaveAddress(url)) {
          // The connector's address differs from this server's address. Either the connector reads
          // another server, or it reaches this server under another name. If no connector is found
          // at all, the monitor tells the operator that this one may read the database.
          otherAddress.add(name);
        } else if (!connector.names(url)
            || (!local && LOOPBACK.matcher(settings.host()).matches())) {
          undecidable.add(name);
        } else {
          found.putIfAbsent(name, new Watched(name, server.name(), null));
        }
      }
    }
    if (found.isEmpty()) {
      undecidable.addAll(otherAddress);
    }
    boolean complete = !found.isEmpty() && undecidable.isEmpty();
    return new Discovery(
        List.copyOf(found.values()),
        complete ? null : askForName(undecidable),
        found.isEmpty() && undecidable.isEmpty());
  }

  private static Reading.Unknown<ConnectSample> askForName(Set<String> candidates) {
    String cause =
        candidates.isEmpty()
            ? "no connector of this cluster uses the monitored database"
            : "the settings of connectors %s do not show whether they use the monitored database"
                .formatted(candidates.stream().limit(10).toList());
    return new Reading.Unknown<>(
        Reason.FAILED,
        cause + ". [Hint: name the connector with --connector NAME, or list it under connectors]");
  }
}
