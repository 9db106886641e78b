package org.outboxconnect.monitor.sample;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.monitor.watch.OutboxMode;
import org.outboxconnect.monitor.watch.OutboxWatch;

/**
 * One outbox at one moment.
 *
 * @param watch which outbox it is
 * @param publication whether the outbox's publication exists, includes its table and publishes
 *     inserts
 * @param statistics what the server counts for its table
 * @param waiting rows that wait for the relay. In a write mode that normally leaves no rows in the
 *     table, these are the fallback rows
 * @param status its last known row of {@code outbox_status}; null if it has none
 */
public record OutboxSample(
    OutboxWatch watch,
    Reading<Publication> publication,
    Reading<OutboxStatistics> statistics,
    Reading<WaitingRows> waiting,
    @Nullable RelayStatus status) {

  /** The waiting rows of a one-table setup, whose table is never read. */
  public static final Reading<WaitingRows> ROWS_NOT_READ =
      Reading.unknown(Reading.Reason.NOT_APPLICABLE, "the one-table setup marks no rows");

  /** An outbox that is not in {@code outbox_status}. */
  public OutboxSample(
      OutboxWatch watch,
      Reading<Publication> publication,
      Reading<OutboxStatistics> statistics,
      Reading<WaitingRows> waiting) {
    this(watch, publication, statistics, waiting, null);
  }

  /** Whether it is the table of a one-table setup. */
  public boolean isOneTable() {
    return watch.mode() == OutboxMode.ONE_TABLE;
  }

  /**
   * Whether the outbox's slots must exist even if the monitor's setting {@code slots.expected} does
   * not list them.
   */
  public boolean needsItsSlots() {
    return status != null || isOneTable();
  }

  /** The slot of each shard; empty under polling. */
  public List<String> slots() {
    String slot = watch.slot();
    if (slot == null) {
      return List.of();
    }
    return status != null && status.slots().contains(slot) ? status.slots() : List.of(slot);
  }

  /** The status, if it shows the progress of this outbox's relay. Older connectors report none. */
  public Optional<RelayStatus> progress() {
    return Optional.ofNullable(status)
        .filter(known -> known.relayDelay() != null)
        .filter(
            known ->
                watch.slot() == null ? known.isPolling() : known.slots().contains(watch.slot()));
  }

  /**
   * The fallback rows, which stayed in the table because no slot was usable when they were written,
   * and which no relay publishes by itself. Empty if unknown, or if the mode keeps all rows anyway.
   */
  public Optional<WaitingRows> kept() {
    return switch (watch.mode()) {
      // Normally every row without published_at is a fallback row. While events are held, use the
      // count from outbox_status instead, because the retained row of a held event has no
      // published_at either.
      case TRANSIENT, WAL_MESSAGE ->
          status != null && status.holdsEvents() ? Optional.of(status.fallback()) : waiting.value();
      case RETAINED, CDC -> Optional.ofNullable(status).map(RelayStatus::fallback);
      case POLLING, ONE_TABLE -> Optional.empty();
    };
  }
}
