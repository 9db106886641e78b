package org.outboxconnect.diagnosis.internal.sample;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.postgresql.GapNotes;
import org.outboxconnect.contract.internal.postgresql.PossibleGap;
import org.outboxconnect.diagnosis.internal.watch.OutboxMode;
import org.outboxconnect.diagnosis.internal.watch.OutboxWatch;
import org.outboxconnect.storeadmin.internal.RelayStatus;

/**
 * The data that the monitor has read about one outbox in one poll.
 *
 * @param watch identifies the outbox, and names its slot and publication
 * @param publication whether the outbox's publication exists, includes its table and publishes
 *     inserts
 * @param statistics PostgreSQL's statistics of the outbox table
 * @param waiting the rows of the outbox table that wait for the relay. In the one-table setup, only
 *     the rows that stayed are counted; see {@link #kept}
 * @param status the outbox's last known row in the view {@code outbox_status}; null if the outbox
 *     has no row in that view
 * @param gap the possible gap of a one-table setup that nobody has acknowledged; null if there is
 *     none
 */
public record OutboxSample(
    OutboxWatch watch,
    Reading<Publication> publication,
    Reading<OutboxStatistics> statistics,
    Reading<WaitingRows> waiting,
    @Nullable RelayStatus status,
    @Nullable PossibleGap gap) {

  /** Creates the sample of an outbox of which only the status was read. */
  public static OutboxSample of(String schema, RelayStatus status) {
    String slot = status.isPolling() || status.slots().isEmpty() ? null : status.slots().get(0);
    String why = "only PostgreSQL has it";
    return new OutboxSample(
        new OutboxWatch(
            schema, status.table(), slot == null ? OutboxMode.POLLING : OutboxMode.CDC, slot, null),
        Reading.unknown(Reading.Reason.NOT_APPLICABLE, why),
        Reading.unknown(Reading.Reason.NOT_APPLICABLE, why),
        Reading.known(
            new WaitingRows(
                Math.min(status.waiting(), WaitingRows.LIMIT),
                Objects.requireNonNullElse(status.maxEventAge(), Duration.ZERO))),
        status,
        null);
  }

  /** The qualified name of the outbox's table, as outboxctl takes it. */
  public String name() {
    return status == null ? watch.schema() + "." + watch.table() : status.table();
  }

  /** Returns a copy with the given possible gap. */
  public OutboxSample withGap(@Nullable PossibleGap found) {
    return new OutboxSample(watch, publication, statistics, waiting, status, found);
  }

  /** The notes in the comment of the outbox's publication, as far as it could be read. */
  public GapNotes notes() {
    return publication.value().map(Publication::notes).orElse(GapNotes.NONE);
  }

  /** Whether this outbox is the table of a one-table setup. */
  public boolean isOneTable() {
    return watch.mode() == OutboxMode.ONE_TABLE;
  }

  /**
   * Whether the monitor expects the outbox's slots to exist, even if its setting {@code
   * slots.expected} does not list them.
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

  /**
   * Returns {@code status} if it shows the progress of the relay that the monitor watches. That
   * requires two things. First, the status must contain the relay's delay, which older connectors
   * do not report. Second, the status must list the watched slot, or must name a polling relay if
   * the monitor watches no slot for this outbox.
   */
  public Optional<RelayStatus> progress() {
    return Optional.ofNullable(status)
        .filter(known -> known.relayDelay() != null)
        .filter(known ->
            watch.slot() == null ? known.isPolling() : known.slots().contains(watch.slot()));
  }

  /**
   * Whether the outbox is known to keep each event's row until Kafka has acknowledged the event.
   */
  public boolean keepsRows() {
    return !isOneTable() && status != null;
  }

  /**
   * Estimates the disk space of the pending rows, as their share of the table's size. The result is
   * 0 if it is unknown.
   */
  public long pendingBytes() {
    RelayStatus.Pending pending = status == null ? null : status.pending();
    if (pending == null || pending.rows() == null || pending.tableBytes() == null) {
      return 0;
    }
    long all = statistics.value().map(table -> table.rows() + table.deadRows()).orElse(0L);
    double share = (double) pending.rows() / Math.max(1, Math.max(all, pending.rows()));
    return Math.round(share * pending.tableBytes());
  }

  /**
   * The rows that stayed in the table of a one-table setup, because no slot was usable when they
   * were written. They wait until an operator repairs the setup. The result is empty for any other
   * outbox, and if those rows are unknown.
   */
  public Optional<WaitingRows> kept() {
    return isOneTable() ? waiting.value() : Optional.empty();
  }
}
