package org.outboxconnect.contract.internal;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * The value that the relay sends for a {@code tracestate} header (W3C Trace Context, Level 1 or 2).
 * That header is a comma-separated list of {@code key=value} pairs, called members. A list is
 * invalid, and is discarded, if it has an invalid member or more than 32 non-empty members.
 *
 * <p>A valid list is normally sent unchanged. It is rebuilt if it repeats a key, is longer than 512
 * characters, or has more than 32 members when the empty ones are counted too. The rebuilt list has
 * no empty members and no whitespace between members, and keeps only the first member with each
 * key. If it is still longer than 512 characters, whole members are dropped until it fits.
 *
 * @param text the header value to send; empty if no header is sent
 * @param valid whether the original list is well-formed; an empty list counts as well-formed
 * @param droppedMembers how many members of a valid list are missing from {@code text}
 */
public record Tracestate(String text, boolean valid, int droppedMembers) {

  /** The maximum number of members in a valid list (W3C Trace Context Level 1, 3.3.1). */
  static final int MAX_MEMBERS = 32;

  /** The length that W3C Trace Context Level 1, 3.3.1.5, expects every vendor to propagate. */
  static final int MAX_LENGTH = 512;

  /**
   * If a list has to be shortened, members longer than this are dropped first (W3C Trace Context
   * Level 1, 3.3.1.5).
   */
  private static final int LONG_MEMBER = 128;

  private static final int MAX_PART = 256;
  private static final Tracestate INVALID = new Tracestate("", false, 0);
  private static final Tracestate NOTHING = new Tracestate("", true, 0);

  /** Reads a header value. */
  public static Tracestate of(String value) {
    String list = Traceparent.trim(value);
    List<String> members = new ArrayList<>();
    Set<String> keys = new HashSet<>();
    int count = 0;
    // "count" counts the non-empty members, and "places" counts the empty ones too. The W3C grammar
    // counts empty members towards its limit of 32, so a list with more than 32 places has to be
    // rebuilt without them.
    int places = 0;
    for (int start = 0, comma; start <= list.length(); start = comma + 1, places++) {
      comma = list.indexOf(',', start);
      comma = comma < 0 ? list.length() : comma;
      String member = Traceparent.trim(list.substring(start, comma));
      if (member.isEmpty()) {
        // Skip an empty member. It is allowed, because some systems add a comma unconditionally.
        continue;
      }
      int equals = member.indexOf('=');
      if (!isKey(member, equals) || !isValue(member, equals + 1) || ++count > MAX_MEMBERS) {
        return INVALID;
      }
      // If a key is repeated, keep only its first member, which is the newest.
      if (keys.add(member.substring(0, equals))) {
        members.add(member);
      }
    }
    if (members.isEmpty()) {
      return NOTHING;
    }
    return count == members.size() && places <= MAX_MEMBERS && list.length() <= MAX_LENGTH
        ? new Tracestate(list, true, 0)
        : shortened(members, count);
  }

  /** Whether the original list was valid and had members, even if all of them have been dropped. */
  public boolean hasMembers() {
    return !text.isEmpty() || droppedMembers > 0;
  }

  /**
   * Whether the member has a valid key. It applies the rule of W3C Trace Context Level 2, which
   * covers both plain keys and tenant@system keys. That rule also accepts every key that Level 1
   * allows.
   *
   * @param end the index of the equals sign, -1 if there is none
   */
  private static boolean isKey(String member, int end) {
    if (end < 1 || end > MAX_PART || !isLowerOrDigit(member.charAt(0))) {
      return false;
    }
    for (int i = 1; i < end; i++) {
      char c = member.charAt(i);
      if (!isLowerOrDigit(c) && "_-*/@".indexOf(c) < 0) {
        return false;
      }
    }
    return true;
  }

  private static boolean isLowerOrDigit(char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
  }

  /**
   * Whether the member has a valid value: printable ASCII without comma and equals sign. The member
   * is trimmed, so it cannot end in a space.
   */
  private static boolean isValue(String member, int start) {
    int length = member.length() - start;
    if (length < 1 || length > MAX_PART) {
      return false;
    }
    for (int i = start; i < member.length(); i++) {
      char c = member.charAt(i);
      if (c < ' ' || c > '~' || c == '=') {
        return false;
      }
    }
    return true;
  }

  /**
   * Rebuilds the list from the given members, within the maximum length. The new list omits the
   * original's whitespace and empty members, which carry no information. If it is still too long,
   * whole members are dropped until the rest fits.
   */
  private static Tracestate shortened(List<String> members, int given) {
    int length = members.stream().mapToInt(member -> member.length() + 1).sum() - 1;
    BitSet kept = new BitSet();
    kept.set(0, members.size());
    for (int place : orderOfLeaving(members)) {
      if (length <= MAX_LENGTH) {
        break;
      }
      kept.clear(place);
      length -= members.get(place).length() + 1;
    }
    String text = String.join(",", kept.stream().mapToObj(members::get).toList());
    return new Tracestate(text, true, given - kept.cardinality());
  }

  /**
   * Returns the members' indexes in the order in which they are dropped: first the members that are
   * longer than {@link #LONG_MEMBER}, longest first, and then the others. If members rank equally,
   * the last of them is dropped first, because a tracestate lists its newest members first.
   */
  private static List<Integer> orderOfLeaving(List<String> members) {
    // Math.max gives the same rank to all members that are not longer than LONG_MEMBER.
    Comparator<Integer> longestFirst =
        Comparator.comparingInt(place -> -Math.max(members.get(place).length(), LONG_MEMBER));
    return IntStream.range(0, members.size())
        .boxed()
        .sorted(longestFirst.thenComparing(Comparator.reverseOrder()))
        .toList();
  }
}
