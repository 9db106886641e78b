package org.outboxconnect.diagnosis.internal.status;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BinaryOperator;
import org.outboxconnect.diagnosis.internal.history.SlotPoint;
import org.outboxconnect.diagnosis.internal.rules.SlotAssessment;
import org.outboxconnect.diagnosis.internal.sample.ServerIdentity;

/**
 * Removes duplicate reports about a slot, so that each slot is shown once. Slots belong to the
 * whole server, so if the monitor polls several databases of one server, each poll reports the same
 * slots.
 */
final class DistinctSlots {

  /**
   * Ranks the reports about one slot, so that the most relevant report is kept. A report is
   * preferred if it meets the following criteria, the most important of which comes first:
   *
   * <ol>
   *   <li>The report comes from a poll that is recent enough to rely on.
   *   <li>The report comes from the slot's own database.
   *   <li>The report comes from a database in which an outbox uses the slot.
   *   <li>The report says that the slot is {@linkplain SlotAssessment#expected() expected} to
   *       exist, for example because the monitor's configuration names the slot.
   * </ol>
   *
   * <p>In a tie, the report from the database that comes first in the configuration wins.
   */
  private static final Comparator<SlotStatus> RELEVANCE =
      Comparator.comparing((SlotStatus slot) -> !slot.stale())
          .thenComparing(slot -> slot.otherDatabase() == null)
          .thenComparing(
              slot -> slot.look().sample().outboxOf(slot.assessment().slot()).isPresent())
          .thenComparing(slot -> slot.assessment().expected());

  /** Identifies a slot. A server whose identity is unknown counts as distinct from all others. */
  private record Key(Object server, String slot) {}

  private DistinctSlots() {}

  static List<SlotStatus> of(MonitorStatus status) {
    Map<Key, SlotStatus> slots = new LinkedHashMap<>();
    for (ServerStatus server : status.servers()) {
      Look look = server.look();
      if (look != null) {
        boolean stale = server.isStale(status.at(), status.pollInterval());
        Optional<ServerIdentity> identity = look.sample().around().identity().value();
        for (SlotAssessment slot : look.slots()) {
          List<SlotPoint> trend = look.trends().getOrDefault(slot.slot(), List.of());
          slots.merge(
              new Key(identity.isPresent() ? identity.get() : server.server(), slot.slot()),
              new SlotStatus(server.server(), look, slot, trend, stale),
              BinaryOperator.maxBy(RELEVANCE));
        }
      }
    }
    return new ArrayList<>(slots.values());
  }
}
