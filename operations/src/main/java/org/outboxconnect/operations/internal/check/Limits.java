package org.outboxconnect.operations.internal.check;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import org.outboxconnect.operations.internal.cli.CommandException;

/**
 * The size limits of a checked file. They keep the check within a heap of 128 MB and a few seconds,
 * which the limit on a file's bytes alone does not.
 */
final class Limits {

  /** The most keys and values in a file. Each of them is an object in the parser's tree. */
  static final int MAX_ITEMS = 100_000;

  /** The most entries in a setting. The check compares the entries of some lists in pairs. */
  private static final int MAX_ENTRIES = 1_000;

  private static final JsonFactory JSON = new JsonFactory();

  private Limits() {}

  static void requireFewItems(String file, long items) {
    if (items > MAX_ITEMS) {
      throw CommandException.usage(
          "[%s] has more than 100,000 keys and values".formatted(file),
          "give a file with only the connectors");
    }
  }

  /** Refuses JSON with too many items or too long a list, without building a tree. */
  static void require(String file, String json) {
    try (JsonParser parser = JSON.createParser(json.getBytes(UTF_8))) {
      for (int items = 1; parser.nextToken() != null; items++) {
        requireFewItems(file, items);
        if (parser.hasToken(JsonToken.VALUE_STRING) && commas(parser.getText()) >= MAX_ENTRIES) {
          throw CommandException.usage(
              "[%s] has a setting with more than 1,000 entries".formatted(file),
              "combine the entries in regular expressions");
        }
      }
    } catch (IOException invalid) {
      // ConnectorCheck reports the syntax error with its position.
    }
  }

  private static long commas(String text) {
    return text.chars().filter(letter -> letter == ',').count();
  }
}
