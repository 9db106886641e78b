package org.outboxconnect.diagnosis.internal.rules;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.outboxconnect.diagnosis.internal.forecast.Forecast;
import org.outboxconnect.diagnosis.internal.forecast.Headroom;
import org.outboxconnect.diagnosis.internal.forecast.Limits;
import org.outboxconnect.diagnosis.internal.forecast.WalLoad;
import org.outboxconnect.diagnosis.internal.history.ServerHistory;
import org.outboxconnect.diagnosis.internal.history.SlotHistory;
import org.outboxconnect.diagnosis.internal.history.SlotPoint;
import org.outboxconnect.diagnosis.internal.sample.OutboxSample;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;
import org.outboxconnect.diagnosis.internal.sample.SlotSample;

/**
 * Assesses the slots of a server from a sample, which is the data of one poll by the monitor. This
 * class keeps no state, and takes the earlier polls from a {@link ServerHistory}. The caller must
 * add the sample to that history first.
 *
 * @param expected the slots that should exist on the server
 * @param limits the limits on a slot that have to be configured because the server cannot report
 *     them, such as the size of the WAL volume
 * @param thresholds the thresholds of the rules
 * @param commands formats the commands that findings recommend, with the address of the server's
 *     database
 */
public record Assessor(
    Set<String> expected, Limits limits, Thresholds thresholds, Commands commands) {

  /** Assesses all slots of a sample, and the expected slots that are missing from it. */
  public List<SlotAssessment> assess(ServerSample sample, ServerHistory history) {
    List<SlotAssessment> slots = slots(sample, history);
    return NonSlotWalRules.judge(sample, history, thresholds)
        .map(judgement -> NonSlotWalRules.attach(judgement, slots))
        .orElse(slots);
  }

  private List<SlotAssessment> slots(ServerSample sample, ServerHistory history) {
    WalLoad load = WalLoad.ofMinutes(history.minuteBytes());
    Stream<SlotAssessment> present =
        sample.slots().stream()
            .flatMap(slot ->
                history.slot(slot.name()).stream()
                    .map(moves -> assess(sample, slot, moves, load, history)));
    Stream<SlotAssessment> absent =
        Stream.concat(
                expected.stream(),
                sample.outboxes().stream()
                    .filter(OutboxSample::needsItsSlots)
                    .flatMap(outbox -> outbox.slots().stream()))
            .distinct()
            .sorted()
            .filter(name -> sample.slot(name).isEmpty())
            .map(name -> absent(name, sample, history));
    return Stream.concat(present, absent).toList();
  }

  private SlotAssessment assess(
      ServerSample sample,
      SlotSample slot,
      SlotHistory moves,
      WalLoad load,
      ServerHistory history) {
    Situation situation = situation(sample, slot, moves, load);
    Optional<Duration> lag =
        Optional.ofNullable(slot.isLost() ? null : slot.holds().confirmed())
            .flatMap(confirmed ->
                history.lag(confirmed, sample.position().decodable(), sample.takenAt()));
    return new SlotAssessment(
        slot.name(),
        !expected.isEmpty() && situation.isExpected(),
        slot,
        Absence.of(slot, moves),
        lag.orElse(null),
        situation.headroom(),
        situation.forecast(),
        Judge.judge(situation));
  }

  private Situation situation(
      ServerSample sample, SlotSample slot, SlotHistory moves, WalLoad load) {
    long pending = sample.outboxes().stream().mapToLong(OutboxSample::pendingBytes).sum();
    Headroom headroom = Headroom.of(slot, sample.around(), moves.inactive(), limits, pending);
    Duration window = Situation.trendWindow(thresholds, Forecast.of(headroom, load, false));
    boolean stuck = isStuck(moves, window);
    return new Situation(
        sample,
        slot,
        moves,
        headroom,
        Forecast.of(headroom, load, stuck),
        stuck,
        thresholds,
        expected,
        commands.of(sample.connectors().get(slot.name())).in(slot));
  }

  /**
   * Whether the slot is failing to catch up. That is the case if {@code restart_lsn} has not
   * advanced for the time {@code window} while the retained WAL grew. It is also the case if the
   * slot retained more WAL throughout that time than in the period before.
   */
  private static boolean isStuck(SlotHistory moves, Duration window) {
    return Situation.reached(moves.flatGrowth(), window)
        || moves.grows(SlotPoint::retained, window);
  }

  private SlotAssessment absent(String name, ServerSample sample, ServerHistory history) {
    Optional<Duration> roleChanged =
        history.sinceRoleChange().filter(age -> age.compareTo(thresholds.roleChangeGrace()) < 0);
    Optional<Judgement> judgement;
    if (sample.isStandby()) {
      judgement =
          Judgement.of(Condition.STATUS_UNKNOWN)
              .because(
                  "Cannot tell whether the slot exists",
                  "this server is a standby and has no copy of it")
              .doing("Point the monitor at the primary");
    } else if (roleChanged.isPresent()) {
      judgement =
          Judgement.of(Condition.STATUS_UNKNOWN)
              .seconds("role_changed", roleChanged.get())
              .because(
                  "The slot does not exist yet",
                  "the server's role changed %d s ago".formatted(roleChanged.get().toSeconds()))
              .doing(
                  sample.isOneTableSlot(name)
                      ? "Check whether the slot was synced. If not, repair the setup (docs/guides/one-table.md#repair-the-setup)"
                      : "Check whether the slot was synced, and that the connector reads this server (docs/operations/failover.md)");
    } else {
      judgement = SlotRules.missing(name, sample, commands.of(sample.connectors().get(name)));
    }
    if (sample.isOneTableSlot(name)) {
      judgement =
          judgement.map(
              new OneTableAdvice(
                      commands.of(sample.connectors().get(name)), sample.outboxesOf(name))
                  ::applyTo);
    }
    return new SlotAssessment(
        name, true, null, Absence.UNKNOWN, null, null, null, judgement.stream().toList());
  }
}
