package org.outboxconnect.diagnosis.internal.history;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.sample.ConnectSample;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;
import org.outboxconnect.diagnosis.internal.sample.SlotSample;

/**
 * The history of a slot. It records the slot's <em>distances</em> over the last half hour. A
 * distance is the number of bytes between two LSNs, such as the size of the retained WAL or the lag
 * (see {@link SlotPoint}). The history also records how long each of the slot's values, such as
 * {@code restart_lsn}, has been unchanged. Here, the <em>consumer</em> is the client that reads the
 * slot. Not thread-safe: only the polling thread uses it.
 */
public final class SlotHistory {

  private final RecentPoints points = new RecentPoints();
  private final ConsumerSessions sessions = new ConsumerSessions();
  private TrackedValues marks = new TrackedValues();
  private Instant firstLook = Instant.MAX;
  private Instant lastLook = Instant.MIN;
  private int looks;
  private @Nullable SlotFingerprint fingerprint;
  private @Nullable Instant recreatedAt;
  private Instant lastLookAtOldSlot = Instant.MIN;
  private Duration lastSilence = Duration.ZERO;
  private @Nullable Instant lastHalted;
  private boolean isStartOfAbsenceKnown;
  private final OffsetCheck offset = new OffsetCheck();

  TrackedValues marks() {
    return marks;
  }

  /**
   * Creates a history from the values that were saved before a monitor restart. These values
   * include the times at which the slot's positions last changed.
   */
  static SlotHistory restored(TrackedValues marks) {
    SlotHistory history = new SlotHistory();
    history.marks = marks;
    return history;
  }

  void add(ServerSample sample, SlotSample slot) {
    Instant now = sample.takenAt();
    if (!now.isAfter(lastLook)) {
      return; // The monitor's clock was set back, so polls are ignored until it catches up.
    }
    firstLook = looks == 0 ? now : firstLook;
    // The process that holds the slot at the first poll connected at an unknown earlier time. It is
    // recorded with Instant.MIN, so that it never counts as a recent connection.
    sessions.add(looks == 0 ? Instant.MIN : now, slot);
    compare(sample, slot);
    lastLook = now;
    looks++;
    SlotPoint point =
        SlotPoint.of(now, slot, sample.position(), sample.statisticsOf(slot.name()).orElse(null));
    points.add(point);
    marks.add(sample, slot, point);
    isStartOfAbsenceKnown |= slot.use().active() || slot.use().inactiveFor() != null;
    if (slot.use().active()) {
      lastSilence = silent();
    } else if (confirmedFlat().compareTo(inactive()) <= 0) {
      // The slot has advanced although it was not seen active, so it was used between two polls.
      // lastSilence describes an earlier connection, and is out of date.
      lastSilence = Duration.ZERO;
    }
    ConnectSample connector = sample.connectors().get(slot.name());
    if (!slot.use().active() || (connector != null && connector.state().equals("PAUSED"))) {
      lastHalted = now;
    }
    offset.add(sample, slot);
  }

  private void compare(ServerSample sample, SlotSample slot) {
    SlotFingerprint before = fingerprint;
    SlotFingerprint seen = SlotFingerprint.of(sample, slot);
    if (before != null && seen.isRecreatedSince(before)) {
      recreatedAt = sample.takenAt();
      lastLookAtOldSlot = lastLook;
    }
    fingerprint = seen;
  }

  /** Returns a copy of the slot's distances at each poll of the last half hour, oldest first. */
  public List<SlotPoint> points() {
    return points.all();
  }

  /** The number of polls that have found the slot. */
  public int looks() {
    return looks;
  }

  /** The newest distances. */
  public SlotPoint newest() {
    return points.newest();
  }

  /** How long the consumer has confirmed nothing. */
  public Duration confirmedFlat() {
    return marks.confirmed.age(lastLook);
  }

  /** How long unconfirmed WAL has existed without any confirmation; zero if there is none. */
  public Duration unconfirmed() {
    return marks.outstanding.value() == null ? Duration.ZERO : marks.outstanding.age(lastLook);
  }

  /**
   * How long a standby has seemed to lack a usable copy of an outbox's failover slot; zero if it
   * does not seem to lack one. A failover slot is a logical slot that PostgreSQL copies to
   * standbys. Call this method on the history of the standby's physical slot, not on that of the
   * failover slot.
   */
  public Duration unsynced() {
    return marks.unsynced.value() == null ? Duration.ZERO : marks.unsynced.age(lastLook);
  }

