package org.outboxconnect.diagnosis.internal.status;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.rules.Diagnosis;
import org.outboxconnect.diagnosis.internal.rules.OutboxRules;
import org.outboxconnect.diagnosis.internal.rules.Severity;
import org.outboxconnect.diagnosis.internal.sample.OutboxSample;

/**
 * The state of one outbox.
 *
 * @param sample the data that the monitor has read about the outbox in one poll
 * @param oldestUnpublished an upper bound on the age of the outbox's undelivered events; null if
 *     unknown. If the relay does not report how far it has published, the value is only an
 *     estimate.
 * @param isOutdated whether the status comes from an earlier poll, because it is unreadable now
 * @param diagnoses everything that is wrong, most severe first
 */
public record OutboxStatus(
    OutboxSample sample,
    @Nullable Duration oldestUnpublished,
    boolean isOutdated,
    List<Diagnosis> diagnoses) {

  /** Copies the list. */
  public OutboxStatus {
    diagnoses = List.copyOf(diagnoses);
  }

  /** The severity of the worst diagnosis. */
  public Severity severity() {
    if (diagnoses.isEmpty()) {
      return isOutdated ? Severity.INFO : Severity.OK;
    }
    return diagnoses.get(0).severity();
  }

  /** The cause of the worst diagnosis, or else how long the events have been waiting. */
  public String cause() {
    if (!diagnoses.isEmpty()) {
      return diagnoses.get(0).cause();
    } else if (isOutdated) {
      return "Cannot tell whether events are waiting: outbox_status is unreadable";
    }
    String healthy =
        oldestUnpublished == null || oldestUnpublished.isZero()
            ? "No event is waiting"
            : "No undelivered event is older than " + OutboxRules.time(oldestUnpublished);
    return sample.isOneTable() && sample.kept().isEmpty()
        ? healthy
            + " in the slot. Rows that stayed are not counted: "
            + sample.waiting().explanation()
        : healthy;
  }

  /** The actions of the worst diagnosis. */
  public List<String> actions() {
    return diagnoses.isEmpty() ? List.of() : diagnoses.get(0).actions();
  }
}
