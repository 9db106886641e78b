package org.outboxconnect.diagnosis.internal.history;

import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import org.outboxconnect.diagnosis.internal.sample.ConnectSample;
import org.outboxconnect.diagnosis.internal.sample.Lsn;
import org.outboxconnect.diagnosis.internal.sample.OutboxStatistics;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;
import org.outboxconnect.diagnosis.internal.sample.SlotSample;
import org.outboxconnect.diagnosis.internal.sample.WalSender;

/**
 * A slot's values at the monitor's last poll, each with the time of its last change. The
 * <i>consumer</i> is the client that reads the slot, such as a connector or a standby. Not
 * thread-safe.
 */
final class TrackedValues {

  /**
   * How long PostgreSQL's statistics can take to count an insert into the outbox table. The monitor
   * concludes that rows are waiting if the count of inserts rises after the consumer's last
   * confirmation. However, the consumer can confirm an insert before the statistics count it. The
   * count then rises although no row is waiting. The monitor therefore ignores a rise within this
   * time after a confirmation.
   */
  private static final Duration STATISTICS_DELAY = Duration.ofSeconds(60);

  private static final long NO_BASELINE = -1;

  /** The LSN that the slot's consumer has confirmed. */
  final LastChange<Lsn> confirmed = new LastChange<>();

  /** The oldest WAL retained for the slot. */
  final LastChange<Lsn> restart = new LastChange<>();

  /** Whether the slot was active. */
  final LastChange<Boolean> active = new LastChange<>();

  /** The ID of the process that held the slot. */
  final LastChange<Integer> pid = new LastChange<>();

  /** The time of the consumer's last status update, by the consumer's clock. */
  final LastChange<Instant> reply = new LastChange<>();

  /** Whether the slot's confirmed LSN was ahead of the offset that Kafka Connect has stored. */
  final LastChange<Boolean> ahead = new LastChange<>();

  /**
   * Whether the outbox table's count of inserted rows exceeded {@link #insertedBaseline}, which
   * means that new rows were waiting for the slot's consumer.
   */
  final LastChange<Boolean> inflow = new LastChange<>();

  /** Whether the slot retained clearly more WAL than {@link #retainedBaseline}. */
  final LastChange<Boolean> growing = new LastChange<>();

  /**
   * The LSN that the consumer has confirmed, or null if no unconfirmed WAL follows that LSN. The
   * age of a non-null value shows how long WAL has waited without any confirmation.
   */
  final LastChange<Lsn> outstanding = new LastChange<>();

  /** Whether the slot was inactive while Kafka Connect reported its connector as running. */
  final LastChange<Boolean> unused = new LastChange<>();

  /**
   * Tracks how long a standby has seemed to lack a usable copy of a failover slot. A failover slot
   * is a logical slot that PostgreSQL copies to standbys. This field is meaningful only if the
   * tracked slot is the physical slot through which the standby replicates.
   *
   * <p>The value is null unless the copy seems to be missing or unusable. In that case, the value
   * is the physical slot's catalog_xmin, or 0 if that slot has none. A healthy standby can look
   * faulty while its catalog_xmin is still catching up with the primary's. Storing the catalog_xmin
   * makes the measured time start again whenever the catalog_xmin changes.
   */
  final LastChange<Long> unsynced = new LastChange<>();

  /**
   * The number of rows inserted into the outbox, read once the statistics had caught up with the
   * consumer's last confirmation. A higher count means that newer rows are waiting.
   */
  private long insertedBaseline = NO_BASELINE;

  /** The bytes that were retained when {@link #restart} last moved. */
  private long retainedBaseline = NO_BASELINE;

  void add(ServerSample sample, SlotSample slot, SlotPoint point) {
    Instant now = sample.takenAt();
    Lsn position = slot.holds().confirmed();
    Long behind = point.behind();
    ConnectSample connector = sample.connectors().get(slot.name());
    Lsn committed = connector == null ? null : connector.committed();
    if (hasMoved(slot)) {
      active.forget();
    }
    confirmed.see(position, now);
    restart.see(slot.keptFrom(), now);
    active.see(slot.use().active(), now);
    pid.see(slot.use().pid(), now);
    reply.see(slot.sender().value().map(WalSender::replyTime).orElse(null), now);
    ahead.see(committed != null && position != null && position.compareTo(committed) > 0, now);
    // OneTableOutboxSource confirms the very end of the WAL. It also writes nothing, so on a quiet
    // server, one waiting event would never exceed the residue.
    long residue = connector != null && connector.startsAtSlot() ? 0 : ServerHistory.RESIDUE_BYTES;
    outstanding.see(behind != null && behind > residue ? position : null, now);
    unused.see(connector != null && connector.isSaidToRun() && !slot.use().active(), now);
    Long catalogXmin = Objects.requireNonNullElse(slot.holds().catalogXmin(), 0L);
    unsynced.see(sample.copyOn(slot).isSuspect() ? catalogXmin : null, now);

    Optional<Long> inserted =
        sample
            .outboxOf(slot.name())
            .flatMap(outbox -> outbox.statistics().value())
            .map(OutboxStatistics::inserted);
    // If the consumer has confirmed all WAL, it has also confirmed every insert, even an insert
    // that the statistics count late. The baseline is then set to the current count.
    boolean allConfirmed = behind != null && behind <= 0;
    if (insertedBaseline == NO_BASELINE
        || allConfirmed
        || confirmed.age(now).compareTo(STATISTICS_DELAY) < 0) {
      insertedBaseline = inserted.orElse(Long.MAX_VALUE);
    }
    inflow.see(inserted.filter(count -> count > insertedBaseline).isPresent(), now);

    long retained = point.retained() == null ? 0 : point.retained();
    if (retainedBaseline == NO_BASELINE || now.equals(restart.since())) {
      retainedBaseline = retained;
    }
    growing.see(retained > retainedBaseline + ServerHistory.RESIDUE_BYTES, now);
  }

  /**
   * Whether the slot's position has changed since the previous poll. If so, the slot was in use,
   * even if it was inactive at both polls.
   */
  private boolean hasMoved(SlotSample slot) {
    boolean logical = slot.identity().logical();
    Lsn last = logical ? confirmed.value() : restart.value();
    Lsn now = logical ? slot.holds().confirmed() : slot.keptFrom();
    return last != null && now != null && !now.equals(last);
  }
}
