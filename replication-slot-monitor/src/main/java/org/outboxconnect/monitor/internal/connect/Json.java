package org.outboxconnect.monitor.internal.connect;

import static java.util.Objects.requireNonNullElse;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.connector.Traces;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.Reading.Reason;

/**
 * A response of Kafka Connect's REST API, parsed into a JSON tree of limited size and depth. The
 * tree keeps only the scalar fields that the monitor uses, so it never holds a password or stack
 * trace. A missing node behaves like an empty one.
 *
 * @param text the value of a scalar; null for an object or an array
 * @param fields the fields of an object, or the elements of an array by index
 */
record Json(@Nullable String text, Map<String, Json> fields) {

  static final Json EMPTY = new Json(null, Map.of());

  /**
   * The name of the field that holds a stack trace. The tree does not keep the trace itself, but
   * only a one-line description of the failure's cause.
   */
  static final String TRACE = "trace";

  private static final JsonFactory FACTORY = new JsonFactory();
  private static final Set<String> KEPT =
      Set.of("state", "id", "worker_id", "server", "lsn_commit", "lsn_proc");
  private static final int MAX_DEPTH = 4;
  private static final int MAX_NODES = 50_000;

  /**
   * Parses a response that must be an object. If parsing fails, the error message never quotes the
   * response.
   */
  static Reading<Json> parse(Reading<byte[]> response) {
    if (response instanceof Reading.Unknown<byte[]> unknown) {
      return Reading.unknown(unknown.reason(), unknown.detail());
    }
    try (JsonParser parser = FACTORY.createParser(response.value().orElseThrow())) {
      if (parser.nextToken() != JsonToken.START_OBJECT) {
        throw new IOException("Not an object");
      }
      return Reading.known(read(parser, 0, new int[] {MAX_NODES}));
    } catch (IOException invalid) {
      return Reading.unknown(
          Reason.FAILED,
          "the response is too large or not from Kafka Connect. [Hint: check the cluster's URL]");
    }
  }

  private static Json read(JsonParser parser, int depth, int[] budget) throws IOException {
    Map<String, Json> fields = new HashMap<>();
    for (JsonToken token = parser.nextToken(); !token.isStructEnd(); token = parser.nextToken()) {
      if (token == JsonToken.FIELD_NAME) {
        continue;
      }
      String name = requireNonNullElse(parser.currentName(), Integer.toString(fields.size()));
      Json value = EMPTY;
      if (token.isStructStart() && depth < MAX_DEPTH) {
        value = read(parser, depth + 1, budget);
      } else if (token.isStructStart()) {
        parser.skipChildren();
      } else if (token == JsonToken.VALUE_STRING && name.equals(TRACE)) {
        value = new Json(Traces.cause(parser.getText()), Map.of());
      } else if (token != JsonToken.VALUE_NULL
          && (KEPT.contains(name)
              || ConnectorSettings.GAP_FIELDS.contains(name)
              || ConnectorSettings.KEYS.contains(name))) {
        value = new Json(parser.getText(), Map.of());
      }
      if (!value.equals(EMPTY) && fields.put(name, value) == null && --budget[0] < 0) {
        throw new IOException("Too many nodes");
      }
    }
    return new Json(null, Map.copyOf(fields));
  }

  Json get(String name) {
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

  List<Json> elements() {
    return IntStream.range(0, fields.size()).mapToObj(i -> get(Integer.toString(i))).toList();
  }
}
