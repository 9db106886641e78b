package org.outboxconnect.diagnosis.internal.checkup;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.outboxconnect.diagnosis.internal.forecast.Limits;
import org.outboxconnect.diagnosis.internal.history.ServerHistory;
import org.outboxconnect.diagnosis.internal.observe.ServerPoller;
import org.outboxconnect.diagnosis.internal.rules.Assessor;
import org.outboxconnect.diagnosis.internal.rules.Commands;
import org.outboxconnect.diagnosis.internal.rules.Condition;
import org.outboxconnect.diagnosis.internal.rules.Diagnosis;
import org.outboxconnect.diagnosis.internal.rules.Severity;
import org.outboxconnect.diagnosis.internal.rules.SingleSampleRules;
import org.outboxconnect.diagnosis.internal.rules.Thresholds;
import org.outboxconnect.diagnosis.internal.sample.ConnectSample;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;
import org.outboxconnect.diagnosis.internal.sample.SlotSample;
import org.outboxconnect.diagnosis.internal.status.ConnectorStatus;
import org.outboxconnect.diagnosis.internal.status.Finding;
import org.outboxconnect.diagnosis.internal.status.Look;
import org.outboxconnect.diagnosis.internal.status.MonitorStatus;
import org.outboxconnect.diagnosis.internal.status.ServerStatus;
import org.outboxconnect.diagnosis.internal.status.Subject;

/**
 * Applies the monitor's rules to a single poll, as {@code outboxctl} does. There are no earlier
 * polls to compare with, so the rules about trends do not apply.
 */
public record Checkup(Thresholds thresholds) {

  /** The name of the server in the subjects of the findings. */
  public static final String SERVER = "database";

  /** Polls once. {@code connectors} then finds the connector of each slot. */
  public Reading<Look> look(
      ServerPoller poller, Function<ServerSample, Map<String, ConnectSample>> connectors) {
    ServerHistory history = new ServerHistory();

    Assessor assessor = new Assessor(Set.of(), Limits.UNKNOWN, thresholds, Commands.UNKNOWN);
    SampleProcessor processor = new SampleProcessor(slot -> true, assessor, history);
    return poller
        .poll(history)
        .map(sample -> sample.withConnectors(connectors.apply(sample)))
        .map(sample -> processor.process(sample, Duration.ZERO).look());
  }

  /**
   * Returns what is wrong with the database, with its outboxes and with their slots and connectors.
   */
  public List<Finding> findings(Look look, List<ConnectorStatus> connectors) {
    ServerStatus server = ServerStatus.starting(SERVER).after(look, look.at(), List.of());
    MonitorStatus status =
        new MonitorStatus(
            look.at(), ServerPoller.DEADLINE, List.of(server), connectors, List.of(), thresholds);
    List<Finding> found = new ArrayList<>(status.findings());
    found.removeIf(each -> each.slot() != null && !isAboutOutbox(each, look));
    for (SlotSample slot : look.sample().slots()) {
      Subject subject = new Subject(SERVER, Subject.Type.SLOT, "", slot.name());
      for (Diagnosis each : SingleSampleRules.of(look.sample(), slot, thresholds)) {
        if (found.stream()
            .noneMatch(other -> other.kind() == each.kind() && other.subject().equals(subject))) {
          found.add(0, new Finding(subject, each, null, null));
        }
      }
    }
    SingleSampleRules.withoutRelay(look.sample())
        .ifPresent(each -> found.add(0, new Finding(Subject.of(SERVER), each, null, null)));
    return found.stream().filter(each -> !isExplained(each, found)).toList();
  }

  /**
   * Whether a finding about a slot alerts, and the slot belongs to an outbox or has lost its own.
   */
  private static boolean isAboutOutbox(Finding finding, Look look) {
    return finding.severity() != Severity.INFO
        && (finding.kind() == Condition.PUBLICATION_WRONG
            || look.sample().outboxOf(finding.subject().name()).isPresent());
  }

  /** Whether a finding only says that an outbox's delay is unknown, and another one says why. */
  private static boolean isExplained(Finding finding, List<Finding> all) {
    if (finding.kind() != Condition.STATUS_UNKNOWN || finding.outbox() == null) {
      return false;
    }
    List<String> slots = finding.outbox().sample().slots();
    return all.stream()
        .anyMatch(other ->
            other.subject().type() == Subject.Type.SLOT && slots.contains(other.subject().name()));
  }
}
