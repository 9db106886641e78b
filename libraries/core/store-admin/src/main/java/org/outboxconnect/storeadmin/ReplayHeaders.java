package org.outboxconnect.storeadmin;

import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** What a store keeps beside a replayed or discarded event. */
public final class ReplayHeaders {

  /** Stands in place of the headers if an operator has discarded the event. */
  public static final String DISCARDED = "discarded";

  private ReplayHeaders() {}

  /** An event has room for one replay's headers, so it must be sent before the next replay. */
  public static void requireNoneWaiting(long events) {
    if (events > 0) {
      throw new StoreAdminException(
          StoreAdminException.Kind.REFUSED,
          events + " of the events still wait for the relay after an earlier replay",
          "let the relay catch up, and retry or discard parked events; see `outboxctl status`");
    }
  }

  /** The JSON object with the headers of a replay. */
  public static String of(UUID id, @Nullable String consumer) {
    return "{\"outboxReplayId\":\"%s\"%s}"
        .formatted(id, consumer == null ? "" : ",\"outboxReplayFor\":\"" + escape(consumer) + '"');
  }

  private static String escape(String text) {
    return text.chars()
        .mapToObj(
            c ->
                c < ' ' || c == '"' || c == '\\'
                    ? "\\u%04x".formatted(c)
                    : String.valueOf((char) c))
        .collect(Collectors.joining());
  }

  /**
   * Adds them to an event's own. Text that is no object stays as it is, and the engine parks its
   * event.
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
