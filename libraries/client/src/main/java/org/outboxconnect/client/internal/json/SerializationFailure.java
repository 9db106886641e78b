package org.outboxconnect.client.internal.json;

import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What Jackson's exception says about a failure to serialize a payload. It contains none of the
 * payload's data, so it may be logged.
 *
 * @param field the path of the field, such as {@code lines[0].price}; empty for the payload itself
 * @param unsupportedType the type that has no serializer; null for any other failure
 */
public record SerializationFailure(String field, @Nullable String unsupportedType) {

  /**
   * Extracts the details from a serializer's exception. If the exception does not come from
   * Jackson, the result has no details.
   */
  public static SerializationFailure of(Throwable failure) {
    for (Class<?> type = failure.getClass(); type != null; type = type.getSuperclass()) {
      if (type.getName().equals("com.fasterxml.jackson.databind.JsonMappingException")) {
        return Jackson2.describe(failure);
      } else if (type.getName().equals("tools.jackson.databind.DatabindException")) {
        return Jackson3.describe(failure);
      }
    }
    return new SerializationFailure("", null);
  }

  static SerializationFailure of(
      Stream<String> steps, @Nullable String message, @Nullable String type) {
    String text = String.valueOf(message);
    boolean unsupported =
        text.startsWith("No serializer found") || text.contains("not supported by default");
    return new SerializationFailure(
        steps.limit(20).collect(Collectors.joining()).replaceFirst("^\\.", ""),
        unsupported ? type : null);
  }

  /**
   * Formats one step of a field's path. The keys of a map are payload data, so they are left out.
   */
  static String step(@Nullable Object owner, @Nullable String name, int index) {
    return name == null ? "[" + index + "]" : owner instanceof Map<?, ?> ? ".*" : "." + name;
  }
}
