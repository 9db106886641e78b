package org.outboxconnect.monitor.alert;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.BinaryOperator;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.monitor.alert.AlertMessage.Reason;
import org.outboxconnect.monitor.status.Finding;
import org.outboxconnect.monitor.verdict.FindingKind;

/**
 * The lifecycle of one alert, from the first poll with a finding to the poll that resolves it.
 * Even if the finding flaps, each kind and each escalation is notified once per repeat interval.
 */
final class Alert {

  /** Polls with a finding before an alert fires, unless its kind fires immediately. */
  static final int LOOKS_TO_FIRE = 2;

  /** Polls without a finding before an alert is resolved. */
  static final int LOOKS_TO_RESOLVE = 3;

  /** These never clear by themselves, or already include a waiting time, so one poll is enough. */
  private static final Set<FindingKind> IMMEDIATE =
      Set.of(
          FindingKind.SLOT_LOST,
          FindingKind.SLOT_MISSING,
          FindingKind.GAP,
          FindingKind.OFFSET_BEYOND_WAL,
          FindingKind.POSSIBLE_GAP,
          FindingKind.TASK_FAILED,
          FindingKind.OLDEST_UNPUBLISHED_TOO_OLD,
          FindingKind.FALLBACK_ROWS,
          FindingKind.SERVER_UNREACHABLE);

  static final Comparator<Finding> BY_URGENCY =
      Comparator.comparing(Finding::severity)
          .thenComparing(finding -> IMMEDIATE.contains(finding.kind()));

  private final Instant since;
  private final Duration repeatInterval;
  private final Set<FindingKind> toldKinds = new HashSet<>();
  private Finding finding;
  private int looks;
  private int looksOfKind;
  private int clearLooks;
  private Finding mostUrgentTold;
  private @Nullable Instant toldAt; // null until the first message
  private boolean over;

  Alert(Finding first, Instant since, Duration repeatInterval) {
    this.finding = first;
    this.mostUrgentTold = first;
    this.since = since;
    this.repeatInterval = repeatInterval;
  }

  /** Records a poll that has a finding for this alert. */
  Optional<AlertMessage> see(Finding seen, Instant at) {
    looksOfKind = seen.kind() == finding.kind() ? looksOfKind + 1 : 1;
    looks++;
    clearLooks = 0;
    finding = seen;
    return reason(at).map(reason -> tell(reason, at));
  }

  /** Records a poll that has no finding for this alert. */
  Optional<AlertMessage> seeNothing(Instant at) {
    looksOfKind = 0;
    clearLooks++;
    over = !isFiring() || clearLooks >= LOOKS_TO_RESOLVE;
    return over && isFiring() ? Optional.of(message(Reason.RESOLVED, at)) : Optional.empty();
  }

  /** Repeats the notification if it is due, after a poll that did not cover this alert. */
  Optional<AlertMessage> passTime(Instant at) {
    return isRepeatDue(at) ? Optional.of(tell(Reason.REPEATED, at)) : Optional.empty();
  }

  boolean isFiring() {
    return toldAt != null;
  }

  /** Whether the alert has ended and will produce no more messages. */
  boolean isOver() {
    return over;
  }

  private Optional<Reason> reason(Instant at) {
    if (!isFiring()) {
      return when(IMMEDIATE.contains(finding.kind()) || looks >= LOOKS_TO_FIRE, Reason.NEW);
    }
    if (BY_URGENCY.compare(finding, mostUrgentTold) > 0) {
      return Optional.of(Reason.ESCALATED);
    }
    if (isRepeatDue(at)) {
      return Optional.of(Reason.REPEATED);
    }
    boolean another = looksOfKind >= LOOKS_TO_FIRE && !toldKinds.contains(finding.kind());
    return when(another, Reason.CHANGED);
  }

  private static Optional<Reason> when(boolean holds, Reason reason) {
    return holds ? Optional.of(reason) : Optional.empty();
  }

  private boolean isRepeatDue(Instant at) {
    Instant told = toldAt;
    return told != null && Duration.between(told, at).compareTo(repeatInterval) >= 0;
  }

  private AlertMessage tell(Reason reason, Instant at) {
    if (reason == Reason.NEW || reason == Reason.REPEATED) {
      toldAt = at;
      toldKinds.clear();
      mostUrgentTold = finding;
    }
    toldKinds.add(finding.kind());
    mostUrgentTold = BinaryOperator.maxBy(BY_URGENCY).apply(mostUrgentTold, finding);
    return message(reason, at);
  }

  private AlertMessage message(Reason reason, Instant at) {
    return new AlertMessage(reason, finding, since, at);
  }
}
