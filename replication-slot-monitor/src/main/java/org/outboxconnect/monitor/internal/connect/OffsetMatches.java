package org.outboxconnect.monitor.internal.connect;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.diagnosis.internal.connect.TimeLeft;
import org.outboxconnect.diagnosis.internal.sample.Capture;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;
import org.outboxconnect.diagnosis.internal.sample.SlotSample;
import org.outboxconnect.diagnosis.internal.sample.StandaloneTable;
import org.outboxconnect.monitor.internal.config.ConnectClusterConfig.Connector;

/**
 * Identifies the connector of a one-table setup when the connector's settings do not show which
 * database it reads. That happens if the settings contain placeholders, or use a different host
 * name than the monitor does.
 *
 * <p>This class uses the connector's offset instead, which is an LSN. If the connector reads a slot
 * of a given server, the offset lies between that slot's confirmed LSN and the end of the server's
 * WAL. If the connector reads another server, the offset is unrelated to those two LSNs. An offset
 * in that range therefore counts as a <i>match</i> between the connector and the server.
 *
 * <p>A match is remembered, because a later fault can remove the slot or the offset, and the
 * comparison could then not be repeated.
 *
 * <p>Not thread-safe.
 */
final class OffsetMatches {
  private final ConnectorProbe probe;
  private final Set<Match> matches = new HashSet<>();

  /**
   * A connector that was matched to a server. {@code target} holds the host, port, database and
   * slot from the connector's settings, so the match stops applying if one of these settings
   * changes.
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

  boolean contains(String server, String connector, ConnectorModel settings) {
    return matches.contains(new Match(server, connector, settings));
  }

  /**
   * Looks for the connector of each slot whose connector is not known yet. If the offsets of
   * several connectors lie between a slot's confirmed LSN and the end of the WAL, none of these
   * connectors is accepted.
   *
   * @param sample the server's newest sample. In a sample that is taken after the offsets are read,
   *     the slot could already have advanced past the offset of its own connector
   * @param known the connectors that are already identified
   * @return whether there is a new match
   */
  boolean search(
      String server, @Nullable ServerSample sample, Json listing, List<Connector> known) {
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
