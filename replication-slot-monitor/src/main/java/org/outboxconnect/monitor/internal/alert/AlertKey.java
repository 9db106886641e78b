package org.outboxconnect.monitor.internal.alert;

import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.rules.Condition;
import org.outboxconnect.diagnosis.internal.status.Finding;
import org.outboxconnect.diagnosis.internal.status.Subject;

/**
 * Identifies an alert. The findings that say why a slot does not deliver share one alert, because a
 * single outage often produces several of them in turn. Every other kind of finding has a separate
 * alert. If all findings shared one alert, an old finding, such as a warning about skipped events,
 * could keep that alert firing and so hide a new failure.
 *
 * @param subject what the alert is about
 * @param kind the kind of finding; null for the shared alert about a slot that does not deliver
 */
record AlertKey(Subject subject, @Nullable Condition kind) {

  private static final Set<Condition> DELIVERY =
      Set.of(
          Condition.SLOT_LOST,
          Condition.SLOT_MISSING,
          Condition.TASK_FAILED,
          Condition.NO_CONSUMER,
          Condition.FROZEN_CONSUMER,
          Condition.COMMIT_BLOCKED,
          Condition.LAGGING,
          Condition.GIANT_TRANSACTION,
          Condition.TRANSACTION_PINNED,
          Condition.IDLE_PINNED);

  static AlertKey of(Finding finding) {
    return new AlertKey(
        finding.subject(), DELIVERY.contains(finding.kind()) ? null : finding.kind());
  }
}
