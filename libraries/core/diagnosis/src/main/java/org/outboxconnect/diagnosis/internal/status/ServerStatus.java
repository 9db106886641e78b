package org.outboxconnect.diagnosis.internal.status;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.sample.Reading;

/**
 * What the monitor knows about one configured server. Immutable.
 *
 * @param server the server's name in the configuration
 * @param look the result of the newest successful poll; null until a poll has succeeded
 * @param failure why the newest poll failed; null if that poll succeeded, or before the first poll
 * @param lastAttempt when the newest poll began; null before the first poll
 * @param polls the number of polls since the monitor started
 * @param failedPolls how many of those polls failed
 * @param events recent changes of the server itself (see {@link Event}), oldest first; at most
 *     {@link #MOST_EVENTS}
 */
public record ServerStatus(
    String server,
    @Nullable Look look,
    Reading.@Nullable Unknown<?> failure,
    @Nullable Instant lastAttempt,
    long polls,
    long failedPolls,
    List<Event> events) {

  /** The maximum number of entries in {@code events}. */
  public static final int MOST_EVENTS = 20;

  /** The status is stale after this many poll intervals without a successful poll. */
  public static final int STALE_INTERVALS = 3;

  /** Copies the list of events. */
  public ServerStatus {
    events = List.copyOf(events);
  }

  /**
   * Something that has happened to the server itself, such as a change from standby to primary. It
   * is neither an outbox event nor a fault of a slot.
   *
   * @param at when the monitor noticed the change
   * @param kind a lowercase code for the kind of change, for example {@code role_changed}
   * @param text a sentence that describes what has happened
   */
  public record Event(Instant at, String kind, String text) {}

  /** Returns the status of a server before its first poll. */
  public static ServerStatus starting(String server) {
    return new ServerStatus(server, null, null, null, 0, 0, List.of());
  }

  /** Returns the status after another poll, which began at {@code begin} and has succeeded. */
  public ServerStatus after(Look found, Instant begin, List<Event> allEvents) {
    return new ServerStatus(server, found, null, begin, polls + 1, failedPolls, allEvents);
  }

  /** Tells whether the newest poll succeeded. */
  public boolean isUp() {
    return look != null && failure == null;
  }

  /** The server's outboxes as of the last successful poll. */
  Stream<ServerOutbox> outboxes(boolean stale) {
    return Stream.ofNullable(look)
        .flatMap(seen -> seen.outboxes().stream())
        .map(outbox -> new ServerOutbox(server, outbox, stale));
  }

  /** Whether the last successful poll is too old to rely on, or there was none. */
  public boolean isStale(Instant now, Duration pollInterval) {
    Look newest = look;
    return newest == null
        || Duration.between(newest.at(), now).compareTo(pollInterval.multipliedBy(STALE_INTERVALS))
            > 0;
  }
}
