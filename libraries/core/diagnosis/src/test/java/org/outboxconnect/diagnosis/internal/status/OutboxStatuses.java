package org.outboxconnect.diagnosis.internal.status;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.rules.Commands;
import org.outboxconnect.diagnosis.internal.rules.OutboxRules;
import org.outboxconnect.diagnosis.internal.rules.Thresholds;
import org.outboxconnect.diagnosis.internal.sample.OutboxSample;

/** Creates the status of an outbox for tests. */
public final class OutboxStatuses {

  private OutboxStatuses() {}

  /** Applies the rules with the default thresholds, and without considering any slot. */
  public static OutboxStatus of(OutboxSample sample, @Nullable Duration oldest) {
    OutboxRules rules =
        new OutboxRules(sample, oldest, List.of(), Thresholds.DEFAULTS, null, Commands.UNKNOWN);
    return new OutboxStatus(sample, oldest, false, rules.diagnoses());
  }
}
