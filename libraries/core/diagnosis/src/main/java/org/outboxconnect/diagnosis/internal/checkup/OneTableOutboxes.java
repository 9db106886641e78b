package org.outboxconnect.diagnosis.internal.checkup;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.contract.internal.postgresql.PossibleGap;
import org.outboxconnect.diagnosis.internal.sample.Capture;
import org.outboxconnect.diagnosis.internal.sample.ConnectSample;
import org.outboxconnect.diagnosis.internal.sample.OutboxSample;
import org.outboxconnect.diagnosis.internal.sample.Publication;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;
import org.outboxconnect.diagnosis.internal.sample.SlotSample;
import org.outboxconnect.diagnosis.internal.sample.StandaloneTable;
import org.outboxconnect.diagnosis.internal.watch.OutboxWatch;

/**
 * Finds the slot that relays each outbox table of a one-table setup. A <i>one-table setup</i> has
 * only a plain outbox table, a publication and a slot. Unlike a <i>full installation</i>, it has no
 * table {@code outbox_registry} in which the slot could be looked up.
 *
 * <p>This class infers the slot from the table's own publication instead. A table's <i>own
 * publication</i> is a publication that lists that table, and only outbox tables.
 *
 * <p>If the slot or the publication is dropped, that inference can fail. This class then uses the
 * slot and the publication that it found in the previous poll, so that the monitor still expects
 * both, and raises an alert for the missing one. Not thread-safe.
 */
final class OneTableOutboxes {
  private List<OutboxWatch> previous = List.of();
  private Map<String, PossibleGap> gaps = Map.of();

  /** A slot, and the publication with which it is read. */
  private record Relay(String slot, String publication) {
    static Relay of(OutboxSample outbox) {
      return new Relay(slotOf(outbox.watch()), Objects.toString(outbox.watch().publication(), ""));
    }
  }

  /**
   * Adds the one-table outboxes to a sample, which is the result of one poll. The sample must
   * already contain the connectors that Kafka Connect reports.
   */
  ServerSample addTo(ServerSample sample) {
    List<OutboxSample> all = new ArrayList<>(sample.outboxes());
    all.removeIf(outbox -> outbox.isOneTable() && mayBeAdopted(outbox, sample));
    List<OutboxWatch> found = new ArrayList<>();
    List<StandaloneTable> unread = new ArrayList<>();
    for (StandaloneTable table : sample.discovery().standaloneTables()) {
      if (all.stream().anyMatch(configured -> table.isTableOf(configured.watch()))) {
        continue;
      }
      Optional<OutboxSample> known =
          fromConnector(table, sample)
              .or(() -> fromSlotName(table, sample))
              .or(() -> remembered(table));
      known.ifPresent(outbox -> found.add(outbox.watch()));
      known
          .or(() -> withoutAnySlot(table, sample))
          .filter(outbox -> !isSlotOfOtherDatabase(outbox, table, sample))
          .ifPresentOrElse(all::add, () -> unread.add(table));
    }
    for (StandaloneTable table : List.copyOf(unread)) {
      Optional<OutboxSample> outbox = misdirected(table, all, sample);
      if (outbox.isPresent()) {
        all.add(outbox.get());
        unread.remove(table);
      }
    }
    previous = found;
    unread.removeIf(StandaloneTable::isListed);
    all.addAll(unlisted(unread, all, sample));
    return sample.withOutboxes(withGaps(all, sample));
  }

  /**
   * Finds the slot of a table whose connector reads another publication than the table's own. That
   * is the only connector of the one-table setup that has a slot in this database, and relays no
   * other outbox.
   */
  private static Optional<OutboxSample> misdirected(
      StandaloneTable table, List<OutboxSample> outboxes, ServerSample sample) {
    List<String> spare =
        sample.slots().stream()
            .filter(slot -> isIn(slot, table))
            .map(SlotSample::name)
            .filter(slot -> outboxes.stream().noneMatch(outbox -> outbox.slots().contains(slot)))
            .filter(slot -> captureOf(slot, sample) != null && vacant(slot, sample).isPresent())
            .toList();
    return table.ownPublications().stream()
        .sorted()
        .findFirst()
        .filter(any -> spare.size() == 1)
        .map(own -> table.relayedBy(spare.get(0), own));
  }

