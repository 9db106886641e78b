package org.outboxconnect.monitor.internal.metrics;

import static io.prometheus.metrics.model.snapshots.Unit.SECONDS;

import java.util.List;
import org.outboxconnect.diagnosis.internal.sample.DeadLetters;
import org.outboxconnect.diagnosis.internal.status.Finding;
import org.outboxconnect.diagnosis.internal.status.Subject;
import org.outboxconnect.monitor.internal.metrics.ScrapedServer.Part;

/** Metrics about findings and dead letters. */
final class FindingMetrics {

  static final Group<Finding> FINDINGS =
      new Group<Finding>(
              List.of("server", "finding", "slot", "schema", "table", "connector", "consumer"),
              finding ->
                  List.of(
                      finding.subject().server(),
                      finding.kind().label(),
                      name(finding, Subject.Type.SLOT),
                      finding.subject().schema(),
                      name(finding, Subject.Type.OUTBOX),
                      name(finding, Subject.Type.CONNECTOR),
                      name(finding, Subject.Type.CONSUMER)),
              finding -> false)
          .lasting(
              "outbox_finding_severity",
              null,
              "Severity of a current finding: 1 info, 2 warning, 3 critical. Labels that do not apply are empty",
              finding ->
                  switch (finding.severity()) {
                    case OK -> null;
                    case INFO -> 1;
                    case WARNING -> 2;
                    case CRITICAL -> 3;
                  });

  static final Group<Part<DeadLetters>> INBOXES =
      new Group<Part<DeadLetters>>(
              List.of("server", "schema", "consumer"),
              inbox ->
                  List.of(inbox.server().name(), inbox.value().schema(), inbox.value().consumer()),
              inbox -> inbox.server().stale())
          .gauge(
              "outbox_inbox_parked_records",
              null,
              "Dead letters in an inbox and the records that wait behind them; absent if there are none. Those of @Idempotent listeners are not included. On PostgreSQL, counting stops at 100000 rows for each consumer",
              inbox -> inbox.value().count())
          .gauge(
              "outbox_inbox_oldest_parked_age_seconds",
              SECONDS,
              "Age of the oldest of these records",
              inbox -> Numbers.seconds(inbox.value().oldest()));

  private FindingMetrics() {}

  private static String name(Finding finding, Subject.Type type) {
    return finding.subject().type() == type ? finding.subject().name() : "";
  }
}
