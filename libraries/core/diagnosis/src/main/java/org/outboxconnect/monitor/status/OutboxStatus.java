package org.outboxconnect.monitor.status;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.monitor.sample.OutboxSample;
import org.outboxconnect.monitor.verdict.Diagnosis;
import org.outboxconnect.monitor.verdict.FindingKind;
import org.outboxconnect.monitor.verdict.Lateness;
import org.outboxconnect.monitor.verdict.Severity;
import org.outboxconnect.monitor.watch.OutboxMode;

/**
 * The state of one outbox.
 *
 * @param sample what the poll found
 * @param oldestUnpublished an upper bound on the age of its undelivered events, or an estimate if
 *     the relay reports no progress; null if unknown
 * @param lateness the most severe diagnosis, or a summary of a healthy outbox
 * @param diagnoses everything that is wrong, most severe first
 */
public record OutboxStatus(
    OutboxSample sample,
    @Nullable Duration oldestUnpublished,
    Lateness lateness,
    List<Diagnosis> diagnoses) {

  /** Copies the list. */
  public OutboxStatus {
    diagnoses = List.copyOf(diagnoses);
  }

  /** An outbox with no diagnosis other than its lateness. */
  public OutboxStatus(
      OutboxSample sample, @Nullable Duration oldestUnpublished, Lateness lateness) {
    this(
        sample,
        oldestUnpublished,
        lateness,
        lateness.severity() == Severity.OK
            ? List.of()
            : List.of(
                new Diagnosis(
                    oldestUnpublished == null
                        ? FindingKind.STATUS_UNKNOWN
                        : FindingKind.OLDEST_UNPUBLISHED_TOO_OLD,
                    lateness.severity(),
                    lateness.cause(),
                    lateness.actions())));
  }

  /** Whether a polled outbox could not be read. */
  public boolean isUnseen() {
    return oldestUnpublished == null && sample.watch().mode() == OutboxMode.POLLING;
  }
}
