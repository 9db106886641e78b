package org.outboxconnect.client.internal.json;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.exc.InvalidDefinitionException;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import java.io.IOException;
import org.outboxconnect.client.PayloadSerializer;

/** Serializes payloads with Jackson 2. Loading this class needs jackson-databind 2. */
public final class Jackson2 {

  /**
   * The default serializer. It writes times in ISO 8601 format. It writes NaN without quotes, which
   * is not valid JSON, so that the outbox writer rejects the payload.
   */
  public static final PayloadSerializer DEFAULT = with(mapper());

  private Jackson2() {}

  /**
   * Creates a mapper with the Jackson modules that this class's own class loader finds, so that the
   * modules do not depend on the calling thread.
   */
  public static ObjectMapper mapper() {
    return JsonMapper.builder()
        .addModules(JsonMapper.findModules(Jackson2.class.getClassLoader()))
        .disable(SerializationFeature.WRITE_DATES_AS_TIMESTAMPS)
        .disable(SerializationFeature.WRITE_DURATIONS_AS_TIMESTAMPS)
        .disable(JsonWriteFeature.WRITE_NAN_AS_STRINGS)
        .build();
  }

  /**
   * Returns a serializer that uses the mapper. If the payload contains a Jackson 3 {@code
   * JsonNode}, the serializer writes that node's JSON, instead of treating the node as a bean.
   */
  public static PayloadSerializer with(ObjectMapper mapper) {
    if (Trees.JACKSON_3 == null) {
      return mapper::writeValueAsString;
    }
    JsonSerializer<Object> tree =
        new JsonSerializer<>() {
          @Override
          public void serialize(Object value, JsonGenerator json, SerializerProvider unused)
              throws IOException {
            json.writeRawValue(value.toString());
          }
        };
    return mapper.copy().registerModule(new SimpleModule().addSerializer(Trees.JACKSON_3, tree))
        ::writeValueAsString;
  }

  static SerializationFailure describe(Throwable thrown) {
    JsonMappingException failure = (JsonMappingException) thrown;
    return SerializationFailure.of(
        failure.getPath().stream()
            .map(step ->
                SerializationFailure.step(step.getFrom(), step.getFieldName(), step.getIndex())),
        failure.getOriginalMessage(),
        failure instanceof InvalidDefinitionException invalid && invalid.getType() != null
            ? invalid.getType().toCanonical()
            : null);
  }
}
