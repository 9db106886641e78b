package org.outboxconnect.diagnosis.internal.rules;

import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Everything that the monitor can find wrong. Each kind has a Prometheus rule and a runbook. */
public enum FindingKind {
  OLDEST_UNPUBLISHED_TOO_OLD("OutboxOldestUnpublishedTooOld", "relay-delayed"),
  NEEDS_REPAIR("OutboxNeedsRepair", "outbox-problem"),
  POSSIBLE_GAP("OutboxPossibleGap"),
  FALLBACK_ROWS("OutboxFallbackRows"),
  SCHEMA_OUTDATED("OutboxSchemaOutdated"),
  VACUUM_BLOCKED("OutboxVacuumBlocked"),
  EVENTS_PARKED("OutboxEventsParked", "parked-events"),
  EVENTS_QUARANTINED("OutboxEventsQuarantined", "quarantined-events"),
  PUBLISH_ERRORS("OutboxPublishErrors"),
  STATUS_UNKNOWN("OutboxStatusUnknown"),
  DEAD_LETTERS("OutboxDeadLetters"),
  CONNECTOR_STOPPED("OutboxConnectorStopped", "connector-not-running"),
  CONNECTOR_MISSING("OutboxConnectorMissing", "no-connector"),
  CONNECT_UNREACHABLE("OutboxConnectUnreachable"),
  SERVER_UNREACHABLE("OutboxServerUnreachable"),
  TASK_FAILED("OutboxTaskFailed", Verdict.TASK_FAILED, "connector-failed"),
  SLOT_LOST("OutboxSlotLost", Verdict.SLOT_LOST, "outbox-problem"),
  SLOT_MISSING("OutboxSlotMissing", Verdict.SLOT_MISSING, "outbox-problem"),
  GAP("OutboxSlotGap", Verdict.GAP),
  OFFSET_BEYOND_WAL("OutboxOffsetBeyondWal", Verdict.GAP, "offset-ahead"),
  PUBLICATION_WRONG("OutboxPublicationWrong", Verdict.PUBLICATION_WRONG, "outbox-problem"),
  CONNECTOR_SKIPS_OUTBOX(
      "OutboxConnectorSkipsOutbox", Verdict.PUBLICATION_WRONG, "outbox-filtered"),
  HORIZON("OutboxSlotHorizon", Verdict.HORIZON),
  NO_CONSUMER("OutboxSlotNoConsumer", Verdict.NO_CONSUMER, "slot-inactive"),
  FROZEN_CONSUMER("OutboxConsumerFrozen", Verdict.FROZEN_CONSUMER),
  COMMIT_BLOCKED("OutboxCommitBlocked", Verdict.COMMIT_BLOCKED),
  TRANSACTION_PINNED("OutboxTransactionPinned", Verdict.TRANSACTION_PINNED),
  IDLE_PINNED("OutboxIdlePinned", Verdict.IDLE_PINNED),
  LAGGING("OutboxSlotLagging", Verdict.LAGGING),
  GIANT_TRANSACTION("OutboxSlotLagging", Verdict.GIANT_TRANSACTION),
  SLOT_SHARED("OutboxSlotShared"),
  SLOT_ORPHANED("OutboxSlotOrphaned"),
  SLOT_UNEXPECTED("OutboxSlotUnexpected"),
  SYNCHRONOUS_STANDBY("OutboxSynchronousStandby"),
  ARCHIVER_FAILING("OutboxArchiverFailing"),
  WAL_UNEXPLAINED("OutboxWalUnexplained"),
  SLOT_UNRESERVED("OutboxSlotUnreserved"),
  SLOT_EXHAUSTION("OutboxSlotExhaustion"),
  SLOT_TOO_SMALL("OutboxSlotTooSmall"),
  NO_RELAY("OutboxNoRelay"),
  STANDBY_BLOCKS_COMMITS("OutboxStandbyBlocksCommits");

  /**
   * The kinds of finding that stop the delivery of an outbox's events. Each kind can be the cause
   * of the kinds after it in the list.
   */
  private static final List<FindingKind> CAUSES_FIRST =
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
  private final Verdict verdict;
  private final @Nullable String ruleName;

  FindingKind(String alertName) {
    this(alertName, Verdict.UNKNOWN);
  }

  FindingKind(String alertName, String ruleName) {
    this(alertName, Verdict.UNKNOWN, ruleName);
  }

  FindingKind(String alertName, Verdict verdict) {
    this(alertName, verdict, null);
  }

  FindingKind(String alertName, Verdict verdict, @Nullable String ruleName) {
    this.alertName = alertName;
    this.ruleName = ruleName;
    this.verdict = verdict;
  }

  /**
   * Whether a finding of this kind can be the cause of a finding of the other kind about the same
   * relay. Parked events never count as the effect of another finding, because they always need
   * their own action. Parked events also never count as the cause of {@link #NO_RELAY}, which means
   * that no relay polls the outbox.
   */
  public boolean explains(FindingKind other) {
    return CAUSES_FIRST.contains(this)
        && other != EVENTS_PARKED
        && !(this == EVENTS_PARKED && other == NO_RELAY)
        && CAUSES_FIRST.indexOf(this) < CAUSES_FIRST.indexOf(other);
  }

  /** Whether this kind of finding reports a slot or publication that cannot deliver events. */
  public boolean isBrokenSlot() {
    return this == SLOT_LOST || this == SLOT_MISSING || this == PUBLICATION_WRONG;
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
