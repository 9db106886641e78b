package org.outboxconnect.monitor.internal;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.monitor.sample.Capture;
import org.outboxconnect.monitor.sample.OutboxSample;
import org.outboxconnect.monitor.sample.ServerSample;
import org.outboxconnect.monitor.sample.SlotSample;
import org.outboxconnect.monitor.sample.StandaloneTable;
import org.outboxconnect.monitor.watch.OutboxWatch;

/**
 * Finds the slot that relays each outbox table of a one-table setup. A <i>one-table setup</i> has
 * only a plain outbox table, which Debezium's own connector reads. Unlike a <i>full
 * installation</i>, it has no table {@code outbox_registry} in which the slot could be looked up.
 *
 * <p>This class infers the slot from the table's own publication instead. A table's <i>own
 * publication</i> is a publication that lists that table and no other.
 *
 * <p>If the slot or the publication is dropped, that inference can fail. This class then uses the
 * slot and the publication that it found in the previous poll, so that the monitor still expects
 * both, and raises an alert for the missing one. Not thread-safe.
 */
final class OneTableOutboxes {
  private List<OutboxWatch> previous = List.of();

  /**
   * Adds the one-table outboxes to a sample, which is the result of one poll. The sample must
   * already contain the connectors that Kafka Connect reports.
   */
  ServerSample addTo(ServerSample sample) {
    Map<String, Capture> captures = new HashMap<>();
    sample
        .connectors()
        .forEach(
            (slot, connector) ->
                Optional.ofNullable(connector.capture())
                    .ifPresent(capture -> captures.put(slot, capture)));
    return addTo(sample, captures);
  }

  /**
   * Adds the one-table outboxes to a sample. {@code captures} maps the name of each slot to the
   * settings that decide what its Debezium connector reads, such as the publication.
   */
  ServerSample addTo(ServerSample sample, Map<String, Capture> captures) {
    List<OutboxSample> all = new ArrayList<>(sample.outboxes());
    all.removeIf(outbox -> outbox.isOneTable() && mayBeAdopted(outbox, sample));
    List<OutboxWatch> found = new ArrayList<>();
    for (StandaloneTable table : sample.discovery().standaloneTables()) {
      if (all.stream().anyMatch(configured -> table.isTableOf(configured.watch()))) {
        continue;
      }
      Optional<OutboxSample> known =
          fromConnector(table, sample, captures)
              .or(() -> fromSlotName(table, sample))
              .or(() -> remembered(table));
      known.ifPresent(outbox -> found.add(outbox.watch()));
      known
          .or(() -> withoutAnySlot(table, sample))
          .filter(outbox -> !isSlotOfOtherDatabase(outbox, table, sample))
          .ifPresent(all::add);
    }
    previous = found;
    return sample.withOutboxes(all);
  }

  /**
   * Whether a full installation may have taken over the slot of {@code configured}, a one-table
   * outbox from the monitor's configuration. That is the case if an outbox of a full installation
   * uses the slot, or if a full installation exists but its status could not be read.
   */
  private static boolean mayBeAdopted(OutboxSample configured, ServerSample sample) {
    return (sample.discovery().installed() && sample.discovery().outboxes().hasFailed())
        || sample.outboxesOf(slotOf(configured.watch())).stream()
            .anyMatch(other -> other.status() != null);
  }

  /**
   * Finds the slot of a Debezium connector that reads the table's own publication.
   *
   * <p>If the database has only one outbox table, a connector also matches if it has the heartbeat
   * query of the one-table preset. This second rule finds the connector even if the publication is
   * missing, so that the monitor notices the missing publication.
   *
   * <p>Several connectors may match, because publications of other databases can have the same
   * name. This method ignores a connector whose slot is in another database. Among the remaining
   * connectors, it prefers one whose slot exists.
   */
  private static Optional<OutboxSample> fromConnector(
      StandaloneTable table, ServerSample sample, Map<String, Capture> captures) {
    boolean isOnlyTable = sample.discovery().standaloneTables().size() == 1;
    List<OutboxSample> candidates = new ArrayList<>();
    for (Map.Entry<String, Capture> entry : new TreeMap<>(captures).entrySet()) {
      Capture capture = entry.getValue();
      if (!ConnectorModel.isReference(capture.publication())
          && (table.ownPublications().contains(capture.publication())
              || (isOnlyTable && capture.hasOneTableHeartbeat()))) {
        candidates.add(table.relayedBy(entry.getKey(), capture.publication()));
      }
    }
    candidates.removeIf(outbox -> isSlotOfOtherDatabase(outbox, table, sample));
    return candidates.stream()
        .filter(outbox -> sample.slot(slotOf(outbox.watch())).isPresent())
        .findFirst()
        .or(() -> candidates.stream().findFirst());
  }

  /**
   * Finds the slot that has the same name as the table's own publication. The one-table preset
   * gives the slot and the publication the same name.
   */
  private static Optional<OutboxSample> fromSlotName(StandaloneTable table, ServerSample sample) {
    return sample.slots().stream()
        .filter(slot -> isIn(slot, table))
        .map(SlotSample::name)
        .filter(table.ownPublications()::contains)
        .findFirst()
        .map(name -> table.relayedBy(name, name));
  }

  private Optional<OutboxSample> remembered(StandaloneTable table) {
    return previous.stream()
        .filter(table::isTableOf)
        .findFirst()
        .map(watch -> table.relayedBy(slotOf(watch), Objects.requireNonNull(watch.publication())));
  }

  /**
   * Handles a table whose database has no logical slot at all. Nothing can then read the table's
   * publication, so this method returns the table as an outbox whose slot is missing. The real name
   * of the slot is unknown, so the slot is reported under the publication's name. Because that name
   * is only a guess, it is not remembered for later polls.
   */
  private static Optional<OutboxSample> withoutAnySlot(StandaloneTable table, ServerSample sample) {
    return sample.slots().stream().anyMatch(slot -> isIn(slot, table))
        ? Optional.empty()
        : table.ownPublications().stream()
            .sorted()
            .findFirst()
            .map(name -> table.relayedBy(name, name));
  }

  /**
   * Whether the outbox's slot exists but is not in the table's database. Slot names are unique on
   * the whole server.
   */
  private static boolean isSlotOfOtherDatabase(
      OutboxSample outbox, StandaloneTable table, ServerSample sample) {
    return sample.slot(slotOf(outbox.watch())).filter(slot -> !isIn(slot, table)).isPresent();
  }

  private static boolean isIn(SlotSample slot, StandaloneTable table) {
    return table.database().equals(slot.identity().database());
  }

  private static String slotOf(OutboxWatch watch) {
    return Objects.requireNonNull(watch.slot());
  }
}
