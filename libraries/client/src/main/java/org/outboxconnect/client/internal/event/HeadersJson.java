package org.outboxconnect.client.internal.event;

import com.fasterxml.jackson.core.io.JsonStringEncoder;
import java.util.Map;
import org.outboxconnect.client.internal.Text;

/**
 * The text of the headers column: a flat JSON object of strings.
 *
 * @param json the object's text, without whitespace between its parts
 * @param members the number of its members
 */
public record HeadersJson(String json, int members) {

  private static final HeadersJson EMPTY = new HeadersJson("{}", 0);

  /** Converts the headers to JSON. Their names and values must not contain unpaired surrogates. */
  public static HeadersJson of(Map<String, String> headers) {
    if (headers.isEmpty()) {
      return EMPTY;
    }
    StringBuilder json = new StringBuilder(64 * headers.size()).append('{');
    for (Map.Entry<String, String> header : headers.entrySet()) {
      if (json.length() > 1) {
        json.append(',');
      }
      appendMember(json, header.getKey(), header.getValue());
    }
    return new HeadersJson(json.append('}').toString(), headers.size());
  }

  /** Returns a copy with one more member, which must already be JSON text. */
  public HeadersJson with(String member) {
    String head = json.substring(0, json.length() - 1);
    return new HeadersJson(head + (members == 0 ? "" : ",") + member + "}", members + 1);
  }

  /**
   * Returns the size in bytes of this object when PostgreSQL prints it as jsonb text. That output
   * has a space after each colon and comma.
   */
  public int renderedBytes() {
    return Text.utf8Length(json) + Math.max(0, 2 * members - 1);
  }

  /** Appends {@code "name":"value"}, with both texts escaped. */
  public static void appendMember(StringBuilder json, String name, String value) {
    appendString(json, name);
    json.append(':');
    appendString(json, value);
  }

  /**
   * Appends a JSON string. Jackson escapes the same characters as PostgreSQL, so the string's
   * length equals that in PostgreSQL's jsonb text output.
   */
  public static void appendString(StringBuilder json, String text) {
    JsonStringEncoder.getInstance().quoteAsString(text, json.append('"'));
    json.append('"');
  }
}
