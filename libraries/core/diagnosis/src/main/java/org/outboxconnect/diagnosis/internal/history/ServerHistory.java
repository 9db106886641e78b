package org.outboxconnect.diagnosis.internal.history;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.observe.LagSource;
import org.outboxconnect.diagnosis.internal.sample.Archiver;
import org.outboxconnect.diagnosis.internal.sample.Lsn;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;
import org.outboxconnect.diagnosis.internal.sample.SlotSample;

/**
 * The history of the monitor's polls of one server. The history is reset if the server is replaced,
 * if its timeline changes, or if its end of WAL moves backward. Rates and ages that spanned such a
 * change would be wrong.
 *
 * <p>Not thread-safe: only the polling thread uses it.
 */
public final class ServerHistory implements LagSource {

  /**
   * If a slot's confirmed position is at most this many bytes behind the end of WAL, all WAL counts
   * as confirmed. This tolerance is needed because even an idle slot's confirmed position stays
   * slightly behind the end of WAL. In measurements, the gap was 56 to 408 bytes.
   */
  public static final long RESIDUE_BYTES = 1_024;

  /**
   * How far the monitor's clock may be set back without the history being dropped. After a smaller
   * step back, the history keeps the time of its latest poll until the clock has passed that time
   * again.
   */
  private static final Duration CLOCK_STEP = Duration.ofMinutes(5);

  private RecentPositions recent = new RecentPositions();
  private MinutePositions minutes = new MinutePositions();
  private final Map<String, SlotHistory> slots = new HashMap<>();
  private @Nullable Continuity continuity;
  private @Nullable Boolean standby;
  private Instant lastLook = Instant.EPOCH;
  private @Nullable Instant roleChanged;
  private final LastChange<Boolean> unexplained = new LastChange<>();
  private final LastChange<Boolean> archiverFailing = new LastChange<>();

  /**
   * A change that a poll has detected and that concerns the whole server, as opposed to a fault of
   * one slot. It is unrelated to the events in an outbox.
   */
  public enum Event {
    /** The server's role changed: primary to standby or back. */
    ROLE_CHANGED,
    /** The history was discarded, because earlier polls cannot be compared with this poll. */
    HISTORY_DROPPED
  }

  /**
   * Adds a sample, which is the result of one poll. Call this method once per sample, in the order
   * of the polls.
   *
   * @return the detected events, each with a description
   */
  public Map<Event, String> add(ServerSample sample) {
    Map<Event, String> events = events(sample);
    if (events.containsKey(Event.HISTORY_DROPPED)) {
      drop();
    }
    Continuity now = Continuity.of(sample);
    continuity = continuity == null ? now : now.after(continuity);
    standby = sample.isStandby();
    lastLook = sample.takenAt().isAfter(lastLook) ? sample.takenAt() : lastLook;
    recent.add(sample.takenAt(), sample.position().decodable());
    minutes.add(sample.takenAt(), sample.position().head());
    addSlots(sample);
    addSurroundings(sample);
    return events;
  }

  private Map<Event, String> events(ServerSample sample) {
    Map<Event, String> events = new HashMap<>();
    roleChange(sample).ifPresent(text -> events.put(Event.ROLE_CHANGED, text));
    Optional.ofNullable(continuity)
        .flatMap(before -> before.brokenBy(Continuity.of(sample)))
        .ifPresent(text -> events.put(Event.HISTORY_DROPPED, text));
    if (!events.isEmpty()) {
      roleChanged = sample.takenAt();
    }
    if (sample.takenAt().isBefore(lastLook.minus(CLOCK_STEP))) {
      events.put(Event.HISTORY_DROPPED, "the monitor's clock was set back");
      // Discard the time of the last role change, because a time from before the clock was set back
      // cannot be compared with later times.
      roleChanged = null;
    }
    return events;
  }

  /** The state to save across a monitor restart; empty before the first poll. */
  Optional<SavedHistory> saved() {
    Continuity server = continuity;
    if (server == null) {
      return Optional.empty();
    }
    Map<String, TrackedValues> marks = new HashMap<>();
    slots.forEach((name, slot) -> marks.put(name, slot.marks()));
    return Optional.of(new SavedHistory(server, minutes, marks));
  }

