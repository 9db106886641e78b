package org.outboxconnect.client.internal.json;

import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.PayloadSerializer;

/**
 * Recognizes the JSON trees ({@code JsonNode}) of both Jackson versions. Each major version
 * mistakes the other's tree for a bean, and would write the results of its getters instead of the
 * JSON that it holds.
 */
public final class Trees {

  static final @Nullable Class<?> JACKSON_2 = load("com.fasterxml.jackson.databind.JsonNode");
  static final @Nullable Class<?> JACKSON_3 = load("tools.jackson.databind.JsonNode");

  private Trees() {}

  private static @Nullable Class<?> load(String name) {
    try {
      return Class.forName(name, false, Trees.class.getClassLoader());
    } catch (ClassNotFoundException | LinkageError absent) {
      return null;
    }
  }

  /**
   * If the payload is a {@code JsonNode}, returns the default serializer of the Jackson version to
   * which that node belongs. Returns null for any other payload.
   */
  public static @Nullable PayloadSerializer serializerOf(Object payload) {
    if (JACKSON_2 != null && JACKSON_2.isInstance(payload)) {
      return Jackson2.DEFAULT;
    }
    return JACKSON_3 != null && JACKSON_3.isInstance(payload) ? Jackson3.DEFAULT : null;
  }
}
