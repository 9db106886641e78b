package org.outboxconnect.diagnosis.internal.connect;

import static java.util.Objects.requireNonNullElse;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.connector.Traces;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.Reading.Reason;

/**
 * A response of Kafka Connect's REST API, as a JSON tree of limited depth. A missing node behaves
 * like an empty one.
 *
 * @param text the value of a scalar; null for an object or an array
 * @param fields the fields of an object, or the elements of an array by index
 */
public record Answer(@Nullable String text, Map<String, Answer> fields) {

  /** A node without content. */
  public static final Answer EMPTY = new Answer(null, Map.of());

  private static final JsonFactory FACTORY = new JsonFactory();

  private static final int MAX_DEPTH = 4;
  private static final int MAX_NODES = 50_000;

  /**
   * Parses the response to a poll, which must be an object. The tree has a limited size, and keeps
   * only the fields that {@link Connector} interprets. It never holds a password, and has a stack
   * trace's cause in place of the trace. An error never quotes the response.
   */
  public static Reading<Answer> parse(byte[] response) {
    try (JsonParser parser = FACTORY.createParser(response)) {
      if (parser.nextToken() != JsonToken.START_OBJECT) {
        throw new IOException("Not an object");
      }
      return Reading.known(read(parser, 0, new int[] {MAX_NODES}, false));
    } catch (IOException invalid) {
      return Reading.unknown(
          Reason.FAILED,
          "the response is too large or not from Kafka Connect. [Hint: check the cluster's URL]");
    }
  }

  /** Reads an object with all its fields, for a command that checks or changes any setting. */
  public static Answer complete(JsonParser parser) throws IOException {
    return parser.nextToken() == JsonToken.START_OBJECT
        ? read(parser, 0, new int[] {Integer.MAX_VALUE}, true)
        : EMPTY;
  }

  private static Answer read(JsonParser parser, int depth, int[] budget, boolean keepsAll)
      throws IOException {
    Map<String, Answer> fields = new HashMap<>();
    for (JsonToken token = parser.nextToken(); !token.isStructEnd(); token = parser.nextToken()) {
      if (token == JsonToken.FIELD_NAME) {
        continue;
      }
      String name = requireNonNullElse(parser.currentName(), Integer.toString(fields.size()));
      Answer value = EMPTY;
      if (token.isStructStart() && depth < MAX_DEPTH) {
        value = read(parser, depth + 1, budget, keepsAll);
      } else if (token.isStructStart()) {
        parser.skipChildren();
      } else if (!keepsAll && token == JsonToken.VALUE_STRING && name.equals("trace")) {
        value = new Answer(Traces.cause(parser.getText()), Map.of());
      } else if (token != JsonToken.VALUE_NULL && (keepsAll || Connector.FIELDS.contains(name))) {
        value = new Answer(parser.getText(), Map.of());
      }
      if (!value.equals(EMPTY) && fields.put(name, value) == null && --budget[0] < 0) {
        throw new IOException("Too many nodes");
      }
    }
    return new Answer(null, Map.copyOf(fields));
  }

  Answer get(String name) {
    return fields.getOrDefault(name, EMPTY);
  }

  String text(String name, String fallback) {
    return requireNonNullElse(get(name).text, fallback);
  }

  /**
   * Returns the value of a field as a number. The result is 0 if the field is missing or is not a
   * non-negative integer.
   */
  long number(String name) {
    String digits = text(name, "");
    return digits.matches("\\d{1,18}") ? Long.parseLong(digits) : 0;
  }

  List<Answer> elements() {
    return IntStream.range(0, fields.size()).mapToObj(i -> get(Integer.toString(i))).toList();
  }
}
