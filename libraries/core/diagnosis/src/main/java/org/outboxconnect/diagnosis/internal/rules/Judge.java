package org.outboxconnect.diagnosis.internal.rules;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Applies the monitor's rules to a slot. Each rule that matches returns a {@link Judgement}, which
 * is a verdict with a severity and advice. This class raises the severity if the slot is forecast
 * to use up its headroom soon. The headroom is the WAL or time that is left until the slot reaches
 * a limit.
 */
final class Judge {

  /** Verdicts whose severity rises as headroom runs out. The others do not depend on headroom. */
  private static final Set<Verdict> BY_TIME =
      Set.of(
          Verdict.LAGGING,
          Verdict.GIANT_TRANSACTION,
          Verdict.TRANSACTION_PINNED,
          Verdict.IDLE_PINNED,
          Verdict.FROZEN_CONSUMER,
          Verdict.NO_CONSUMER,
          Verdict.PUBLICATION_WRONG);

  /**
   * The verdicts for a slot that retains WAL because its connector is stalled or slow. In these
   * cases, {@code outboxctl spill} can release the WAL.
   */
  private static final Set<Verdict> STALLED =
      Set.of(Verdict.LAGGING, Verdict.COMMIT_BLOCKED, Verdict.FROZEN_CONSUMER, Verdict.NO_CONSUMER);

  /** The rules for faults, each of which applies independently of the others. */
  private static final List<Function<Situation, Optional<Judgement>>> FAULTS =
      List.of(
          SlotRules::lost,
          ConnectorRules::offsetBeyondWal,
          ConnectorRules::gap,
          SlotRules::publication,
          SlotRules::emptyPublication,
          ConnectorRules::skipsOutbox,
          ConnectorRules::failed,
          SlotRules::horizon,
          ConnectorRules::shared,
          SlotRules::orphaned,
          SlotRules::unsynced,
          SlotRules::withoutFailover,
          SlotRules::unexpected);

  /**
   * The movement rules, which explain why the slot does or does not advance. The rule with the most
   * certain cause comes first. Only the first match applies.
   */
  private static final List<Function<Situation, Optional<Judgement>>> MOVEMENT =
      List.of(
          StallRules::frozen,
          StallRules::disconnected,
          StallRules::heldForStandby,
          StallRules::reconnecting,
          StallRules::commitBlocked,
          ProgressRules::giantTransaction,
          ProgressRules::creating,
          ProgressRules::transactionPinned,
          ProgressRules::idlePinned,
          ProgressRules::lagging,
          ProgressRules::healthy);

  private Judge() {}

  /** All judgements, most severe first; those of equal severity are in rule order. */
  static List<Judgement> judge(Situation now) {
    Stream<Judgement> faults = FAULTS.stream().flatMap(rule -> rule.apply(now).stream());
    return Stream.concat(faults, movement(now).stream())
        .map(judgement -> withSpill(weighed(judgement, now), now))
        .map(judgement ->
            now.isOneTable()
                ? new OneTableAdvice(now.commands(), now.outboxes()).applyTo(judgement)
                : judgement)
        .sorted(Comparator.comparing(Judgement::severity).reversed())
        .toList();
  }

  /**
   * Returns the judgement of the first movement rule that matches. The result is empty for a slot
   * that PostgreSQL has invalidated (a lost slot), because such a slot cannot advance.
   */
  private static Optional<Judgement> movement(Situation now) {
    return now.slot().isLost()
        ? Optional.empty()
        : MOVEMENT.stream().flatMap(rule -> rule.apply(now).stream()).findFirst();
  }

  private static Judgement weighed(Judgement judgement, Situation now) {
    return BY_TIME.contains(judgement.verdict())
        ? judgement.raisedTo(severityByTime(now))
        : judgement;
  }

  private static Judgement withSpill(Judgement judgement, Situation now) {
    return now.server()
        .spillable(now.slot().name())
        .filter(outbox -> STALLED.contains(judgement.verdict()))
        .filter(outbox -> severityByTime(now) != Severity.OK)
        .map(outbox -> judgement.offering(now.commands().spill(outbox)))
        .orElse(judgement);
  }

  private static Severity severityByTime(Situation now) {
    Thresholds limits = now.limits();
    if (now.isUnreserved() || now.forecast().endsWithin(limits.exhaustionCritical())) {
      return Severity.CRITICAL;
    }
    boolean unlimited = now.headroom().room() == null && now.headroom().time() == null;
    boolean unbounded = unlimited && now.stuck() && now.retains(limits.retainedWarningBytes());
    return unbounded || now.forecast().endsWithin(limits.exhaustionWarning())
        ? Severity.WARNING
        : Severity.OK;
  }
}
