package org.outboxconnect.contract.internal;

import java.util.Set;

/**
 * Names of record headers: which ones belong to whom. Case counts in Kafka, except as said here.
 */
public final class HeaderNames {

  public static final String ID = "id";
  public static final String EVENT_ID = "eventId";
  public static final String EVENT_TYPE = "eventType";
  public static final String CREATED_AT = "createdAt";
  public static final String TRACEPARENT = "traceparent";
  public static final String TRACESTATE = "tracestate";
  public static final String BAGGAGE = "baggage";

  private static final String DEBEZIUM = "__debezium";
  private static final String CONNECT = "__connect";

  /** Written by the relay itself. */
  private static final Set<String> OURS = Set.of(ID, EVENT_ID, EVENT_TYPE, CREATED_AT);

  /** What a replay adds. */
  public static final Set<String> REPLAY = Set.of("outboxReplayId", "outboxReplayFor");

  private HeaderNames() {}

  /**
   * The name under which a member goes out: its own, but those of W3C in lower case, as HTTP takes
   * them in any case and Kafka's readers look for that one.
   */
  public static String outgoing(String member) {
    return switch (member.length()) {
      case 7 -> lowerCaseIf(BAGGAGE, member);
      case 10 -> lowerCaseIf(TRACESTATE, member);
      case 11 -> lowerCaseIf(TRACEPARENT, member);
      default -> member;
    };
  }

  private static String lowerCaseIf(String name, String member) {
    if (name.equals(member)) {
      return name; // what all rows should have
    }
    return name.equalsIgnoreCase(member) && isAscii(member) ? name : member;
  }

  /** Unicode has letters outside ASCII that equal one inside when case is ignored. */
  private static boolean isAscii(String text) {
    return text.chars().allMatch(c -> c < 0x80);
  }

  /** Whether the name, in any case, is one of the three that W3C defines for tracing. */
  public static boolean isTracing(String member) {
    String name = outgoing(member);
    return name.equals(TRACEPARENT) || name.equals(TRACESTATE) || name.equals(BAGGAGE);
  }

  /** Whether a header of that name comes from the relay, Debezium or Connect, never from a row. */
  public static boolean isReserved(String name) {
    return OURS.contains(name) || name.startsWith(DEBEZIUM) || name.startsWith(CONNECT);
  }

  /**
   * Whether the name has half of a surrogate pair, which an escape in a json column can stand for.
   * Kafka's producer counts more bytes for it than it writes, and the broker refuses the batch.
   */
  public static boolean isHalved(String name) {
    for (int i = 0; i < name.length(); i++) {
      if (Character.isSurrogate(name.charAt(i))) {
        if (i + 1 == name.length()
            || !Character.isSurrogatePair(name.charAt(i), name.charAt(i + 1))) {
          return true;
        }
        i++;
      }
    }
    return false;
  }

  /** A reserved name for messages; of one that a row made up, only the part that we know. */
  public static String describe(String reserved) {
    if (OURS.contains(reserved)) {
      return reserved;
    }
    return reserved.startsWith(DEBEZIUM) ? DEBEZIUM + "…" : CONNECT + "…";
  }

  /** For messages and documentation. */
  public static String reserved() {
    return "id, eventId, eventType, createdAt, and names that begin with __debezium or __connect";
  }

  /** Whether the relay owns this header even in a producer's record, which gets no others. */
  public static boolean identifiesDelivery(String name) {
    return name.equals(EVENT_ID) || REPLAY.contains(name);
  }
}
