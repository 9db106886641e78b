package org.outboxconnect.client.internal.jsonb;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.core.io.JsonEOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HexFormat;
import java.util.Optional;
import org.outboxconnect.client.internal.Text;
import org.outboxconnect.client.internal.event.EventFault;

/**
 * Determines whether PostgreSQL's type jsonb can hold a JSON text, and how long the text will be
 * when PostgreSQL prints it. An instance reads only one text, in a single pass.
 */
public final class JsonbText {

  // The maximum nesting depth. It equals the default limit of Jackson's readers, so that most
  // consumers can read the payload. PostgreSQL itself accepts deeper nesting.
  private static final int MAX_DEPTH = 1000;

  private static final JsonFactory JSON =
      JsonFactory.builder()
          .disable(StreamReadFeature.INCLUDE_SOURCE_IN_LOCATION)
          // Do not cache member names. A payload may use data, such as IDs, as names, so the cache
          // would grow and never shrink.
          .disable(JsonFactory.Feature.INTERN_FIELD_NAMES)
          .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
          // Lift Jackson's length limits. The text is in memory already. The outbox writer has its
          // own size limit, and gives a better error message than Jackson.
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNestingDepth(MAX_DEPTH)
                  .maxNumberLength(Integer.MAX_VALUE)
                  .maxStringLength(Integer.MAX_VALUE)
                  .maxNameLength(Integer.MAX_VALUE)
                  .build())
          .build();

  private final JsonParser parser;
  private long renderedBytes;
  private boolean separatorDue;

  private JsonbText(JsonParser parser) {
    this.parser = parser;
  }

  /**
   * Returns the UTF-8 size of this JSON's jsonb text output. The result is never too small. It is
   * too large in only two cases: if an object repeats a member name, because jsonb keeps only the
   * last such member, and if a number is a negative zero, because jsonb drops the sign.
   *
   * @throws EventFault if the text is not exactly one JSON value, or if jsonb cannot hold that
   *     value
   */
  public static long renderedBytes(String json) throws EventFault {
    try (JsonParser parser = JSON.createParser(json)) {
      long bytes = new JsonbText(parser).readDocument();
      refuseRawHalves(json);
      refuseForeignDigits(json);
      return bytes;
    } catch (IOException e) {
      throw new UncheckedIOException("reading from memory", e);
    }
  }

  private long readDocument() throws IOException, EventFault {
    try {
      return readValue();
    } catch (JsonProcessingException e) {
      throw notJson(e);
    }
  }

  private long readValue() throws IOException, EventFault {
    int depth = 0;
    do {
      JsonToken token = parser.nextToken();
      if (token == null) {
        throw incomplete(parser.currentLocation());
      }
      depth += token.isStructStart() ? 1 : token.isStructEnd() ? -1 : 0;
      add(token);
    } while (depth > 0);
    if (parser.nextToken() != null) {
      throw new EventFault(
          "payload has trailing content after its JSON value, at "
              + at(parser.currentTokenLocation()),
          "give exactly one JSON value per event");
    }
    return renderedBytes;
  }

  private void add(JsonToken token) throws IOException, EventFault {
    if (separatorDue && !token.isStructEnd()) {
      renderedBytes += ", ".length();
    }
    separatorDue = !token.isStructStart() && token != JsonToken.FIELD_NAME;
    switch (token) {
      case FIELD_NAME -> renderedBytes += string(parser.currentName()) + ": ".length();
      case VALUE_STRING -> renderedBytes += string(parser.getText());
      case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> renderedBytes += number(parser.getText());
      // The remaining tokens are braces, brackets, true, false and null, which jsonb prints
      // unchanged.
      default -> renderedBytes += token.asString().length();
    }
  }

  private int string(String text) throws EventFault {
    Optional<String> unstorable = Text.unstorable(text);
    if (unstorable.isPresent()) {
      throw unstorable(unstorable.get(), where());
    }
    int bytes = 2;
    for (int i = 0; i < text.length(); i++) {
      bytes += escapeBytes(text.charAt(i));
    }
    return bytes + Text.utf8Length(text);
  }

  private static EventFault unstorable(String what, String where) {
    return new EventFault(
        "payload contains %s in %s, which jsonb cannot store".formatted(what, where),
        "remove the character, and do not truncate strings inside a surrogate pair");
  }

  /** Bytes that PostgreSQL adds to a character by escaping it. */
  private static int escapeBytes(char c) {
    return switch (c) {
      case '"', '\\', '\b', '\f', '\n', '\r', '\t' -> 1;
      default -> c < ' ' ? 5 : 0;
    };
  }

  private int number(String text) throws EventFault {
    int length = JsonbNumber.renderedLength(text);
    if (length == JsonbNumber.OVERFLOW) {
      throw new EventFault(
          "payload contains a number in %s that PostgreSQL cannot store: more than 131072 digits before"
                  .formatted(where())
              + " or 16383 after the decimal point",
          "send the number as a JSON string, or with a smaller exponent");
    }
    return length;
  }

  private String where() {
    return parser.currentToken() == JsonToken.FIELD_NAME
        ? memberName()
        : "[%s]".formatted(JsonPath.ofValue(parser.getParsingContext()));
  }

  private String memberName() {
    return "a member name of [%s]".formatted(JsonPath.ofContainer(parser.getParsingContext()));
  }

  /**
   * Refuses an unpaired surrogate in the raw text. A text can contain one code unit of a surrogate
   * pair as a JSON escape, and the other as a plain character. Jackson then sees a valid pair, but
   * the plain code unit cannot be encoded as UTF-8.
   */
  private static void refuseRawHalves(String json) throws EventFault {
    Optional<String> unstorable = Text.unstorable(json);
    if (unstorable.isPresent()) {
      throw new EventFault(
          "payload contains " + unstorable.get() + " in a JSON escape",
          "escape both code units of a surrogate pair, or neither");
    }
  }

  /**
   * Refuses a Unicode escape with a digit outside ASCII, as PostgreSQL does. Jackson looks only at
   * the low byte of each digit, so it takes U+0131 for a 1, for example.
   */
  private static void refuseForeignDigits(String json) throws EventFault {
    for (int at = json.indexOf('\\'); at >= 0; at = json.indexOf('\\', at + 2)) {
      for (int digit = at + 2; json.charAt(at + 1) == 'u' && digit < at + 6; digit++) {
        if (!HexFormat.isHexDigit(json.charAt(digit))) {
          throw new EventFault(
              "payload is not JSON: a Unicode escape has an invalid digit, at character "
                  + (digit + 1),
              "write the escape with four of the digits 0-9 and a-f");
        }
      }
    }
  }

  // Converts a parser error to an EventFault. Jackson's message may quote the payload, so the fault
  // neither repeats that message nor keeps Jackson's exception as its cause.
  private EventFault notJson(JsonProcessingException e) {
    if (e instanceof StreamConstraintsException) {
      return new EventFault(
          "payload is nested deeper than %d levels".formatted(MAX_DEPTH), "flatten the payload");
    }
    if (e instanceof JsonEOFException) {
      return incomplete(e.getLocation());
    }
    // Jackson itself rejects unpaired surrogates in member names, though not in values.
    if (e.getOriginalMessage().contains("surrogate")) {
      return unstorable("an unpaired surrogate", memberName());
    }
    return new EventFault(
        "payload is not JSON: unexpected text at " + at(e.getLocation()),
        "give the payload as JSON text; plain text must be a quoted JSON string");
  }

  private static EventFault incomplete(JsonLocation location) {
    return new EventFault(
        "payload is not JSON: it ends unexpectedly, at " + at(location),
        "give the payload as one complete JSON text");
  }

  private static String at(JsonLocation location) {
    return "line %d, column %d".formatted(location.getLineNr(), location.getColumnNr());
  }
}
