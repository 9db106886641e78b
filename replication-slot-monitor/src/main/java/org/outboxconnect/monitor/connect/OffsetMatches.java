package org.outboxconnect.monitor.connect;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.monitor.config.ConnectClusterConfig.Connector;
import org.outboxconnect.monitor.internal.connect.TimeLeft;
import org.outboxconnect.monitor.sample.Capture;
import org.outboxconnect.monitor.sample.ServerSample;
import org.outboxconnect.monitor.sample.SlotSample;
import org.outboxconnect.monitor.sample.StandaloneTable;

/**
 * Identifies the connector of a one-table setup whose settings do not show its database, because
 * the settings contain placeholders or another name of the host. This class matches a connector to
 * a server if the connector's offset lies between the slot's confirmed LSN and the end of that
 * server's WAL. The offset of a connector that reads another server is unrelated to these LSNs. A
 * match is remembered, because a fault can remove the slot or the offset.
 *
 * <p>Any thread may call {@link #see}. The other methods are for the thread that polls the cluster.
 */
final class OffsetMatches {
  private final ConnectorProbe probe;
  private final Map<String, ServerSample> samples = new ConcurrentHashMap<>();
  private final Set<Match> matches = new HashSet<>();

  /**
   * A connector that was matched to a server. The match ends when the connector is given another
   * address or slot.
   */
  private record Match(String server, String connector, List<String> target) {
    Match(String server, String connector, ConnectorModel settings) {
      this(
          server,
          connector,
          List.of(settings.host(), settings.port(), settings.database(), settings.slot()));
    }
  }

  OffsetMatches(ConnectorProbe probe) {
    this.probe = probe;
  }

  /**
   * Records the newest sample of a server. The sample must have been taken before the offsets with
   * which {@link #search} compares it are read.
   */
  void see(String server, ServerSample sample) {
    samples.put(server, sample);
  }

  boolean contains(String server, String connector, ConnectorModel settings) {
    return matches.contains(new Match(server, connector, settings));
  }

  /**
   * Looks for the connector of each slot whose connector is not known yet. If the offsets of
   * several connectors fit a slot, none of these connectors is accepted.
   *
   * @param known the connectors that are already identified
   * @return whether there is a new match
   */
  boolean search(String server, Json listing, List<Connector> known) {
    ServerSample sample = samples.remove(server);
    if (sample == null || sample.discovery().standaloneTables().isEmpty()) {
      return false;
    }
    StandaloneTable table = sample.discovery().standaloneTables().get(0);
    TimeLeft time = TimeLeft.of(ConnectorProbe.TIMEOUT);
    boolean isNew = false;
    for (SlotSample slot : sample.slots()) {
      List<String> candidates =
          listing.fields().keySet().stream()
              .filter(name -> mayRead(ConnectorProbe.settingsIn(listing, name), slot, table))
              .toList();
      if (known.stream()
          .anyMatch(each -> each.server().equals(server) && candidates.contains(each.name()))) {
        continue;
      }
      List<String> fitting =
          candidates.stream()
              .filter(name -> known.stream().noneMatch(each -> each.name().equals(name)))
              .filter(
                  name ->
                      probe
                          .committed(name, ConnectorProbe.settingsIn(listing, name), time)
                          .filter(offset -> OffsetSchedule.fits(offset, slot, sample))
                          .isPresent())
              .toList();
      if (fitting.size() == 1) {
        String name = fitting.get(0);
        isNew |=
            matches.add(new Match(server, name, ConnectorProbe.settingsIn(listing, name).model()));
      }
    }
    return isNew;
  }

  private static boolean mayRead(
      ConnectorSettings settings, SlotSample slot, StandaloneTable table) {
    Capture capture = settings.capture();
    return capture != null
        && capture.hasOneTableHeartbeat()
        && slot.name().equals(settings.knownSlot())
        && table.database().equals(slot.identity().database())
        && ConnectorModel.mayEqual(settings.model().database(), table.database());
  }
}
