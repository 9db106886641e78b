package org.outboxconnect.monitor.status;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.monitor.verdict.Diagnosis;
import org.outboxconnect.monitor.verdict.FindingKind;
import org.outboxconnect.monitor.verdict.Severity;

/**
 * Something that is wrong now. All of the monitor's outputs, such as its log and its status page,
 * show the same findings.
 *
 * @param subject what it is about
 * @param diagnosis what is wrong, and what to do
 * @param slot the slot that it is about; null if it is not about a slot
 * @param outbox the outbox that it is about; null if it is not about an outbox
 */
public record Finding(
    Subject subject,
    Diagnosis diagnosis,
    @Nullable SlotStatus slot,
    @Nullable OutboxStatus outbox) {

  /** The kind of finding, which selects the alert and the runbook. */
  public FindingKind kind() {
    return diagnosis.kind();
  }

  /**
   * The finding's name in output. For a slot it is the verdict's label, except in an alert about
   * how close the slot is to a limit (its headroom). For such an alert, and for subjects other than
   * a slot, it is the kind's label.
   */
  public String name() {
    return slot == null || kind().isAboutHeadroom() ? kind().label() : kind().verdict().label();
  }

  /** How much it matters; never {@code OK}. */
  public Severity severity() {
    return diagnosis.severity();
  }

  /** The impact, then the likely cause. */
  public String cause() {
    return diagnosis.cause();
  }

  /** What to do, in order; commands are in backticks. */
  public List<String> actions() {
    return diagnosis.actions();
  }
}
