package org.outboxconnect.monitor.history;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.monitor.sample.ConnectSample;
import org.outboxconnect.monitor.sample.ServerSample;
import org.outboxconnect.monitor.sample.SlotSample;

/**
 * How a slot moved: its distances over the last half hour, and since when what it shows has been
 * so. Not thread-safe: it belongs to the thread that polls.
 */
public final class SlotHistory {

  private final RecentPoints points = new RecentPoints();
  private final ConsumerSessions sessions = new ConsumerSessions();
  private Marks marks = new Marks();
  private Instant firstLook = Instant.MAX;
  private Instant lastLook = Instant.MIN;
  private int looks;
  private @Nullable SlotTrace trace;
  private @Nullable Instant madeAnew;
  private Duration lastSilence = Duration.ZERO;
  private @Nullable Instant lastHalted;
  private final OffsetCheck offset = new OffsetCheck();

  Marks marks() {
    return marks;
  }

  /** Takes over since when positions have been the same. */
  static SlotHistory restored(Marks marks) {
    SlotHistory history = new SlotHistory();
    history.marks = marks;
    return history;
  }

  void add(ServerSample sample, SlotSample slot) {
    Instant now = sample.takenAt();
    if (!now.isAfter(lastLook)) {
      return; // the clock was set back: the next look after this time counts again
    }
    firstLook = looks == 0 ? now : firstLook;
    // Who holds the slot at the first look didn't begin there.
    sessions.add(looks == 0 ? Instant.MIN : now, slot);
    compare(sample, slot);
    lastLook = now;
    looks++;
    SlotPoint point =
        SlotPoint.of(now, slot, sample.position(), sample.statisticsOf(slot.name()).orElse(null));
    points.add(point);
    marks.add(sample, slot, point);
    if (slot.use().active()) {
      lastSilence = silent();
    } else if (confirmedFlat().compareTo(inactive()) <= 0) {
      lastSilence = Duration.ZERO; // the slot has advanced since then
    }
    ConnectSample connector = sample.connectors().get(slot.name());
    if (!slot.use().active() || (connector != null && connector.state().equals("PAUSED"))) {
      lastHalted = now;
    }
    offset.add(sample, slot);
  }

  private void compare(ServerSample sample, SlotSample slot) {
    SlotTrace before = trace;
    SlotTrace seen = SlotTrace.of(sample, slot);
    if (before != null && seen.isAnew(before)) {
      madeAnew = sample.takenAt();
    }
    trace = seen;
  }

  /** The distances of the last half hour, oldest first; a copy. */
  public List<SlotPoint> points() {
    return points.all();
  }

  /** How many looks have seen the slot. */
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

  /** How long something has been outstanding while nothing was confirmed; zero if nothing is. */
  public Duration unconfirmed() {
    return marks.outstanding.value() == null ? Duration.ZERO : marks.outstanding.age(lastLook);
  }

  /** How long the first WAL kept has been the same. */
  public Duration restartFlat() {
    return marks.restart.age(lastLook);
  }

  /** How long nobody has used the slot; zero while somebody does. */
  public Duration inactive() {
    return marks.active.ageIf(false, lastLook);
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

  /** The names that those processes gave themselves, as far as they can be seen. */
  public Set<String> applications(Duration window) {
    return sessions.applicationsAfter(lastLook.minus(window));
  }

  /** How long Kafka Connect has called the connector running while nobody uses the slot. */
  public Duration unusedWhileRunning() {
    return marks.unused.ageIf(true, lastLook);
  }

  /** How long ago the slot was dropped and made anew between two looks; empty if never seen. */
  public Optional<Duration> sinceMadeAnew() {
    return Optional.ofNullable(madeAnew).map(then -> Duration.between(then, lastLook));
  }

  /**
   * How long the consumer's last word has been the same, zero if it never spoke or can't be heard.
   * Unlike the server's own age of it, this doesn't depend on the consumer's clock.
   */
  public Duration silent() {
    return marks.reply.value() == null ? Duration.ZERO : marks.reply.age(lastLook);
  }

  /** How long the last reader had been silent when it was last seen connected. */
  public Duration silentAtDisconnect() {
    return lastSilence;
  }

  /**
   * How long ago Connect's offset was beyond the end of WAL; empty if never, or if it was reset.
   */
  public Optional<Duration> sinceOffsetBeyondWal() {
    return offset.lastBeyondWal().map(then -> Duration.between(then, lastLook));
  }

  /** How long the slot's WAL has been at the next checkpoint's mercy; zero while it is safe. */
  public Duration unreserved() {
    return marks.unreserved.ageIf(true, lastLook);
  }

  /** How long the slot has been ahead of what Kafka Connect keeps; zero if it isn't, or unknown. */
  public Duration aheadOfConnect() {
    return marks.ahead.ageIf(true, lastLook);
  }

  /** How long rows have come in while nothing was confirmed; zero if none have. */
  public Duration inflow() {
    return marks.inflow.ageIf(true, lastLook);
  }

  /** How long WAL has grown on the slot while the first WAL kept stood still; zero if it hasn't. */
  public Duration flatGrowth() {
    return marks.growing.ageIf(true, lastLook);
  }

  /** Tells whether for so long more has been retained than in as long before. */
  public boolean retainedGrows(Duration time) {
    return grows(SlotPoint::retained, time);
  }

  /** Tells whether for so long the consumer has been further behind than in as long before. */
  public boolean behindGrows(Duration time) {
    return grows(SlotPoint::behind, time);
  }

  /** Change of the bytes retained over the last {@code window}; empty if unknown. */
  public Optional<Long> retainedChange(Duration window) {
    return change(SlotPoint::retained, window);
  }

  /** Change of the bytes that the consumer is behind; empty if unknown. */
  public Optional<Long> behindChange(Duration window) {
    return change(SlotPoint::behind, window);
  }

  /** Bytes that decoding has spilled or streamed over the last {@code window}; empty if unknown. */
  public Optional<Long> spilled(Duration window) {
    return change(SlotPoint::spilled, window);
  }

  /**
   * How long decoding has spilled or streamed and handed no transaction out; half an hour at most.
   */
  public Duration spilling() {
    return points.spilling();
  }

  private boolean grows(Function<SlotPoint, @Nullable Long> measure, Duration time) {
    return hasWatched(time.multipliedBy(2)) && points.grow(measure, time);
  }

  private Optional<Long> change(Function<SlotPoint, @Nullable Long> measure, Duration window) {
    return hasWatched(window) ? points.change(measure, window) : Optional.empty();
  }

  private boolean hasWatched(Duration time) {
    return Duration.between(firstLook, lastLook).compareTo(time) >= 0;
  }
}
