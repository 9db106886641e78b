package org.outboxconnect.operations.internal.server;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.rules.Commands;
import org.outboxconnect.diagnosis.internal.rules.Diagnosis;
import org.outboxconnect.diagnosis.internal.rules.FindingKind;
import org.outboxconnect.diagnosis.internal.rules.OutboxRules;
import org.outboxconnect.diagnosis.internal.rules.ServerRules;
import org.outboxconnect.diagnosis.internal.rules.Thresholds;
import org.outboxconnect.diagnosis.internal.sample.DeadLetters;
import org.outboxconnect.diagnosis.internal.status.Human;
import org.outboxconnect.storeadmin.Finding;
import org.outboxconnect.storeadmin.internal.InboxAdmin;
import org.outboxconnect.storeadmin.internal.RelayStatus;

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
  public static List<Finding> of(String outbox, RelayStatus status, @Nullable Duration maxDelay) {
    List<Finding> findings = new ArrayList<>();
    for (Diagnosis found : OutboxRules.of(status, limits(maxDelay)).diagnoses()) {
      switch (found.kind()) {
        case NEEDS_REPAIR ->
            findings.add(
                status.readsTable()
                    ? warning(
                        outbox,
                        found,
                        "No event is lost: the connector delivers from the table, with a higher latency")
                    : error(outbox, found, "Some or all events are not delivered"));
        case PUBLISH_ERRORS -> {
          if (status.waitsForTopic()) {
            findings.add(error(outbox, found, "Its events wait"));
          }
        }
        case POSSIBLE_GAP -> findings.add(error(outbox, found, "Consumers may never receive them"));
        case NO_RELAY -> findings.add(error(outbox, found, "Its events wait"));
        case OLDEST_UNPUBLISHED_TOO_OLD ->
            findings.add(error(outbox, found, "Events arrive late or not at all"));
        case EVENTS_PARKED ->
            findings.add(
                error(outbox, found, "They and the later events of their aggregates wait"));
        case EVENTS_QUARANTINED ->
            findings.add(warning(outbox, found, "Consumers have not received them"));
        default -> {}
      }
    }
    return findings;
  }

  private static Thresholds limits(@Nullable Duration maxDelay) {
    return maxDelay == null ? Thresholds.DEFAULTS : Thresholds.DEFAULTS.withMaxDelay(maxDelay);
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
  public static Optional<Finding> blockingError(String outbox, RelayStatus status) {
    Duration age = status.errors().age();
    Duration waited = status.relayDelay();
    return OutboxRules.of(status, Thresholds.DEFAULTS).diagnoses().stream()
        .filter(found -> found.kind() == FindingKind.PUBLISH_ERRORS && !status.waitsForTopic())
        .filter(found -> waited == null || (age != null && age.compareTo(waited) < 0))
        .findFirst()
        .map(found -> warning(outbox, found, "Events wait"));
  }

  private static Finding error(String subject, Diagnosis found, String impact) {
    return MonitorView.render(true, subject, found, impact);
  }

  private static Finding warning(String subject, Diagnosis found, String impact) {
    return MonitorView.render(false, subject, found, impact);
  }
}