  /** How long {@code restart_lsn} has been unchanged. */
  public Duration restartFlat() {
    return marks.restart.age(lastLook);
  }

  /** How long the slot has been inactive; zero while it is active. */
  public Duration inactive() {
    return marks.active.ageIf(false, lastLook);
  }

  /**
   * Whether the slot has been inactive since before the first poll, for an unknown time. Only
   * PostgreSQL 17 and later report when a slot became inactive.
   */
  public boolean isInactiveForUnknownTime() {
    return !isStartOfAbsenceKnown;
  }

  /** Whether the slot was unused, or its connector paused, during the last {@code window}. */
  public boolean wasHalted(Duration window) {
    return lastHalted != null && lastHalted.isAfter(lastLook.minus(window));
  }

  /** How long the same process has held the slot. */
  public Duration samePid() {
    return marks.pid.age(lastLook);
  }

  /** How many processes have taken the slot over during the last {@code window}. */
  public int sessions(Duration window) {
    return sessions.seenAfter(lastLook.minus(window));
  }

  /** The application names of the processes that {@link #sessions} counts, where visible. */
  public Set<String> applications(Duration window) {
    return sessions.applicationsAfter(lastLook.minus(window));
  }

  /** How long the slot has been inactive while Kafka Connect reports the connector as running. */
  public Duration unusedWhileRunning() {
    return marks.unused.ageIf(true, lastLook);
  }

  /**
   * How long ago a poll found that the slot had been dropped and recreated since the previous poll;
   * empty if no poll has found that.
   */
  public Optional<Duration> sinceMadeAnew() {
    return Optional.ofNullable(recreatedAt).map(then -> Duration.between(then, lastLook));
  }

  /**
   * The time of the last poll before the slot was recreated; {@link Instant#MIN} if it never was.
   */
  public Instant lastLookAtOldSlot() {
    return lastLookAtOldSlot;
  }

  /**
   * How long {@code reply_time} has been unchanged; zero if the consumer has sent no status update
   * or its walsender is not visible. The consumer sets {@code reply_time} by its own clock, so
   * subtracting it from the server's time would depend on that clock. This method depends only on
   * the monitor's clock.
   */
  public Duration silent() {
    return marks.reply.value() == null ? Duration.ZERO : marks.reply.age(lastLook);
  }

  /**
   * How long the slot's last consumer had sent no status update (see {@link #silent}) when it was
   * last seen connected.
   */
  public Duration silentAtDisconnect() {
    return lastSilence;
  }

  /**
   * How long ago the connector's offset in Kafka Connect was last seen beyond the end of WAL; empty
   * if that was never seen, or if the offset has been reset since.
   */
  public Optional<Duration> sinceOffsetBeyondWal() {
    return offset.lastBeyondWal().map(then -> Duration.between(then, lastLook));
  }

  /** How long the slot has been ahead of Connect's stored offset; zero if it is not, or unknown. */
  public Duration aheadOfConnect() {
    return marks.ahead.ageIf(true, lastLook);
  }

  /**
   * How long rows have been inserted into the slot's outbox while the consumer has confirmed
   * nothing; zero if no rows were inserted.
   */
  public Duration inflow() {
    return marks.inflow.ageIf(true, lastLook);
  }

  /**
   * How long the retained WAL has been growing while {@code restart_lsn} has stayed unchanged; zero
   * if the retained WAL has not grown since {@code restart_lsn} last moved.
   */
  public Duration flatGrowth() {
    return marks.growing.ageIf(true, lastLook);
  }

  /**
   * How long logical decoding has been spilling changes to temporary files, or streaming them,
   * without completing a transaction. The result is at most half an hour.
   */
  public Duration spilling() {
    return points.spilling();
  }

  /**
   * Whether a distance is growing. That is the case if its minimum during the last {@code time}
   * exceeds its maximum during the equally long period before.
   */
  public boolean grows(Function<SlotPoint, @Nullable Long> measure, Duration time) {
    return hasWatched(time.multipliedBy(2)) && points.grow(measure, time);
  }

  /** By how many bytes a distance has changed over the last {@code window}; empty if unknown. */
  public Optional<Long> change(Function<SlotPoint, @Nullable Long> measure, Duration window) {
    return hasWatched(window) ? points.change(measure, window) : Optional.empty();
  }

  private boolean hasWatched(Duration time) {
    return Duration.between(firstLook, lastLook).compareTo(time) >= 0;
  }
}
