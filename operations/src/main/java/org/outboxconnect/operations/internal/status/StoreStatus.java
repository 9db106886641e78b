package org.outboxconnect.operations.internal.status;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.ExitCode;
import org.outboxconnect.operations.internal.server.OutboxOption;
import org.outboxconnect.operations.internal.status.StatusReport.ConsumerRow;
import org.outboxconnect.operations.internal.status.StatusReport.OutboxRow;
import org.outboxconnect.storeadmin.Finding;
import org.outboxconnect.storeadmin.InboxAdmin;
import org.outboxconnect.storeadmin.OutboxAdmin;
import org.outboxconnect.storeadmin.StoreAdmin;

/** The command {@code status} for a database other than PostgreSQL. */
record StoreStatus(Context context, StatusReport report) {

  ExitCode print(OutboxOption selected, Duration limit) {
    StoreAdmin store = context.store();
    boolean hasInbox = store.inbox().isInstalled();
    List<OutboxRow> outboxes =
        (hasInbox ? selected.allIfInstalled(store) : selected.all(store))
            .stream().map(outbox -> row(outbox, limit)).toList();
    List<ConsumerRow> consumers = new ArrayList<>();
    for (InboxAdmin.Backlog backlog :
        hasInbox ? store.inbox().backlogs() : List.<InboxAdmin.Backlog>of()) {
      consumers.add(new ConsumerRow(backlog.consumer(), backlog.deadLetters(), backlog.oldest()));
      report.note(true, backlog.consumer(), "records are dead-lettered", "dead-letters list");
    }
    store.check().stream()
        .filter(Finding::isError)
        .forEach(finding -> report.note(true, finding.subject(), finding.problem(), "doctor"));
    return report.print(
        context.output(),
        outboxes,
        consumers,
        context.hasConnect() ? " Connect was not asked: the instances include its tasks." : "");
  }

  private OutboxRow row(OutboxAdmin outbox, Duration limit) {
    OutboxAdmin.Status status = outbox.status();
    OutboxRow row =
        new OutboxRow(
            outbox.name(),
            "polling",
            List.of(),
            status.instances().stream().map(Object::toString).toList(),
            status.delay().truncatedTo(ChronoUnit.MILLIS),
            0,
            status.parked(),
            0,
            null);
    if (status.instances().isEmpty()) {
      report.noteNoRelay(outbox.name());
    }
    report.noteDelay(row, limit);
    report.note(
        status.parked() > 0,
        outbox.name(),
        "events are parked",
        "parked list" + StatusReport.option(outbox.name()));
    // An error matters if an event that is still waiting is older than it.
    Duration errorAge = status.lastErrorAge();
    report.noteError(
        row,
        errorAge != null && errorAge.compareTo(status.delay()) < 0 ? status.lastError() : null);
    return row;
  }
}
