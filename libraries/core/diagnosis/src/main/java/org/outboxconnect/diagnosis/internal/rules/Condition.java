package org.outboxconnect.diagnosis.internal.rules;

import static org.outboxconnect.diagnosis.internal.rules.Severity.CRITICAL;
import static org.outboxconnect.diagnosis.internal.rules.Severity.INFO;
import static org.outboxconnect.diagnosis.internal.rules.Severity.WARNING;

import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Everything that the monitor, {@code status} and {@code doctor} can find wrong. Each condition has
 * a label, a rule name, an alert, a runbook and a severity.
 */
public enum Condition {
  OLDEST_UNPUBLISHED_TOO_OLD("OutboxOldestUnpublishedTooOld", WARNING, "relay-delayed"),
  NEEDS_REPAIR("OutboxNeedsRepair", CRITICAL, "outbox-problem"),
  POSSIBLE_GAP("OutboxPossibleGap", CRITICAL),
  FALLBACK_ROWS("OutboxFallbackRows", WARNING),
  SCHEMA_OUTDATED("OutboxSchemaOutdated", WARNING),
  VACUUM_BLOCKED("OutboxVacuumBlocked", WARNING),
  EVENTS_PARKED("OutboxEventsParked", WARNING, "parked-events"),
  EVENTS_QUARANTINED("OutboxEventsQuarantined", WARNING, "quarantined-events"),
  PUBLISH_ERRORS("OutboxPublishErrors", WARNING),
  STATUS_UNKNOWN("OutboxStatusUnknown", INFO),
  DEAD_LETTERS("OutboxDeadLetters", WARNING),
  CONNECTOR_STOPPED("OutboxConnectorStopped", WARNING, "connector-not-running"),
  CONNECTOR_MISSING("OutboxConnectorMissing", WARNING, "no-connector"),
  CONNECT_UNREACHABLE("OutboxConnectUnreachable", INFO),
  SERVER_UNREACHABLE("OutboxServerUnreachable", CRITICAL),
  TASK_FAILED("OutboxTaskFailed", CRITICAL, Verdict.TASK_FAILED, "connector-failed"),
  SLOT_LOST("OutboxSlotLost", CRITICAL, Verdict.SLOT_LOST, "outbox-problem"),
  SLOT_MISSING("OutboxSlotMissing", CRITICAL, Verdict.SLOT_MISSING, "outbox-problem"),
  GAP("OutboxSlotGap", CRITICAL, Verdict.GAP),
  OFFSET_BEYOND_WAL("OutboxOffsetBeyondWal", CRITICAL, Verdict.GAP, "offset-ahead"),
  PUBLICATION_WRONG(
      "OutboxPublicationWrong", CRITICAL, Verdict.PUBLICATION_WRONG, "outbox-problem"),
  CONNECTOR_SKIPS_OUTBOX(
      "OutboxConnectorSkipsOutbox", CRITICAL, Verdict.PUBLICATION_WRONG, "outbox-filtered"),
  HORIZON("OutboxSlotHorizon", WARNING, Verdict.HORIZON),
  NO_CONSUMER("OutboxSlotNoConsumer", WARNING, Verdict.NO_CONSUMER, "slot-inactive"),
  FROZEN_CONSUMER("OutboxConsumerFrozen", WARNING, Verdict.FROZEN_CONSUMER),
  COMMIT_BLOCKED("OutboxCommitBlocked", CRITICAL, Verdict.COMMIT_BLOCKED),
  TRANSACTION_PINNED("OutboxTransactionPinned", WARNING, Verdict.TRANSACTION_PINNED),
  IDLE_PINNED("OutboxIdlePinned", INFO, Verdict.IDLE_PINNED),
  LAGGING("OutboxSlotLagging", WARNING, Verdict.LAGGING),
  GIANT_TRANSACTION("OutboxSlotLagging", WARNING, Verdict.GIANT_TRANSACTION),
  SLOT_SHARED("OutboxSlotShared", WARNING),
  SLOT_ORPHANED("OutboxSlotOrphaned", WARNING),
  SLOT_UNEXPECTED("OutboxSlotUnexpected", WARNING),
  SYNCHRONOUS_STANDBY("OutboxSynchronousStandby", WARNING),
  ARCHIVER_FAILING("OutboxArchiverFailing", WARNING),
  WAL_UNEXPLAINED("OutboxWalUnexplained", INFO),
  SLOT_UNRESERVED("OutboxSlotUnreserved", CRITICAL),
  SLOT_EXHAUSTION("OutboxSlotExhaustion", WARNING),
  SLOT_TOO_SMALL("OutboxSlotTooSmall", WARNING),
  NO_RELAY("OutboxNoRelay", WARNING),
  STANDBY_BLOCKS_COMMITS("OutboxStandbyBlocksCommits", CRITICAL);

