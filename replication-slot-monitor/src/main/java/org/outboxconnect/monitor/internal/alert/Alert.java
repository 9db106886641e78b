package org.outboxconnect.monitor.internal.alert;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.BinaryOperator;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.rules.Condition;
import org.outboxconnect.diagnosis.internal.status.Finding;
import org.outboxconnect.monitor.internal.alert.AlertMessage.Reason;

/**
 * The lifecycle of one alert, from the first poll with a finding to the poll that resolves it.
 * While the alert lasts, its finding can change in kind and in urgency. A finding's urgency is its
 * severity. At equal severity, a finding whose kind is in {@link #IMMEDIATE} is the more urgent
 * one.
 *
 * <p>An alert that is still firing is sent again each time the <i>repeat interval</i> has passed.
 * Within an interval, a change of the finding causes a notification in only two cases:
 *
 * <ul>
 *   <li>The finding is more urgent than every finding that has been sent in this interval.
 *   <li>Several polls in a row have reported a kind of finding that has not been sent in this
 *       interval.
 * </ul>
 *
 * <p>A finding that keeps changing back and forth therefore does not cause a notification at each
 * change.
 */
final class Alert {

  /**
   * The number of polls that must report a finding before its alert fires. The kinds of finding in
   * {@link #IMMEDIATE} fire on the first poll instead.
   */
  static final int POLLS_TO_FIRE = 2;

  /**
   * How long an outbox may have no relay before its alert fires. A service with an embedded relay
   * restarts in less time, so a restart raises no alert.
   */
  private static final Duration RELAY_RESTART = Duration.ofMinutes(1);

  /** The number of consecutive polls without a finding after which an alert is resolved. */
  static final int POLLS_TO_RESOLVE = 3;

  /**
   * The kinds of finding that fire on the first poll. Waiting for a second poll is unnecessary,
   * because each of them either never clears by itself or is reported only after its condition has
   * lasted for some time.
   */
  private static final Set<Condition> IMMEDIATE =
      Set.of(
          Condition.SLOT_LOST,
          Condition.SLOT_MISSING,
          Condition.GAP,
          Condition.OFFSET_BEYOND_WAL,
          Condition.POSSIBLE_GAP,
          Condition.TASK_FAILED,
          Condition.OLDEST_UNPUBLISHED_TOO_OLD,
          Condition.FALLBACK_ROWS,
          Condition.SERVER_UNREACHABLE);

  static final Comparator<Finding> BY_URGENCY =
      Comparator.comparing(Finding::severity)
          .thenComparing(finding -> IMMEDIATE.contains(finding.kind()));

  private final Instant since;
  private final Duration repeatInterval;
  private final Set<Condition> sentKinds = new HashSet<>();
  private Finding finding;
  private int polls;
  private int pollsOfKind;
  private int clearPolls;
  private Finding mostUrgentSent;
  private @Nullable Instant sentAt; // This is null until the alert has fired.
  private boolean over;

  Alert(Finding first, Instant since, Duration repeatInterval) {
    this.finding = first;
    this.mostUrgentSent = first;
    this.since = since;
    this.repeatInterval = repeatInterval;
  }

  /** Records a poll that has a finding for this alert. */
  Optional<AlertMessage> see(Finding seen, Instant at) {
    pollsOfKind = seen.kind() == finding.kind() ? pollsOfKind + 1 : 1;
    polls++;
    clearPolls = 0;
    finding = seen;
    return reason(at).map(reason -> nextMessage(reason, at));
  }

  /** Records a poll that has no finding for this alert. */
  Optional<AlertMessage> seeNothing(Instant at) {
    pollsOfKind = 0;
    clearPolls++;
    over = !isFiring() || clearPolls >= POLLS_TO_RESOLVE;
    return over && isFiring() ? Optional.of(message(Reason.RESOLVED, at)) : Optional.empty();
  }

  /**
   * Records a poll that could not tell whether this alert still applies, such as a poll of another
   * server. Returns a repeated notification if the repeat interval has passed.
   */
  Optional<AlertMessage> passTime(Instant at) {
    return isRepeatDue(at) ? Optional.of(nextMessage(Reason.REPEATED, at)) : Optional.empty();
  }

  boolean isFiring() {
    return sentAt != null;
  }

  /** Whether the alert has ended and will produce no more messages. */
  boolean isOver() {
    return over;
  }

  private Optional<Reason> reason(Instant at) {
    if (!isFiring()) {
      return when(hasLastedLongEnough(at), Reason.NEW);
    }
    if (BY_URGENCY.compare(finding, mostUrgentSent) > 0) {
      return Optional.of(Reason.ESCALATED);
    }
    if (isRepeatDue(at)) {
      return Optional.of(Reason.REPEATED);
    }
    boolean another = pollsOfKind >= POLLS_TO_FIRE && !sentKinds.contains(finding.kind());
    return when(another, Reason.CHANGED);
  }

  private boolean hasLastedLongEnough(Instant at) {
    if (finding.kind() == Condition.NO_RELAY) {
      return Duration.between(since, at).compareTo(RELAY_RESTART) >= 0;
    }
    return IMMEDIATE.contains(finding.kind()) || polls >= POLLS_TO_FIRE;
  }

  private static Optional<Reason> when(boolean holds, Reason reason) {
    return holds ? Optional.of(reason) : Optional.empty();
  }

  private boolean isRepeatDue(Instant at) {
    Instant sent = sentAt;
    return sent != null && Duration.between(sent, at).compareTo(repeatInterval) >= 0;
  }

  private AlertMessage nextMessage(Reason reason, Instant at) {
    if (reason == Reason.NEW || reason == Reason.REPEATED) {
      sentAt = at;
      sentKinds.clear();
      mostUrgentSent = finding;
    }
    sentKinds.add(finding.kind());
    mostUrgentSent = BinaryOperator.maxBy(BY_URGENCY).apply(mostUrgentSent, finding);
    return message(reason, at);
  }

  private AlertMessage message(Reason reason, Instant at) {
    return new AlertMessage(reason, finding, since, at);
  }
}
