package org.outboxconnect.records.internal.header;

import org.jspecify.annotations.Nullable;

/** Reads the members of one JSON object left to right. */
final class JsonMembers {

  /** Takes the members of an object in the order of the text. */
  interface Sink {

    /**
     * Takes one member.
     *
     * @param name the member's unescaped name. If the object repeats a name, this method is called
     *     for each occurrence.
     * @param value a string's unescaped content, the JSON text of any other value, or null for a
     *     JSON null
     */
    void member(String name, @Nullable String value);
  }

  private JsonMembers() {}

  /**
   * Hands each member of the object to the sink. If the text is valid JSON but not an object, the
   * sink is not called.
   *
   * @throws JsonSyntaxException if the text is not exactly one JSON value. The sink has then
   *     already received the members that precede the error.
   */
  static void read(String text, Sink sink) throws JsonSyntaxException {
    JsonCursor json = new JsonCursor(text);
    json.skipBlanks();
    if (json.peek() == '{') {
      readObject(json, sink);
    } else {
      json.skipValue();
    }
    json.skipBlanks();
    json.expectEnd();
  }

  private static void readObject(JsonCursor json, Sink sink) throws JsonSyntaxException {
    json.expect('{');
    json.skipBlanks();
    if (json.peek() == '}') {
      json.expect('}');
      return;
    }
    boolean more;
    do {
      json.skipBlanks();
      String name = json.readString();
      json.skipColon();
      sink.member(name, readValue(json));
      json.skipBlanks();
      more = json.peek() == ',';
      if (more) {
        json.expect(',');
      }
    } while (more);
    json.expect('}');
  }

  private static @Nullable String readValue(JsonCursor json) throws JsonSyntaxException {
    int first = json.peek();
    if (first == '"') {
      return json.readString();
    }
    String value = json.slice();
    return first == 'n' ? null : value;
  }
}
