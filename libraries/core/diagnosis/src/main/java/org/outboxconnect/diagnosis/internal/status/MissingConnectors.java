package org.outboxconnect.diagnosis.internal.status;

import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.rules.ConnectorRules;
import org.outboxconnect.diagnosis.internal.sample.OutboxSample;
import org.outboxconnect.storeadmin.internal.RelayStatus;

/**
 * Reports connectors that are missing. A connector counts as missing if Kafka Connect has no
 * connector of the expected name, and nothing reads the connector's slot or, with polling, its
 * outbox. The second condition is needed because the monitor may have been configured with a wrong
 * name. The subject of the finding is the slot or outbox that nothing reads.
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
   * Whether one of this class's findings reports the connector as missing. Such a finding explains
   * why the monitor cannot read the connector's state.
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
            .ifPresent(connector ->
                add(new Subject(server, Subject.Type.SLOT, "", slot), connector, look, outbox));
      }
    }
    if (relay != null && relay.isPolling() && relay.instances().isEmpty()) {
      Subject subject = Subject.of(server, sample.watch());
      absent(server, null).ifPresent(connector -> add(subject, connector, look, outbox));
    }
  }

  /**
   * Returns the missing connector that should read the slot. If {@code slot} is null, it returns
   * the missing polling connector.
   *
   * <p>The candidates are the server's monitored connectors that are known to use this slot. A
   * connector whose slot and state are both unknown is a candidate too, because it might use this
   * slot. The method returns a candidate only if Kafka Connect has answered that none of the
   * candidates exists. Otherwise, the result is empty.
   */
  private Optional<ConnectorStatus> absent(String server, @Nullable String slot) {
    List<ConnectorStatus> candidates =
        status.connectors().stream()
            .filter(each -> each.server().equals(server))
            .filter(each ->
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
