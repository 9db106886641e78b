package org.outboxconnect.storeadmin.internal;

import static org.outboxconnect.contract.internal.SuggestedCommand.outboxctl;

import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Builds the value that a store keeps beside a replayed or discarded event. A <i>replay</i> sends
 * published events again. For a replayed event, the value is a JSON object with extra headers,
 * which {@link #merge} adds to the event's own headers. For a discarded event, the value is {@link
 * #DISCARDED}.
 */
public final class ReplayHeaders {

  /**
   * The value that is stored instead of the replay headers if an operator has discarded the event.
   */
  public static final String DISCARDED = "discarded";

  private ReplayHeaders() {}

  /**
   * Refuses a new replay if some of its events still wait for the relay after an earlier replay.
   * {@code events} is the number of those waiting events.
   *
   * <p>A store can keep the headers of only one replay for each event. The relay must therefore
   * send an event with the earlier replay's headers before the event can be replayed again.
   */
  public static void requireNoneWaiting(long events) {
    if (events > 0) {
      throw new StoreAdminException(
          StoreAdminException.Kind.REFUSED,
          events + " of the events still wait for the relay after an earlier replay",
          "let the relay catch up, and retry or discard parked events; see " + outboxctl("status"));
    }
  }

  /**
   * Returns the JSON object with the headers of a replay. They hold the replay's ID and, if the
   * replay is addressed to one consumer, that consumer's name and what becomes of its follow-up
   * events.
   */
  public static String of(UUID id, Replays.@Nullable Target target) {
    StringBuilder json = new StringBuilder("{\"outboxReplayId\":\"").append(id);
    if (target != null) {
      json.append("\",\"outboxReplayFor\":\"").append(escape(target.consumer()));
      if (target.followUps() != null) {
        json.append("\",\"outboxReplayFollowUps\":\"").append(target.followUps());
      }
    }
    return json.append("\"}").toString();
  }

  private static String escape(String text) {
    return text.chars()
        .mapToObj(c ->
            c < ' ' || c == '"' || c == '\\' ? "\\u%04x".formatted(c) : String.valueOf((char) c))
        .collect(Collectors.joining());
  }

  /**
   * Adds a replay's headers to an event's own headers. If the event's headers are not a JSON
   * object, they are returned unchanged. The polling relay then parks the event as invalid.
   */
  public static String merge(String headers, @Nullable String replay) {
    String own = replay == null ? "" : headers.strip();
    if (replay == null || !replay.startsWith("{") || !own.startsWith("{") || !own.endsWith("}")) {
      return headers;
    }
    String members = own.substring(1, own.length() - 1);
    return members.isBlank() ? replay : "{" + members + "," + replay.substring(1);
  }
}
