package org.outboxconnect.operations.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The settings of one connector, as strings.
 *
 * @param name the connector's name, if the file has one beside the {@code config} object
 * @param config the settings, in the order of the file
 * @param doubled the keys that occur more than once in the file; only the last value of such a key
 *     is used
 * @param notText the keys whose value is null, an array or an object; they are not in {@code
 *     config}
 */
record ConnectorFile(
    Optional<String> name, Map<String, String> config, List<String> doubled, List<String> notText) {
  private static final String FORM =
      "a connector file is one JSON object, {\"name\": …, \"config\": {…}}";

  /**
   * The most keys that a file may have. A connector with every key that Debezium and Connect define
   * has only a few hundred.
   */
  private static final int MAX_KEYS = 1_000;

  private static final JsonFactory JSON = new JsonFactory();

  ConnectorFile {
    config = Collections.unmodifiableMap(new LinkedHashMap<>(config));
    doubled = List.copyOf(doubled);
    notText = List.copyOf(notText);
  }

  static ConnectorFile parse(String json) {
    // Jackson skips a byte order mark only when it reads bytes.
    try (JsonParser parser = JSON.createParser(json.getBytes(UTF_8))) {
      return new Reader(parser).document();
    } catch (JsonProcessingException e) {
      String place =
          e.getLocation() == null
              ? "an unknown position"
              : "line %d, column %d"
                  .formatted(e.getLocation().getLineNr(), e.getLocation().getColumnNr());
      throw new UnreadableConnectorException(
          "Cannot read the connector: invalid JSON at " + place, FORM);
    } catch (IOException undecodable) {
      throw new UnreadableConnectorException("Cannot read the connector: it is not text", FORM);
    }
  }

  /** Reads a single JSON document from a parser. */
  private static final class Reader {

    private final JsonParser parser;
    private Optional<String> name = Optional.empty();
    private final Map<String, String> config = new LinkedHashMap<>();
    private final List<String> doubled = new ArrayList<>();
    private final List<String> notText = new ArrayList<>();

    Reader(JsonParser parser) {
      this.parser = parser;
    }

    ConnectorFile document() throws IOException {
      if (parser.nextToken() != JsonToken.START_OBJECT) {
        throw unreadable("expected an object, found %s".formatted(kind(parser.currentToken())));
      }
      members(true);
      if (parser.nextToken() != null) {
        throw unreadable("there is content after the object");
      }
      return new ConnectorFile(name, config, doubled, notText);
    }

    private void members(boolean outer) throws IOException {
      while (parser.nextToken() == JsonToken.FIELD_NAME) {
        String key = parser.currentName();
        JsonToken value = parser.nextToken();
        if (outer && key.equals("config") && value == JsonToken.START_OBJECT) {
          forgetOuter();
          members(false);
          skipRest();
          return;
        }
        put(key, value);
      }
    }

    /**
     * Discards the top-level JSON members that were read before the {@code config} object, except
     * for the connector's name. If a file has a {@code config} object, only that object holds
     * settings. The other top-level members are fields that Connect adds.
     */
    private void forgetOuter() {
      name = Optional.ofNullable(config.get("name"));
      config.clear();
      doubled.clear();
      notText.clear();
    }

    private void skipRest() throws IOException {
      while (parser.nextToken() == JsonToken.FIELD_NAME) {
        boolean named = parser.currentName().equals("name");
        if (parser.nextToken() == JsonToken.VALUE_STRING && named) {
          name = Optional.of(parser.getText());
        }
        parser.skipChildren();
      }
    }

    private void put(String key, JsonToken value) throws IOException {
      if (config.size() + notText.size() + doubled.size() >= MAX_KEYS) {
        throw new UnreadableConnectorException(
            "Cannot read the connector: it has more than 1,000 keys",
            "check that this is a connector's file");
      }
      boolean before = config.containsKey(key) || notText.contains(key);
      config.remove(key);
      notText.remove(key);
      if (before) {
        doubled.add(key);
      }
      if (value.isScalarValue() && value != JsonToken.VALUE_NULL) {
        config.put(key, parser.getText());
      } else {
        parser.skipChildren();
        notText.add(key);
      }
    }

    private static UnreadableConnectorException unreadable(String what) {
      return new UnreadableConnectorException("Cannot read the connector: " + what, FORM);
    }

    private static String kind(@Nullable JsonToken token) {
      return token == null ? "nothing" : token.name().toLowerCase(Locale.ROOT);
    }
  }
}
