package org.outboxconnect.operations.internal.doctor;

import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.outboxconnect.operations.internal.cli.Times;
import org.outboxconnect.storeadmin.Finding;
import org.outboxconnect.storeadmin.OutboxAdmin;
import org.outboxconnect.storeadmin.StoreAdmin;

/** Checks a database other than PostgreSQL. */
final class StoreChecks {

  private static final Duration MAX_DELAY = Duration.ofSeconds(60);

  private StoreChecks() {}

  static void run(StoreAdmin store, Report report) {
    for (Finding finding :
        Stream.concat(store.check().stream(), store.inspect().stream()).toList()) {
      if (finding.isError()) {
        report.error(
            finding.rule(), finding.subject(), finding.problem(), finding.impact(), finding.fix());
      } else {
        report.warn(
            finding.rule(), finding.subject(), finding.problem(), finding.impact(), finding.fix());
      }
    }
    List<String> outboxes = store.outboxes();
    boolean hasInbox = store.inbox().isInstalled();
    if (outboxes.isEmpty() && !hasInbox) {
      report.error(
          "not-installed",
          "database",
          "The database has neither an outbox nor an inbox",
          "Services cannot write or consume events",
          "check --url, or run outboxctl install");
    }
    outboxes.forEach(name -> checkRelay(name, store.outbox(name).status(), report));
    if (hasInbox) {
      store
          .inbox()
          .backlogs()
          .forEach(
              backlog ->
                  report.warn(
                      "dead-letters",
                      backlog.consumer(),
                      backlog.deadLetters() + " record(s) are dead-lettered",
                      "They are not applied",
                      "run outboxctl dead-letters list"));
    }
  }

  private static void checkRelay(String outbox, OutboxAdmin.Status status, Report report) {
    int buckets = status.instances().stream().mapToInt(OutboxAdmin.Instance::buckets).sum();
    if (buckets == 0) {
      report.error(
          "no-relay",
          outbox,
          "No relay is polling it",
          "Its events wait",
          "start the application that relays it, outboxctl relay, or the connector");
    } else if (status.delay().compareTo(MAX_DELAY) > 0) {
      report.error(
          "relay-delayed",
          outbox,
          "Events have waited for %s%s"
              .formatted(
                  Times.format(status.delay()),
                  status.lastErrorAge() == null
                          || status.lastErrorAge().compareTo(status.delay()) >= 0
                      ? ""
                      : ". The last publish error was: " + status.lastError()),
          "Consumers get them late",
          status.parked() > 0
              ? "handle the parked events first"
              : "read the logs of " + status.instances());
    }
    if (status.parked() > 0) {
      report.error(
          "events-parked",
          outbox,
          status.parked() + " event(s) are parked",
          "Later events of their aggregates may wait",
          "run outboxctl parked list --outbox " + outbox);
    }
  }
}
