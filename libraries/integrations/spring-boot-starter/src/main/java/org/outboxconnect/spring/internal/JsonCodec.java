package org.outboxconnect.spring.internal;

import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.PayloadSerializer;
import org.outboxconnect.client.internal.json.Jackson2;
import org.outboxconnect.client.internal.json.Jackson3;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.util.ClassUtils;

/** Reads and writes payloads with the application's Jackson mapper. */
public final class JsonCodec {

  private final PayloadSerializer serializer;
  private final Reader reader;

  private interface Reader {
    Object read(String json, Class<?> type) throws IOException;
  }

  private JsonCodec(PayloadSerializer serializer, Reader reader) {
    this.serializer = serializer;
    this.reader = reader;
  }

  /**
   * Creates a codec that uses the application's mapper bean, and prefers Jackson 3 to Jackson 2. If
   * there is no mapper bean, the codec uses a default mapper. Like Spring Boot's mapper, that
   * default ignores unknown fields.
   */
  public static JsonCodec of(BeanFactory beans) {
    ClassLoader loader = JsonCodec.class.getClassLoader();
    boolean three = ClassUtils.isPresent("tools.jackson.databind.ObjectMapper", loader);
    boolean two = ClassUtils.isPresent("com.fasterxml.jackson.databind.ObjectMapper", loader);
    if (three && (!two || Three.bean(beans) != null || Two.bean(beans) == null)) {
      return Three.codec(beans);
    }
    if (two) {
      return Two.codec(beans);
    }
    String missing = "Events need Jackson. [Hint: add spring-boot-starter-json]";
    return new JsonCodec(
        payload -> {
          // Call the default serializer of the library outbox-client, only to make it throw. Its
          // exception tells the user that Jackson is missing. The message of the
          // IllegalStateException below would not reach the user, because the library hides the
          // exception messages of custom serializers such as this lambda. The library does not hide
          // the message of its default serializer.
          OutboxEvent.builder().payload(payload);
          throw new IllegalStateException(missing);
        },
        (json, type) -> {
          throw new IllegalStateException(missing);
        });
  }

  /** Returns the serializer with which the {@code OutboxWriter} turns payloads into JSON. */
  public PayloadSerializer serializer() {
    return serializer;
  }

  /** Reads a payload. If that fails, the exception's message may quote the payload. */
  public <T> T read(String json, Class<T> type) {
    try {
      return type.cast(reader.read(json, type));
    } catch (IOException e) {
      throw new IllegalArgumentException("The payload is not a valid " + type.getName(), e);
    }
  }

  private static final class Two {
    static com.fasterxml.jackson.databind.@Nullable ObjectMapper bean(BeanFactory beans) {
      return beans.getBeanProvider(com.fasterxml.jackson.databind.ObjectMapper.class).getIfUnique();
    }

    static JsonCodec codec(BeanFactory beans) {
      var mapper =
          Objects.requireNonNullElseGet(
              bean(beans),
              () ->
                  Jackson2.mapper()
                      .disable(
                          com.fasterxml.jackson.databind.DeserializationFeature
                              .FAIL_ON_UNKNOWN_PROPERTIES));
      return new JsonCodec(Jackson2.with(mapper), mapper::readValue);
    }
  }

  private static final class Three {
    static tools.jackson.databind.@Nullable ObjectMapper bean(BeanFactory beans) {
      return beans.getBeanProvider(tools.jackson.databind.json.JsonMapper.class).getIfUnique();
    }

    static JsonCodec codec(BeanFactory beans) {
      var mapper = Objects.requireNonNullElseGet(bean(beans), Jackson3::mapper);
      return new JsonCodec(Jackson3.with(mapper), mapper::readValue);
    }
  }
}
