package org.outboxconnect.diagnosis.internal.status;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.rules.Condition;
import org.outboxconnect.diagnosis.internal.rules.Diagnosis;
import org.outboxconnect.diagnosis.internal.rules.Severity;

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
  public Condition kind() {
    return diagnosis.kind();
  }

  /**
   * The finding's name in output. A finding about a slot normally has the label of its verdict,
   * such as {@code slot_missing}. Two groups of findings have the label of their {@link #kind}
   * instead: those that are not about a slot, and those about how close a slot is to its WAL limit
   * (its headroom).
   */
  public String name() {
    return slot == null || kind().isAboutHeadroom() ? kind().label() : kind().verdict().label();
  }

  /** How much it matters; never {@code OK}. */
  public Severity severity() {
    return diagnosis.severity();
  }

  /** Returns a text that describes the problem's impact, followed by its likely cause. */
  public String cause() {
    return diagnosis.cause();
  }

  /** What to do, in order; commands are in backticks. */
  public List<String> actions() {
    return diagnosis.actions();
  }
}
