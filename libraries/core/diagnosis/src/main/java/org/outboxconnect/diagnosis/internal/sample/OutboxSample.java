package org.outboxconnect.diagnosis.internal.sample;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.postgresql.GapNotes;
import org.outboxconnect.contract.internal.postgresql.PossibleGap;
import org.outboxconnect.diagnosis.internal.watch.OutboxMode;
import org.outboxconnect.diagnosis.internal.watch.OutboxWatch;

/**
 * The data that the monitor has read about one outbox in one poll.
 *
 * @param watch identifies the outbox, and names its slot and publication
 * @param publication whether the outbox's publication exists, includes its table and publishes
 *     inserts
 * @param statistics PostgreSQL's statistics of the outbox table
 * @param waiting the rows of the outbox table that wait for the relay. The write modes {@code
 *     TRANSIENT} and {@code WAL_MESSAGE} normally leave no rows in the table, so in those modes the
 *     waiting rows are the fallback rows: events that stayed in the table because no slot was
 *     usable. In the one-table setup, too, only those rows are counted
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
        .filter(
            known ->
                watch.slot() == null ? known.isPolling() : known.slots().contains(watch.slot()));
  }

  /**
   * The fallback rows, which stayed in the table because no slot was usable when they were written.
   * The connector {@code OutboxCdcSource} publishes them by itself once a slot works again. With
   * another CDC relay, an operator has to run {@code outboxctl recover}, or in the one-table setup
   * its repair.
   *
   * <p>The result is empty if the fallback rows are unknown. It is also empty with polling, which
   * has no fallback rows.
   */
  public Optional<WaitingRows> kept() {
    return switch (watch.mode()) {
      // Normally every row without published_at is a fallback row. However, the relay can hold an
      // event back, for example behind a parked event. If a held event was written in mode
      // RETAINED, its row has no published_at either. So while events are held, use the count of
      // fallback rows from outbox_status instead.
      case TRANSIENT, WAL_MESSAGE ->
          status != null && status.holdsEvents() ? Optional.of(status.fallback()) : waiting.value();
      case RETAINED, CDC -> Optional.ofNullable(status).map(RelayStatus::fallback);
      case ONE_TABLE -> waiting.value();
      case POLLING -> Optional.empty();
    };
  }
}
