package org.outboxconnect.diagnosis.internal.status;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.outboxconnect.diagnosis.internal.rules.Condition;
import org.outboxconnect.diagnosis.internal.rules.ConnectorRules;
import org.outboxconnect.diagnosis.internal.rules.Diagnosis;
import org.outboxconnect.diagnosis.internal.rules.ServerRules;
import org.outboxconnect.diagnosis.internal.sample.DeadLetters;
import org.outboxconnect.diagnosis.internal.sample.Discovery;
import org.outboxconnect.diagnosis.internal.sample.OutboxSample;

/**
 * Collects the findings about all outboxes, slots, connectors and servers in a {@link
 * MonitorStatus}.
 */
final class Findings {

  private final MonitorStatus status;
  private final List<Finding> found = new ArrayList<>();

  private Findings(MonitorStatus status) {
    this.status = status;
  }

  static List<Finding> of(MonitorStatus status) {
    Findings findings = new Findings(status);
    status.outboxes().forEach(findings::addOutbox);
    status.slots().forEach(findings::addSlot);
    MissingConnectors missing = new MissingConnectors(status);
    findings.found.addAll(missing.findings());
    status.connectors().stream()
        .filter(each -> !missing.explains(each))
        .forEach(findings::addConnector);
    status.servers().forEach(findings::addServer);
    findings.found.sort(Comparator.comparing(Finding::severity).reversed());
    return findings.found.stream()
        .map(finding -> Incident.advised(finding, findings.found, status))
        .toList();
  }

  private void add(Subject subject, Diagnosis diagnosis) {
    found.add(new Finding(subject, diagnosis, null, null));
  }

  private void addOutbox(ServerOutbox outbox) {
    Subject subject = outbox.subject();
    outbox
        .outbox()
        .diagnoses()
        .forEach(each -> found.add(new Finding(subject, each, null, outbox.outbox())));
  }

  private void addSlot(SlotStatus slot) {
    Subject subject = new Subject(slot.server(), Subject.Type.SLOT, "", slot.assessment().slot());
    slot.assessment().judgements().stream()
        .flatMap(judgement -> judgement.diagnosis().stream())
        .forEach(each -> found.add(new Finding(subject, each, slot, null)));
  }

  private void addConnector(ConnectorStatus connector) {
    Subject subject =
        new Subject(connector.server(), Subject.Type.CONNECTOR, "", connector.connector());
    ConnectorRules.state(connector.sample())
        .filter(
            diagnosis -> diagnosis.kind() != Condition.TASK_FAILED || !isReportedForSlot(connector))
        .ifPresent(diagnosis -> add(subject, diagnosis));
  }

  private boolean isReportedForSlot(ConnectorStatus connector) {
    Subject slot =
        new Subject(
            connector.server(), Subject.Type.SLOT, "", Objects.toString(connector.slot(), ""));
    return found.stream()
        .anyMatch(each -> each.kind() == Condition.TASK_FAILED && each.subject().equals(slot));
  }

  private void addServer(ServerStatus server) {
    Look look = server.look();
    Subject subject = Subject.of(server.server());
    // Report the server as unreachable once its last successful poll is too old. A server that has
    // never answered has no such poll, so it is reported after a number of failed polls instead.
    // The limit is STALE_INTERVALS in both cases, counted in poll intervals or in failed polls.
    if (look == null
        ? server.failedPolls() >= ServerStatus.STALE_INTERVALS
        : server.isStale(status.at(), status.pollInterval())) {
      String since = look == null ? null : Human.time(Duration.between(look.at(), status.at()));
      boolean isOneTable =
          look != null && look.sample().outboxes().stream().anyMatch(OutboxSample::isOneTable);
      add(subject, ServerRules.unreachable(since, server.failure(), isOneTable));
    }
    if (look == null) {
      return;
    }
    Discovery discovery = look.sample().discovery();
    boolean standby = look.sample().isStandby();
    boolean isCovered = !look.outboxes().isEmpty() || (standby && watchesPrimary());
    ServerRules.unknown(look.sample(), isCovered, !status.outboxes().isEmpty())
        .ifPresent(diagnosis -> add(subject, diagnosis));
    ServerRules.unpublishedTables(look.sample()).ifPresent(diagnosis -> add(subject, diagnosis));
    ServerRules.synchronousStandby(look.sample()).ifPresent(diagnosis -> add(subject, diagnosis));
    ServerRules.blockedCommits(look.sample()).ifPresent(diagnosis -> add(subject, diagnosis));
    for (DeadLetters rows : discovery.deadLetters().value().orElse(List.of())) {
      add(
          new Subject(server.server(), Subject.Type.CONSUMER, rows.schema(), rows.consumer()),
          ServerRules.deadLetters(rows, look.commands()));
    }
  }

  private boolean watchesPrimary() {
    return status.servers().stream()
        .flatMap(server -> Stream.ofNullable(server.look()))
        .anyMatch(look -> !look.sample().isStandby());
  }
}
