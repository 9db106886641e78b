package org.outboxconnect.monitor.internal.connect;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.diagnosis.internal.connect.Connector;
import org.outboxconnect.diagnosis.internal.connect.TimeLeft;
import org.outboxconnect.diagnosis.internal.sample.Capture;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;
import org.outboxconnect.diagnosis.internal.sample.SlotSample;
import org.outboxconnect.diagnosis.internal.sample.StandaloneTable;
import org.outboxconnect.monitor.internal.config.ConnectClusterConfig.Watched;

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
    static Match of(String server, Connector connector) {
      ConnectorModel settings = connector.model();
      return new Match(
          server,
          connector.name(),
          List.of(settings.host(), settings.port(), settings.database(), settings.slot()));
    }
  }

  OffsetMatches(ConnectorProbe probe) {
    this.probe = probe;
  }

  boolean contains(String server, Connector connector) {
    return matches.contains(Match.of(server, connector));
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
      String server, @Nullable ServerSample sample, List<Connector> listing, List<Watched> known) {
    if (sample == null || sample.discovery().standaloneTables().isEmpty()) {
      return false;
    }
    StandaloneTable table = sample.discovery().standaloneTables().get(0);
    TimeLeft time = TimeLeft.of(ConnectorProbe.TIMEOUT);
    boolean isNew = false;
    for (SlotSample slot : sample.slots()) {
      List<Connector> candidates =
          listing.stream().filter(each -> mayRead(each, slot, table)).toList();
      List<String> names = candidates.stream().map(Connector::name).toList();
      if (known.stream()
          .anyMatch(each -> each.server().equals(server) && names.contains(each.name()))) {
        continue;
      }
      List<Connector> fitting =
          candidates.stream()
              .filter(one -> known.stream().noneMatch(each -> each.name().equals(one.name())))
              .filter(one ->
                  Connector.committed(probe.offset(one, time))
                      .filter(offset -> OffsetSchedule.fits(offset, slot, sample))
                      .isPresent())
              .toList();
      if (fitting.size() == 1) {
        isNew |= matches.add(Match.of(server, fitting.get(0)));
      }
    }
    return isNew;
  }

  private static boolean mayRead(Connector settings, SlotSample slot, StandaloneTable table) {
    Capture capture = Capture.of(settings.model());
    return capture != null
        && capture.hasOneTableHeartbeat()
        && slot.name().equals(settings.knownSlot())
        && table.database().equals(slot.identity().database())
        && ConnectorModel.mayEqual(settings.model().database(), table.database());
  }
}