  /**
   * Creates a history from the state that was saved before a monitor restart. The next poll checks
   * whether that state still applies to the server.
   */
  static ServerHistory restored(SavedHistory saved) {
    ServerHistory history = new ServerHistory();
    history.continuity = saved.server();
    history.minutes = saved.minutes();
    history.lastLook =
        saved
            .minutes()
            .oldest()
            .orElse(Instant.EPOCH)
            .plus(Duration.ofMinutes(history.minuteBytes().length));
    saved.slots().forEach((name, marks) -> history.slots.put(name, SlotHistory.restored(marks)));
    return history;
  }

  private Optional<String> roleChange(ServerSample sample) {
    Boolean before = standby;
    boolean now = sample.isStandby();
    return before == null || before == now
        ? Optional.empty()
        : Optional.of(now ? "the primary has become a standby" : "the standby was promoted");
  }

  private void drop() {
    recent = new RecentPositions();
    minutes = new MinutePositions();
    slots.clear();
    unexplained.forget();
    archiverFailing.forget();
    continuity = null;
    lastLook = Instant.EPOCH;
  }

  private void addSlots(ServerSample sample) {
    slots.keySet().retainAll(sample.slots().stream().map(SlotSample::name).toList());
    sample
        .slots()
        .forEach(slot ->
            slots.computeIfAbsent(slot.name(), name -> new SlotHistory()).add(sample, slot));
  }

  private void addSurroundings(ServerSample sample) {
    boolean excess = UnexplainedWal.bytes(sample).filter(bytes -> bytes > 0).isPresent();
    boolean failing = sample.around().archiver().value().filter(Archiver::isFailing).isPresent();
    unexplained.see(excess, sample.takenAt());
    archiverFailing.see(failing, sample.takenAt());
  }

  /**
   * How long the server has kept more WAL than its slots and settings explain (see {@link
   * UnexplainedWal}). The result is zero if there is no such WAL, or if that is unknown.
   */
  public Duration unexplainedWal() {
    return unexplained.ageIf(true, lastLook);
  }

  /** How long the archiver has been failing at every poll; zero if it is not, or if unknown. */
  public Duration archiverFailing() {
    return archiverFailing.ageIf(true, lastLook);
  }

  /**
   * How long ago the server changed its role, or was replaced by another, as in a failover or a
   * restore; empty if that was never seen.
   */
  public Optional<Duration> sinceRoleChange() {
    return Optional.ofNullable(roleChanged).map(then -> Duration.between(then, lastLook));
  }

  /** The history of a slot; empty if the last poll did not find the slot. */
  public Optional<SlotHistory> slot(String name) {
    return Optional.ofNullable(slots.get(name));
  }

  /**
   * Returns the bytes of WAL that were written in each full minute, oldest first. The result covers
   * at most the last 24 hours.
   */
  public long[] minuteBytes() {
    return minutes.deltas();
  }

  /**
   * {@inheritDoc}
   *
   * <p>This method finds the latest poll at which the server's WAL had not yet grown beyond the
   * confirmed position. The lag is the time since that poll. On an idle server, the WAL stays at
   * the confirmed position, so the lag does not grow.
   *
   * <p>The history keeps the WAL positions of the recent polls. For earlier times, it keeps only
   * one position for each minute. If the confirmed position precedes all recorded positions, the
   * result is the age of the oldest recorded minute, which is a lower bound of the real lag.
   */
  @Override
  public Optional<Duration> lag(Lsn confirmed, Lsn head, Instant now) {
    Lsn reached = confirmed.plus(RESIDUE_BYTES);
    if (head.compareTo(reached) <= 0) {
      return Optional.of(Duration.ZERO);
    }
    return recent
        .newestAtOrBefore(reached)
        .or(() -> minutes.newestAtOrBefore(reached))
        .or(minutes::oldest)
        .map(then -> Duration.between(then, now))
        .map(age -> age.isNegative() ? Duration.ZERO : age);
  }
}
