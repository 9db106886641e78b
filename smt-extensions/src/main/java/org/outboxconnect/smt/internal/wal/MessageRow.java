package org.outboxconnect.smt.internal.wal;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.outboxconnect.contract.internal.Hex;
import org.outboxconnect.records.internal.header.JsonReader;
import org.outboxconnect.records.internal.header.JsonSyntaxException;

/**
 * The columns of one event that the SQL function {@code outbox_emit} has written into a logical
 * decoding message. The message's content is one JSON object with six members, in the order of this
 * record's components, and with no whitespace between them. The last two members, headers and
 * payload, are in the text format of jsonb. Headers and payload are copied verbatim, never
 * reformatted.
 *
 * <p>Only this exact form is accepted as an event. Another order of the members, whitespace between
 * them, an extra or missing member, or any byte before or after the object makes the text
 * unacceptable. Such a text was not written by {@code outbox_emit}, and a lenient parser would have
 * to guess what was meant
 * (docs/development/rationale.md#why-is-a-message-accepted-in-one-form-only).
 *
 * @param id UUID in PostgreSQL's text format
 * @param aggregateType any text
 * @param aggregateId any text
 * @param eventType any text
 * @param headers JSON text of an object
 * @param payload JSON text of any value
 */
public record MessageRow(
    String id,
    String aggregateType,
    String aggregateId,
    String eventType,
    String headers,
    String payload) {

  /**
   * The deepest nesting of JSON objects and arrays that is accepted. Text that is nested more
   * deeply cannot have come from a jsonb value, and would break consumers' parsers.
   *
   * <p>PostgreSQL limits the depth of a jsonb value, because its parser is recursive and runs out
   * of stack. By default, that happens before 20,000 levels. Even with the highest {@code
   * max_stack_depth} that a process with 8 MB of stack allows, it happens before 76,000 levels.
   */
  static final int MAX_DEPTH = 80_000;

  private static final List<String> NAMES =
      List.of("id", "aggregate_type", "aggregate_id", "event_type", "headers", "payload");

  /** The length of the one accepted form without its values. */
  private static final int FRAME_LENGTH = ("{\"" + String.join("\":,\"", NAMES) + "\":}").length();

  /**
   * Matches each escape, and a surrogate pair as a whole. The group is set for those that jsonb
   * cannot store, which are {@code U+0000} and an unpaired surrogate.
   */
  private static final Pattern ESCAPE =
      Pattern.compile("(?i)\\\\(?:ud[89ab]..\\\\ud[c-f]..|(u0000|ud[89a-f])|.)");

  /** Parses a message's content. Empty if the text is not an event in this form; never throws. */
  static Optional<MessageRow> read(String text) {
    try {
      Map<String, String> members = JsonReader.slices(text, MAX_DEPTH);
      List<String> values = List.copyOf(members.values());
      // Whitespace, a repeated member or an escape in a name would make the text longer.
      if (!List.copyOf(members.keySet()).equals(NAMES)
          || text.length() != FRAME_LENGTH + values.stream().mapToInt(String::length).sum()) {
        return Optional.empty();
      }
      MessageRow row = of(values);
      return row.isComplete() && hasOnlyEscapesOfJsonb(text) ? Optional.of(row) : Optional.empty();
    } catch (JsonSyntaxException e) {
      return Optional.empty();
    }
  }

  private static MessageRow of(List<String> values) throws JsonSyntaxException {
    return new MessageRow(
        JsonReader.unquote(values.get(0)),
        JsonReader.unquote(values.get(1)),
        JsonReader.unquote(values.get(2)),
        JsonReader.unquote(values.get(3)),
        values.get(4),
        values.get(5));
  }

  private static boolean hasOnlyEscapesOfJsonb(String json) {
    return !json.contains("\\u")
        || ESCAPE.matcher(json).results().allMatch(escape -> escape.start(1) < 0);
  }

  /**
   * Whether the ID is a UUID and the headers are an object, as the outbox table requires of its
   * rows.
   */
  private boolean isComplete() {
    return isUuid(id) && headers.charAt(0) == '{';
  }

  private static boolean isUuid(String text) {
    if (text.length() != 36) {
      return false;
    }
    for (int i = 0; i < text.length(); i++) {
      boolean dash = i == 8 || i == 13 || i == 18 || i == 23;
      char c = text.charAt(i);
      if (dash ? c != '-' : !Hex.isLowerCaseDigit(c)) {
        return false;
      }
    }
    return true;
  }

  /**
   * Names the event by its id. It omits the other columns, because event content must not appear in
   * logs.
   */
  @Override
  public String toString() {
    return "event [%s]".formatted(id);
  }
}
