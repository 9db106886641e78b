package org.outboxconnect.monitor.internal.metrics;

import static io.prometheus.metrics.model.snapshots.Unit.BYTES;
import static io.prometheus.metrics.model.snapshots.Unit.SECONDS;

import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.sample.OutboxStatistics;
import org.outboxconnect.diagnosis.internal.sample.WaitingRows;
import org.outboxconnect.diagnosis.internal.status.ServerOutbox;
import org.outboxconnect.diagnosis.internal.watch.OutboxWatch;
import org.outboxconnect.storeadmin.internal.RelayStatus;

/** Metrics about outbox tables. */
final class TableMetrics {

  static final Group<ServerOutbox> GROUP =
      new Group<ServerOutbox>(
              List.of("server", "schema", "table"), TableMetrics::labels, ServerOutbox::stale)
          .gauge(
              "outbox_table_oldest_unpublished_age_seconds",
              SECONDS,
              "Upper bound on the age of undelivered events, parked events included; a few seconds on an idle CDC outbox, absent if unknown",
              table -> Numbers.seconds(table.outbox().oldestUnpublished()))
          .gauge(
              "outbox_table_unpublished_rows",
              null,
              "Rows that wait for the relay; counting stops at 10001",
              table ->
                  table.outbox().sample().waiting().value().map(WaitingRows::count).orElse(null))
          .gauge(
              "outbox_table_pending_rows",
              null,
              "Rows that the relay has neither deleted nor marked; an estimate above 10000",
              table -> pending(table).map(RelayStatus.Pending::rows).orElse(null))
          .gauge(
              "outbox_table_size_bytes",
              BYTES,
              "Size of the outbox table with its indexes and partitions",
              table -> pending(table).map(RelayStatus.Pending::tableBytes).orElse(null))
          .gauge(
              "outbox_table_kept_rows",
              null,
              "Rows that stayed in the table of a one-table setup because the slot or the publication did not work",
              table -> table.outbox().sample().kept().map(WaitingRows::count).orElse(null))
          .gauge(
              "outbox_table_oldest_kept_age_seconds",
              SECONDS,
              "Age of the oldest row that stayed in a one-table setup; 0 if there is none",
              table ->
                  Numbers.seconds(
                      table.outbox().sample().kept().map(WaitingRows::oldest).orElse(null)))
          .gauge(
              "outbox_table_relay_delay_seconds",
              SECONDS,
              "Age of the oldest unpublished event without parked events, but with the events that wait behind a parked one; absent if the relay reports no progress",
              table ->
                  table.outbox().oldestUnpublished() == null
                      ? null
                      : Numbers.seconds(
                          table
                              .outbox()
                              .sample()
                              .progress()
                              .map(RelayStatus::relayDelay)
                              .orElse(null)))
          .gauge(
              "outbox_table_parked_events",
              null,
              "Events that the relay has parked",
              table -> reported(table, status -> status.parked().count()))
          .gauge(
              "outbox_table_quarantined_events",
              null,
              "Events quarantined since outbox_clear_quarantine was last called",
              table -> reported(table, RelayStatus::quarantined))
          .counter(
              "outbox_table_publish_errors_total",
              null,
              "Publish errors that OutboxCdcSource or PollingOutboxSource has reported",
              table -> reported(table, status -> status.errors().count()))
          .gauge(
              "outbox_table_rows",
              null,
              "Estimated number of rows",
              table -> statistic(table, OutboxStatistics::rows))
          .gauge(
              "outbox_table_dead_rows",
              null,
              "Estimated number of dead rows",
              table -> statistic(table, OutboxStatistics::deadRows))
          .counter(
              "outbox_table_inserted_rows_total",
              null,
              "Rows inserted since the statistics were reset, including rolled-back rows",
              table -> statistic(table, OutboxStatistics::inserted));

  private TableMetrics() {}

  private static List<String> labels(ServerOutbox table) {
    OutboxWatch watch = table.outbox().sample().watch();
    return List.of(table.server(), watch.schema(), watch.table());
  }

  private static Optional<RelayStatus.Pending> pending(ServerOutbox table) {
    return Optional.ofNullable(table.outbox().sample().status()).map(RelayStatus::pending);
  }

  private static @Nullable Long reported(ServerOutbox table, Function<RelayStatus, Long> value) {
    return Optional.ofNullable(table.outbox().sample().status()).map(value).orElse(null);
  }

  private static @Nullable Long statistic(
      ServerOutbox table, Function<OutboxStatistics, Long> value) {
    return table.outbox().sample().statistics().value().map(value).orElse(null);
  }
}
