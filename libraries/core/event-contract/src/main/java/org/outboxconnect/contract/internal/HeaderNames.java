package org.outboxconnect.contract.internal;

import java.util.Set;

/**
 * The names of record headers, and the rules for which ones are reserved. Names are case-sensitive,
 * as in Kafka, unless a method says otherwise.
 */
public final class HeaderNames {

  public static final String ID = "id";
  public static final String EVENT_ID = "eventId";
  public static final String EVENT_TYPE = "eventType";
  public static final String CREATED_AT = "createdAt";
  public static final String TRACEPARENT = "traceparent";
  public static final String TRACESTATE = "tracestate";
  public static final String BAGGAGE = "baggage";
  public static final String REPLAY_ID = "outboxReplayId";
  public static final String REPLAY_FOR = "outboxReplayFor";
  public static final String REPLAY_SOURCE = "outboxReplaySource";

  /**
   * Says what becomes of the events that the consumer in {@link #REPLAY_FOR} writes while it
   * applies a copy. The value is {@code publish} or {@code drop}.
   */
  public static final String REPLAY_FOLLOW_UPS = "outboxReplayFollowUps";

  private static final String DEBEZIUM = "__debezium";
  private static final String CONNECT = "__connect";

  /** The headers that the relay itself writes. */
  private static final Set<String> OURS = Set.of(ID, EVENT_ID, EVENT_TYPE, CREATED_AT);

  /** The headers that a replay adds. A replay sends events again that were already published. */
  public static final Set<String> REPLAY =
      Set.of(REPLAY_ID, REPLAY_FOR, REPLAY_SOURCE, REPLAY_FOLLOW_UPS);

  private HeaderNames() {}

  /**
   * Returns the header name under which a member of the JSON column {@code headers} is sent. That
   * is the member's own name, except that the three W3C tracing headers become lowercase. HTTP
   * accepts their names in upper or lower case, but tracing libraries that read Kafka headers look
   * only for the lowercase form.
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
      return name; // the usual case: the name is already lowercase
    }
    return name.equalsIgnoreCase(member) && isAscii(member) ? name : member;
  }

  /**
   * Whether the text is all ASCII. This check is needed because {@code equalsIgnoreCase} treats a
   * few non-ASCII letters as equal to an ASCII letter.
   */
  private static boolean isAscii(String text) {
    return text.chars().allMatch(c -> c < 0x80);
  }

  /**
   * Whether the name is {@code traceparent}, {@code tracestate} or {@code baggage}, the W3C headers
   * for tracing. The comparison ignores case.
   */
  public static boolean isTracing(String member) {
    String name = outgoing(member);
    return name.equals(TRACEPARENT) || name.equals(TRACESTATE) || name.equals(BAGGAGE);
  }

  /**
   * Whether the name is reserved for headers that the relay, Debezium or Connect adds. A header
   * with such a name is never taken from an event's row.
   */
  public static boolean isReserved(String name) {
    return OURS.contains(name) || name.startsWith(DEBEZIUM) || name.startsWith(CONNECT);
  }

  /**
   * Whether the name has an unpaired surrogate, which a Unicode escape in a json column can
   * produce. For such a name, Kafka's producer writes a length that is greater than the number of
   * bytes that follow, so the broker refuses the batch.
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

  /**
   * Describes a reserved name for an error or log message. If only the name's prefix is reserved,
   * the rest of the name is omitted. That rest comes from the event's row, and the content of a row
   * should not appear in such a message.
   */
  public static String describe(String reserved) {
    if (OURS.contains(reserved)) {
      return reserved;
    }
    return reserved.startsWith(DEBEZIUM) ? DEBEZIUM + "…" : CONNECT + "…";
  }

  /** Lists the reserved names, for messages and documentation. */
  public static String reserved() {
    return "id, eventId, eventType, createdAt, and names that begin with __debezium or __connect";
  }

  /**
   * Whether the name is {@code eventId} or one of the {@link #REPLAY} headers. These are the only
   * headers that the relay adds to a record that an application has sent to the outbox through a
   * Kafka producer.
   */
  public static boolean identifiesDelivery(String name) {
    return name.equals(EVENT_ID) || REPLAY.contains(name);
  }
}
