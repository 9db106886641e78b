package org.outboxconnect.client.internal.json;

import org.outboxconnect.client.PayloadSerializer;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.json.JsonWriteFeature;
import tools.jackson.databind.DatabindException;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.exc.InvalidDefinitionException;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;

/** Serializes payloads with Jackson 3. Loading this class needs jackson-databind 3. */
public final class Jackson3 {

  /** The default serializer. It is configured to behave like {@link Jackson2#DEFAULT}. */
  public static final PayloadSerializer DEFAULT = with(mapper());

  private Jackson3() {}

  /**
   * Creates a mapper with the Jackson modules that this class's own class loader finds, so that the
   * modules do not depend on the calling thread.
   */
  public static ObjectMapper mapper() {
    return JsonMapper.builder()
        .addModules(JsonMapper.Builder.findModules(Jackson3.class.getClassLoader()))
        .enable(SerializationFeature.FAIL_ON_EMPTY_BEANS)
        .disable(JsonWriteFeature.WRITE_NAN_AS_STRINGS)
        .build();
  }

  /**
   * Returns a serializer that uses the mapper. If the payload contains a Jackson 2 {@code
   * JsonNode}, the serializer writes that node's JSON, instead of treating the node as a bean.
   */
  public static PayloadSerializer with(ObjectMapper mapper) {
    if (Trees.JACKSON_2 == null) {
      return mapper::writeValueAsString;
    }
    ValueSerializer<Object> tree =
        new ValueSerializer<>() {
          @Override
          public void serialize(Object value, JsonGenerator json, SerializationContext unused) {
            json.writeRawValue(value.toString());
          }
        };
    ObjectMapper extended =
        mapper.rebuild().addModule(new SimpleModule().addSerializer(Trees.JACKSON_2, tree)).build();
    return extended::writeValueAsString;
  }

  static SerializationFailure describe(Throwable thrown) {
    DatabindException failure = (DatabindException) thrown;
    return SerializationFailure.of(
        failure.getPath().stream()
            .map(step ->
                SerializationFailure.step(step.from(), step.getPropertyName(), step.getIndex())),
        failure.getOriginalMessage(),
        failure instanceof InvalidDefinitionException invalid && invalid.getType() != null
            ? invalid.getType().toCanonical()
            : null);
  }
}
