package org.outboxconnect.connect.internal.cdc.postgres;

import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Writes JSON strings and arrays. The relay uses them to pass events to SQL functions. */
final class JsonText {

  private JsonText() {}

  static StringBuilder string(StringBuilder json, @Nullable String text) {
    if (text == null) {
      return json.append("null");
    }
    json.append('"');
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c == '"' || c == '\\') {
        json.append('\\').append(c);
      } else if (c < ' ') {
        json.append("\\u").append(HexFormat.of().toHexDigits(c));
      } else {
        json.append(c);
      }
    }
    return json.append('"');
  }

  static StringBuilder array(StringBuilder json, List<? extends @Nullable String> texts) {
    json.append('[');
    for (int i = 0; i < texts.size(); i++) {
      string(i == 0 ? json : json.append(','), texts.get(i));
    }
    return json.append(']');
  }
}