  /**
   * Finds the slot of the tables that no publication lists, as after a migration has recreated
   * them. They belong to the relay that has no table left, or else to the database's only relay. If
   * that leaves a choice, the result is empty, and {@link ServerSample#unpublishedTables} has the
   * tables.
   */
  private static List<OutboxSample> unlisted(
      List<StandaloneTable> tables, List<OutboxSample> outboxes, ServerSample sample) {
    if (tables.isEmpty()) {
      return List.of();
    }
    List<Relay> used =
        outboxes.stream().filter(OutboxSample::isOneTable).map(Relay::of).distinct().toList();
    List<String> otherSlots =
        sample.slots().stream()
            .filter(slot -> isIn(slot, tables.get(0)))
            .map(SlotSample::name)
            .filter(name -> used.stream().noneMatch(relay -> relay.slot().equals(name)))
            .toList();
    List<Relay> vacant =
        otherSlots.stream().flatMap(slot -> vacant(slot, sample).stream()).toList();
    List<Relay> candidates;
    if (!otherSlots.isEmpty()) {
      candidates = used.isEmpty() || tables.size() == 1 ? vacant : List.of();
    } else if (used.isEmpty()) {
      candidates =
          sample.connectors().keySet().stream()
              .filter(slot -> sample.slot(slot).isEmpty())
              .flatMap(slot -> vacant(slot, sample).stream())
              .toList();
    } else {
      candidates = used;
    }
    if (candidates.size() != 1 || candidates.get(0).publication().isEmpty()) {
      return List.of();
    }
    Relay relay = candidates.get(0);
    Capture capture = captureOf(relay.slot(), sample);
    return tables.stream()
        .map(table -> table.relayedBy(relay.slot(), relay.publication()))
        .filter(outbox ->
            capture == null
                || (used.isEmpty() && tables.size() == 1)
                || capture.excluding(outbox).isEmpty())
        .toList();
  }

  /** Returns the relay of a slot without a known table, if it is one of the one-table setup. */
  private static Optional<Relay> vacant(String slot, ServerSample sample) {
    Capture capture = captureOf(slot, sample);
    if (capture != null && !ConnectorModel.isReference(capture.publication())) {
      return Optional.of(new Relay(slot, capture.publication()))
          .filter(relay -> capture.hasOneTableHeartbeat());
    }
    return Optional.of(new Relay(slot, slot))
        .filter(relay -> sample.discovery().emptyPublications().contains(slot));
  }

  private static @Nullable Capture captureOf(String slot, ServerSample sample) {
    ConnectSample connector = sample.connectors().get(slot);
    return connector == null ? null : connector.capture();
  }

  /**
   * Adds the possible gaps that nobody has acknowledged. A connector's offset is not read at every
   * poll, so the gap of the previous poll stands in for it meanwhile.
   */
  private List<OutboxSample> withGaps(List<OutboxSample> outboxes, ServerSample sample) {
    Map<String, PossibleGap> open = new HashMap<>();
    List<OutboxSample> all = new ArrayList<>();
    for (OutboxSample outbox : outboxes) {
      PossibleGap gap = outbox.isOneTable() ? gapOf(outbox, sample) : null;
      if (gap != null) {
        open.put(slotOf(outbox.watch()), gap);
      }
      all.add(outbox.withGap(gap));
    }
    gaps = open;
    return all;
  }

  private @Nullable PossibleGap gapOf(OutboxSample outbox, ServerSample sample) {
    String slot = slotOf(outbox.watch());
    ConnectSample connector = sample.connectors().get(slot);
    boolean isCurrent =
        connector != null && connector.committed() != null && !outbox.publication().hasFailed();
    Optional<PossibleGap> known =
        Stream.concat(
                Stream.ofNullable(connector == null ? null : connector.gap()),
                Stream.ofNullable(isCurrent ? null : gaps.get(slot)))
            .filter(gap -> !outbox.notes().acknowledges(gap))
            .reduce(PossibleGap::and);
    return outbox.notes().unacknowledged(known).orElse(null);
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
   * Finds the slot of a connector that reads the table's own publication.
   *
   * <p>A connector that writes the heartbeat of the one-table setup also matches if its publication
   * includes the table in any other way, or if the database has only this outbox table and only
   * this connector. The monitor then finds the connector even if the publication is missing.
   *
   * <p>Several connectors may match, because publications of other databases can have the same
   * name. This method ignores a connector whose slot is in another database. Among the remaining
   * connectors, it prefers one whose slot exists, and then one whose slot is named after the
   * publication.
   */
  private static Optional<OutboxSample> fromConnector(StandaloneTable table, ServerSample sample) {
    boolean isOnlyPair =
        sample.discovery().standaloneTables().size() == 1 && sample.connectors().size() == 1;
    List<OutboxSample> candidates = new ArrayList<>();
    for (String slot : new TreeSet<>(sample.connectors().keySet())) {
      Capture capture = captureOf(slot, sample);
      if (capture == null || ConnectorModel.isReference(capture.publication())) {
        continue;
      }
      OutboxSample outbox = table.relayedBy(slot, capture.publication());
      boolean isCaptured =
          outbox.publication().value().filter(Publication::hasTable).isPresent()
              && capture.excluding(outbox).isEmpty();
      if (table.ownPublications().contains(capture.publication())
          || (capture.hasOneTableHeartbeat() && (isOnlyPair || isCaptured))) {
        candidates.add(outbox);
      }
    }
    candidates.removeIf(outbox -> isSlotOfOtherDatabase(outbox, table, sample));
    return candidates.stream()
        .min(
            Comparator.comparing(
                    (OutboxSample outbox) -> sample.slot(slotOf(outbox.watch())).isEmpty())
                .thenComparing(
                    outbox -> !slotOf(outbox.watch()).equals(outbox.watch().publication())));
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
