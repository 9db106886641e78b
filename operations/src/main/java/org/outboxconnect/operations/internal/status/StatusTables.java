package org.outboxconnect.operations.internal.status;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.sample.DeadLetters;
import org.outboxconnect.diagnosis.internal.sample.OutboxSample;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;
import org.outboxconnect.diagnosis.internal.sample.WaitingRows;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.server.Cluster;
import org.outboxconnect.storeadmin.internal.OutboxAdmin;
import org.outboxconnect.storeadmin.internal.RelayStatus;

/** Prints the tables of {@code outboxctl status}. */
record StatusTables(Context context, Cluster cluster, ServerSample server) {

  /** The number of pending rows up to which PostgreSQL's {@code outbox_status} counts exactly. */
  private static final long EXACT_PENDING_ROWS = 10_000;

  record OutboxRow(
      String outbox,
      String relay,
      List<String> connectors,
      List<String> instances,
      @Nullable Duration delay,
      @Nullable Long pending,
      long parked,
      long quarantined,
      @Nullable String problemCode,
      @Nullable Long tableBytes) {}

  /** Names the columns of an {@link OutboxRow} that are estimates because of a large backlog. */
  record BacklogRow(String outbox, List<String> estimated) {}

  record ConsumerRow(String consumer, long deadLetters, Instant oldest, boolean estimated) {}

  /**
   * Prints the outboxes that the poll has found, and the registered ones that it omits because they
   * are unused.
   */
  void print(List<OutboxSample> polled, List<OutboxAdmin> registered) {
    List<OutboxRow> rows = new ArrayList<>(polled.stream().map(this::row).toList());
    for (OutboxAdmin outbox : registered) {
      if (!server.discovery().outboxes().hasFailed()
          && polled.stream().noneMatch(each -> each.name().equals(outbox.name()))) {
        rows.add(row(outbox.status(), List.of()));
      }
    }
    rows.sort(Comparator.comparing(OutboxRow::outbox));
    context.output().table("outboxes", rows);
    context.output().table("backlogs", polled.stream().flatMap(StatusTables::estimates).toList());
    context
        .output()
        .table(
            "consumers",
            server.discovery().deadLetters().value().orElse(List.of()).stream()
                .map(this::row)
                .toList());
  }

  private OutboxRow row(OutboxSample outbox) {
    List<String> connectors =
        cluster.hasFailed()
            ? List.of("(UNKNOWN)")
            : cluster.of(outbox, server).stream()
                .map(each -> "%s (%s)".formatted(each.name(), each.state()))
                .toList();
    if (outbox.status() != null) {
      return row(outbox.status(), connectors);
    }
    Long stayed = outbox.kept().map(WaitingRows::count).orElse(null);
    return new OutboxRow(
        outbox.name(), "one_table", connectors, List.of(), null, stayed, 0, 0, null, null);
  }

  private OutboxRow row(RelayStatus status, List<String> connectors) {
    RelayStatus.Pending pending = status.pending();
    Duration delay = status.relayDelay();
    return new OutboxRow(
        status.table(),
        status.relay(),
        connectors,
        instances(status),
        delay == null ? null : delay.truncatedTo(ChronoUnit.MILLIS),
        pending.rows(),
        status.parked().count(),
        status.quarantined(),
        status.problemCode(),
        pending.tableBytes());
  }

  /** Names the polling instances, or the tasks of a CDC connector that has a standby. */
  private List<String> instances(RelayStatus status) {
    List<String> names = new ArrayList<>(status.instanceNames());
    for (String slot : status.slots()) {
      if (server.outboxOf(slot).isPresent()) {
        String prefix = status.slots().size() > 1 ? slot + " task " : "task ";
        server
            .taskRoles(slot)
            .forEach((task, role) -> names.add(prefix + task + " (" + role.label() + ")"));
      }
    }
    return names;
  }

  private ConsumerRow row(DeadLetters rows) {
    return new ConsumerRow(
        rows.consumer(), rows.count(), server.takenAt().minus(rows.oldest()), rows.isEstimated());
  }

  private static Stream<BacklogRow> estimates(OutboxSample outbox) {
    RelayStatus status = outbox.status();
    List<String> columns = new ArrayList<>();
    if (status != null && !status.home().isEmpty() && status.waiting() > EXACT_PENDING_ROWS) {
      columns.add("pending");
    }
    if (status != null && status.parked().estimated()) {
      columns.add("parked");
    }
    return columns.isEmpty() ? Stream.empty() : Stream.of(new BacklogRow(outbox.name(), columns));
  }
}
