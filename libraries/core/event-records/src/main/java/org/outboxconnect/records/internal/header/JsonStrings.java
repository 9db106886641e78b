package org.outboxconnect.records.internal.header;

import com.fasterxml.jackson.core.io.JsonStringEncoder;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Appends JSON strings for the connectors, which can reach the SMT jar's relocated copy of Jackson
 * only through this module. Thread-safe.
 */
public final class JsonStrings {

  private JsonStrings() {}

  /** Appends a string, or JSON's null, and returns the builder. */
  public static StringBuilder string(StringBuilder json, @Nullable String text) {
    if (text == null) {
      return json.append("null");
    }
    JsonStringEncoder.getInstance().quoteAsString(text, json.append('"'));
    return json.append('"');
  }

  /** Appends an array of strings and nulls, and returns the builder. */
  public static StringBuilder array(StringBuilder json, List<? extends @Nullable String> texts) {
    json.append('[');
    for (int i = 0; i < texts.size(); i++) {
      string(i == 0 ? json : json.append(','), texts.get(i));
    }
    return json.append(']');
  }
}
