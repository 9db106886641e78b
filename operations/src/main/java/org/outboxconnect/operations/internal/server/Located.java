package org.outboxconnect.operations.internal.server;

import static java.util.Objects.requireNonNull;

import java.util.List;
import org.outboxconnect.diagnosis.internal.rules.Condition;
import org.outboxconnect.diagnosis.internal.rules.Diagnosis;
import org.outboxconnect.diagnosis.internal.sample.ConnectSample;
import org.outboxconnect.diagnosis.internal.sample.OutboxSample;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;
import org.outboxconnect.diagnosis.internal.status.Finding;

/**
 * One of the monitor's findings, with its subject as the commands name it, and the outboxes that it
 * affects.
 */
record Located(Diagnosis diagnosis, String subject, List<OutboxSample> outboxes) {

  static Located of(Finding finding, ServerSample sample, Cluster cluster, String database) {
    Diagnosis found = finding.diagnosis();
    String name = finding.subject().name();
    return switch (finding.subject().type()) {
      case SERVER -> new Located(found, database, List.of());
      case CONSUMER -> new Located(found, name, List.of());
      case SLOT -> ofSlot(found, name, sample);
      case OUTBOX -> {
        OutboxSample outbox = requireNonNull(finding.outbox()).sample();
        yield new Located(found, outbox.name(), List.of(outbox));
      }
      case CONNECTOR -> new Located(found, "connector " + name, cluster.relayedBy(name, sample));
    };
  }

  private static Located ofSlot(Diagnosis found, String slot, ServerSample sample) {
    List<OutboxSample> outboxes = sample.outboxesOf(slot);
    ConnectSample reader = sample.connectors().get(slot);
    if (found.kind() == Condition.TASK_FAILED && reader != null) {
      return new Located(found, "connector " + reader.connector(), outboxes);
    }
    boolean isOfSlot =
        outboxes.isEmpty()
            || (found.kind() == Condition.NO_CONSUMER && !sample.isOneTableSlot(slot));
    return new Located(found, isOfSlot ? "slot " + slot : outboxes.get(0).name(), outboxes);
  }

  boolean isDelayOf(OutboxSample outbox) {
    return diagnosis.kind() == Condition.OLDEST_UNPUBLISHED_TOO_OLD && outboxes.contains(outbox);
  }
}