  /**
   * The kinds of finding that stop the delivery of an outbox's events. Each kind can be the cause
   * of the kinds after it in the list.
   */
  private static final List<Condition> CAUSES_FIRST =
      List.of(
          SLOT_LOST,
          SLOT_MISSING,
          PUBLICATION_WRONG,
          NEEDS_REPAIR,
          OFFSET_BEYOND_WAL,
          CONNECTOR_MISSING,
          TASK_FAILED,
          CONNECTOR_STOPPED,
          FROZEN_CONSUMER,
          NO_CONSUMER,
          COMMIT_BLOCKED,
          EVENTS_PARKED,
          NO_RELAY,
          PUBLISH_ERRORS,
          OLDEST_UNPUBLISHED_TOO_OLD,
          FALLBACK_ROWS);

  private final String alertName;
  private final Severity severity;
  private final Verdict verdict;
  private final @Nullable String ruleName;

  Condition(String alertName, Severity severity) {
    this(alertName, severity, Verdict.UNKNOWN);
  }

  Condition(String alertName, Severity severity, String ruleName) {
    this(alertName, severity, Verdict.UNKNOWN, ruleName);
  }

  Condition(String alertName, Severity severity, Verdict verdict) {
    this(alertName, severity, verdict, null);
  }

  Condition(String alertName, Severity severity, Verdict verdict, @Nullable String ruleName) {
    this.alertName = alertName;
    this.severity = severity;
    this.ruleName = ruleName;
    this.verdict = verdict;
  }

  /**
   * Whether a finding of this kind can be the cause of a finding of the other kind about the same
   * relay. Parked events never count as the effect of another finding, because they always need
   * their own action. Parked events also never count as the cause of {@link #NO_RELAY}, which means
   * that no relay polls the outbox.
   */
  public boolean explains(Condition other) {
    return CAUSES_FIRST.contains(this)
        && other != EVENTS_PARKED
        && !(this == EVENTS_PARKED && other == NO_RELAY)
        && CAUSES_FIRST.indexOf(this) < CAUSES_FIRST.indexOf(other);
  }

  /** Whether this kind of finding reports a slot or publication that cannot deliver events. */
  public boolean isBrokenSlot() {
    return this == SLOT_LOST || this == SLOT_MISSING || this == PUBLICATION_WRONG;
  }

  /** The usual severity. A rule chooses another if it knows more, such as how long events wait. */
  public Severity severity() {
    return severity;
  }

  /** The verdict of a slot with this finding. */
  public Verdict verdict() {
    return verdict;
  }

  /** The stable name in metrics and JSON. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  /**
   * The name of this condition in {@code outboxctl doctor}. The name is normally the {@link #label}
   * with hyphens instead of underscores. However, if a released version of {@code outboxctl}
   * already uses another name for the condition, the condition keeps that name.
   */
  public String rule() {
    return ruleName == null ? label().replace('_', '-') : ruleName;
  }

  /** The name of the Prometheus alert. */
  public String alertName() {
    return alertName;
  }

  /** The path of the runbook, in the repository and on the monitor's HTTP server. */
  public String runbook() {
    return "docs/runbooks/" + alertName + ".md";
  }

  /** Whether this kind of finding reports missing information instead of a fault. */
  public boolean isUnknown() {
    return this == STATUS_UNKNOWN || this == CONNECT_UNREACHABLE;
  }

  /**
   * Whether this kind of finding is about a slot's headroom. The headroom is the WAL that can still
   * be written before the slot is invalidated or the disk is full. The monitor reports findings of
   * these kinds only in its log and to webhooks, and leaves them out of its status and metrics.
   * Prometheus raises the corresponding alerts with its own rules.
   */
  public boolean isAboutHeadroom() {
    return this == SLOT_UNRESERVED || this == SLOT_EXHAUSTION || this == SLOT_TOO_SMALL;
  }
}
