package org.outboxconnect.records.internal.header;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads JSON with Jackson's streaming parser. A value is cut out of the text instead of being
 * printed again, so that it keeps its bytes. The static methods are thread-safe.
 *
 * <p>No signature that other modules can see names a type of Jackson, because the SMT jar relocates
 * that library and the connectors' jar does not.
 */
public final class JsonReader {

  /** Takes names and values in the order of the text, including each repetition of a name. */
  interface Sink {
    void member(String name, @Nullable String value);
  }

  private interface Content {
    void readFrom(JsonReader json) throws IOException;
  }

  /**
   * Bounds the parser's memory, which needs an object for each level. A value that is nested this
   * deeply has at least 2 MB, which is twice Kafka's default limit for a record.
   */
  static final int MAX_DEPTH = 1_000_000;

  private static final JsonFactory JSON =
      JsonFactory.builder()
          // Names come from events, so a cache of them would fill up with the applications' data.
          .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNestingDepth(Integer.MAX_VALUE)
                  .maxNumberLength(Integer.MAX_VALUE)
                  .maxStringLength(Integer.MAX_VALUE)
                  .maxNameLength(Integer.MAX_VALUE)
                  .build())
          .build();

  /** Matches each escape. The group is set if a Unicode escape lacks four ASCII digits. */
  private static final Pattern ESCAPE = Pattern.compile("\\\\(?:[^u]|u\\p{XDigit}{4}|(u))");

  private final String text;
  private final JsonParser parser;

  /** The characters of the text if the parser reads a masked copy, and otherwise null. */
  private final char @Nullable [] unmasked;

  private JsonReader(String text, String parsed) throws IOException {
    this.text = text;
    this.parser = JSON.createParser(parsed);
    this.unmasked = parsed.equals(text) ? null : text.toCharArray();
  }

  /**
   * Hands each member of an object to the sink. The value is a string's unescaped content, null for
   * a JSON null, or the text of any other value. If the text is valid JSON but not an object, the
   * sink is not called.
   *
   * @throws JsonSyntaxException if the text is not exactly one JSON value. The sink has then
   *     already received the members that precede the error.
   */
  static void members(String text, Sink sink) throws JsonSyntaxException {
    if (PlainMembers.matches(text)) {
      PlainMembers.split(text, sink);
    } else {
      read(text, json -> json.readMembers(sink));
    }
  }

  /**
   * Returns the unchanged text of each member's value, in the order of the object. If a name is
   * repeated, its last value counts.
   *
   * @throws JsonSyntaxException if the text is not exactly one object, or if a value has more than
   *     {@code maxDepth} levels
   */
  public static Map<String, String> slices(String text, int maxDepth) throws JsonSyntaxException {
    Map<String, String> slices = new LinkedHashMap<>();
    read(
        text,
        json -> {
          json.require(json.parser.hasToken(JsonToken.START_OBJECT));
          while (json.parser.nextToken() == JsonToken.FIELD_NAME) {
            String name = json.string();
            json.parser.nextToken();
            slices.put(name, json.slice(maxDepth));
          }
        });
    return slices;
  }

  /**
   * Hands each element of an array such as {@code [["a", "b"], ["c", null], ["d"]]} to the sink.
   *
   * @throws JsonSyntaxException if the text has another form
   */
  static void pairs(String text, Sink sink) throws JsonSyntaxException {
    read(text, json -> json.readPairs(sink));
  }

  /**
   * Returns the unescaped content of a value from {@link #slices}.
   *
   * @throws JsonSyntaxException if the value is not a string
   */
  public static String unquote(String slice) throws JsonSyntaxException {
    if (!slice.startsWith("\"")) {
      throw new JsonSyntaxException(0, slice.length());
    }
    return slice.indexOf('\\') < 0
        ? slice.substring(1, slice.length() - 1)
        : stringAt(slice.toCharArray(), 0);
  }

  private static void read(String text, Content content) throws JsonSyntaxException {
    try {
      JsonReader json = new JsonReader(text, text.indexOf('\\') < 0 ? text : masked(text));
      try (JsonParser parser = json.parser) {
        try {
          json.require(parser.nextToken() != null);
          content.readFrom(json);
          json.require(parser.nextToken() == null);
        } catch (JsonParseException invalid) {
          // Jackson's message quotes the text, so that exception must not become the cause.
          throw new JsonSyntaxException(Math.min(json.end(), text.length()), text.length());
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException("reading from memory", e);
    }
  }

  /**
   * Returns a text of the same length and structure that has no escaped surrogates. Some versions
   * of Jackson refuse an unpaired one in a name, although JSON allows it and a {@code json} column
   * can hold it. Also refuses the letters outside ASCII that Jackson takes for hexadecimal digits.
   */
  private static String masked(String text) throws JsonSyntaxException {
    if (!text.contains("\\u")) {
      return text;
    }
    for (Matcher escape = ESCAPE.matcher(text); escape.find(); ) {
      if (escape.start(1) >= 0) {
        throw new JsonSyntaxException(escape.start(), text.length());
      }
    }
    return text.replace("\\ud", "\\u0").replace("\\uD", "\\u0");
  }

  private void readMembers(Sink sink) throws IOException {
    if (!parser.hasToken(JsonToken.START_OBJECT)) {
      slice(MAX_DEPTH);
      return;
    }
    while (parser.nextToken() == JsonToken.FIELD_NAME) {
      String name = string();
      JsonToken value = parser.nextToken();
      sink.member(
          name,
          value == JsonToken.VALUE_STRING
              ? string()
              : value == JsonToken.VALUE_NULL ? null : slice(MAX_DEPTH));
    }
  }

  private void readPairs(Sink sink) throws IOException {
    require(parser.hasToken(JsonToken.START_ARRAY));
    while (parser.nextToken() == JsonToken.START_ARRAY) {
      require(parser.nextToken() == JsonToken.VALUE_STRING);
      String name = string();
      String value = parser.nextToken() == JsonToken.VALUE_STRING ? string() : null;
      if (value != null || parser.hasToken(JsonToken.VALUE_NULL)) {
        parser.nextToken();
      }
      require(parser.hasToken(JsonToken.END_ARRAY));
      sink.member(name, value);
    }
    require(parser.hasToken(JsonToken.END_ARRAY));
  }

  /** Returns the unescaped content of the current name or string. */
  private String string() throws IOException {
    String parsed = parser.getText(); // This also validates the string that stringAt reads.
    return unmasked == null ? parsed : stringAt(unmasked, start());
  }

  private static String stringAt(char[] json, int start) {
    try (JsonParser string = JSON.createParser(json, start, json.length - start)) {
      string.nextToken();
      return string.getText();
    } catch (IOException e) {
      throw new UncheckedIOException("reading a valid string from memory", e);
    }
  }

  /** Consumes the current value, and returns its text unchanged. */
  private String slice(int maxDepth) throws IOException {
    if (parser.currentToken().isNumeric()) {
      return parser.getText();
    }
    int start = start();
    int depth = parser.currentToken().isStructStart() ? 1 : 0;
    while (depth > 0) {
      require(depth <= maxDepth);
      JsonToken token = parser.nextToken();
      depth += token.isStructStart() ? 1 : token.isStructEnd() ? -1 : 0;
    }
    parser.finishToken();
    return text.substring(start, end());
  }

  private int start() {
    return (int) parser.currentTokenLocation().getCharOffset();
  }

  private int end() {
    return (int) parser.currentLocation().getCharOffset();
  }

  private void require(boolean condition) throws JsonParseException {
    if (!condition) {
      throw new JsonParseException(parser, "unexpected token");
    }
  }
}
