package org.outboxconnect.operations.internal.cli;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.util.TokenBuffer;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.function.Function;

/**
 * Converts the results of commands to JSON. Field names are written in snake case, durations in
 * seconds, and times in ISO-8601.
 */
public final class Json {

  /** Reads and writes JSON. */
  public static final ObjectMapper MAPPER =
      JsonMapper.builder()
          .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
          .addModule(
              new SimpleModule()
                  .addSerializer(Duration.class, new Typed<>(time -> time.toMillis() / 1000.0))
                  .addSerializer(Instant.class, new Typed<>(Instant::toString)))
          .build();

  private Json() {}

  /** Formats a value as JSON on one line. A string is quoted, as in Java and YAML. */
  public static String text(Object value) {
    return tree(value).toString();
  }

  /**
   * Converts a value to a JSON tree in which instants and durations keep their Java type, so that
   * {@link Cells} can format them for a terminal.
   */
  static JsonNode tree(Object value) {
    return MAPPER.valueToTree(value);
  }

  private static final class Typed<T> extends JsonSerializer<T> {
    private final Function<T, Object> plain;

    Typed(Function<T, Object> plain) {
      this.plain = plain;
    }

    @Override
    public void serialize(T value, JsonGenerator json, SerializerProvider provider)
        throws IOException {
      if (json instanceof TokenBuffer) {
        json.writeEmbeddedObject(value);
      } else {
        provider.defaultSerializeValue(plain.apply(value), json);
      }
    }
  }
}
