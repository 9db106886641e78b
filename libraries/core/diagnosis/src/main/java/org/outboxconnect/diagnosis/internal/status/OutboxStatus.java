package org.outboxconnect.diagnosis.internal.status;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.rules.Diagnosis;
import org.outboxconnect.diagnosis.internal.rules.Lateness;
import org.outboxconnect.diagnosis.internal.sample.OutboxSample;

/**
 * The state of one outbox.
 *
 * @param sample the data that the monitor has read about the outbox in one poll
 * @param oldestUnpublished an upper bound on the age of the outbox's undelivered events; null if
 *     unknown. If the relay does not report how far it has published, the value is only an
 *     estimate.
 * @param lateness the summary of the outbox's health. If something is wrong, the summary repeats
 *     the most severe diagnosis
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
}
