package org.outboxconnect.operations.internal.server;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.checkup.StoreStatus;
import org.outboxconnect.diagnosis.internal.rules.Commands;
import org.outboxconnect.diagnosis.internal.rules.Diagnosis;
import org.outboxconnect.diagnosis.internal.rules.ServerRules;
import org.outboxconnect.diagnosis.internal.rules.StatusRules;
import org.outboxconnect.diagnosis.internal.sample.DeadLetters;
import org.outboxconnect.diagnosis.internal.status.Human;
import org.outboxconnect.storeadmin.Finding;
import org.outboxconnect.storeadmin.internal.InboxAdmin;
import org.outboxconnect.storeadmin.internal.OutboxAdmin;

/**
 * Selects those of the monitor's diagnoses that make the commands {@code outboxctl status} and
 * {@code outboxctl doctor} exit with 1. Users' scripts depend on that exit code, so the selection
 * must stay stable. The commands get the monitor's other diagnoses from {@link MonitorView}, and
 * print them only as advice.
 */
public final class Failing {

  private Failing() {}

  /**
   * Returns the findings for one outbox.
   *
   * @param maxDelay the longest delay of the relay that does not cause a finding, or null to use
   *     the monitor's default threshold
   */
  public static List<Finding> of(
      String outbox, OutboxAdmin.Status status, @Nullable Duration maxDelay) {
    StatusRules rules = new StatusRules(StoreStatus.of(outbox, status));
    String error =
        rules.blockingError().isEmpty()
            ? ""
            : ". The last publish error was: " + status.lastError();

    List<Finding> findings = new ArrayList<>(status.relay().findings());
    rules.noRelay().ifPresent(found -> findings.add(error(outbox, found, "Its events wait")));
    rules
        .late(maxDelay)
        .map(
            found ->
                new Diagnosis(
                    found.kind(), found.severity(), found.cause() + error, found.actions()))
        .ifPresent(found -> findings.add(error(outbox, found, "Events arrive late or not at all")));
    rules
        .parked()
        .ifPresent(
            found ->
                findings.add(
                    error(outbox, found, "They and the later events of their aggregates wait")));
    rules
        .quarantined()
        .ifPresent(
            found -> findings.add(warning(outbox, found, "Consumers have not received them")));
    return findings;
  }

  /** Returns the finding for a consumer that has dead letters. */
  public static Finding of(InboxAdmin.Backlog backlog) {
    Diagnosis found =
        ServerRules.deadLetters(
            new DeadLetters("", backlog.consumer(), backlog.deadLetters(), backlog.age()),
            (backlog.isEstimated() ? "at least " : "")
                + Human.several(backlog.deadLetters(), "event"),
            Human.time(backlog.age()),
            Commands.UNKNOWN);
    return warning(backlog.consumer(), found, "They are not applied");
  }

  /**
   * Returns a finding for the relay's last publish error, if that error may be the reason why
   * events are waiting. Only the command {@code status} reports this finding.
   */
  public static Optional<Finding> blockingError(String outbox, OutboxAdmin.Status status) {
    return new StatusRules(StoreStatus.of(outbox, status))
        .blockingError()
        .map(found -> warning(outbox, found, "Events wait"));
  }

  private static Finding error(String subject, Diagnosis found, String impact) {
    return MonitorView.render(true, subject, found, impact);
  }

  private static Finding warning(String subject, Diagnosis found, String impact) {
    return MonitorView.render(false, subject, found, impact);
  }
}
