package org.outboxconnect.monitor.status;

import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.monitor.sample.OutboxSample;
import org.outboxconnect.monitor.sample.RelayStatus;
import org.outboxconnect.monitor.verdict.ConnectorRules;

/**
 * Reports connectors that are missing. A slot or a polled outbox is reported if nothing reads it,
 * and if its connector does not exist in Kafka Connect. The second condition is not enough on its
 * own, because the monitor may just have been given a wrong connector name.
 */
final class MissingConnectors {

  private final MonitorStatus status;
  private final Map<Subject, Finding> findings = new LinkedHashMap<>();
  private final Set<ConnectorStatus> reported = new HashSet<>();

  MissingConnectors(MonitorStatus status) {
    this.status = status;
    for (ServerStatus server : status.servers()) {
      Look look = server.look();
      if (look != null) {
        look.outboxes().forEach(outbox -> check(server.server(), look, outbox));
      }
    }
  }

  List<Finding> findings() {
    return List.copyOf(findings.values());
  }

  /**
   * Whether one of this class's findings reports the connector as missing, which explains why the
   * connector's state cannot be read.
   */
  boolean explains(ConnectorStatus connector) {
    return reported.contains(connector);
  }

  private void check(String server, Look look, OutboxStatus outbox) {
    OutboxSample sample = outbox.sample();
    RelayStatus relay = sample.status();
    if (!sample.needsItsSlots()) {
      return;
    }
    for (String slot : sample.slots()) {
      if (look.sample().slot(slot).filter(found -> found.use().active()).isEmpty()) {
        absent(server, slot)
            .ifPresent(
                connector ->
                    add(new Subject(server, Subject.Type.SLOT, "", slot), connector, look, outbox));
      }
    }
    if (relay != null && relay.isPolling() && relay.instances().isEmpty()) {
      Subject subject =
          new Subject(server, Subject.Type.OUTBOX, sample.watch().schema(), sample.watch().table());
      absent(server, null).ifPresent(connector -> add(subject, connector, look, outbox));
    }
  }

  /**
   * Returns the missing connector that should read the slot. If {@code slot} is null, it returns
   * the missing polling connector. The candidates are the server's monitored connectors that have
   * this slot, and those whose slot and state are both unknown. The result is empty unless Kafka
   * Connect has reported that none of the candidates exists.
   */
  private Optional<ConnectorStatus> absent(String server, @Nullable String slot) {
    List<ConnectorStatus> candidates =
        status.connectors().stream()
            .filter(each -> each.server().equals(server))
            .filter(
                each ->
                    Objects.equals(each.slot(), slot)
                        || (each.slot() == null && each.sample().value().isEmpty()))
            .toList();
    if (candidates.stream().anyMatch(each -> each.absentAt() == null)) {
      return Optional.empty();
    }
    reported.addAll(candidates);
    return candidates.stream()
        .filter(each -> Objects.equals(each.slot(), slot))
        .findFirst()
        .or(() -> candidates.stream().findFirst());
  }

  private void add(Subject subject, ConnectorStatus connector, Look look, OutboxStatus outbox) {
    String name = connector.connector();
    findings.putIfAbsent(
        subject,
        new Finding(
            subject,
            ConnectorRules.missing(
                name.equals(ConnectorStatus.UNIDENTIFIED) ? null : name,
                Objects.requireNonNull(connector.absentAt()),
                outbox.sample().status(),
                look.commands()),
            null,
            subject.type() == Subject.Type.OUTBOX ? outbox : null));
  }
}
