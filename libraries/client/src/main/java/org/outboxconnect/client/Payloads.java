package org.outboxconnect.client;

import static java.util.Objects.requireNonNull;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.ServiceConfigurationError;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.internal.Redacted;
import org.outboxconnect.client.internal.Text;
import org.outboxconnect.client.internal.event.EventPayload;
import org.outboxconnect.client.internal.json.Jackson2;
import org.outboxconnect.client.internal.json.Jackson3;
import org.outboxconnect.client.internal.json.SerializationFailure;
import org.outboxconnect.client.internal.json.Trees;

/** Serializes the objects that callers give as payloads. */
final class Payloads {

  private Payloads() {}

  /**
   * Rejects a null payload. If null were treated as a tombstone, a bug in the application could
   * delete a key from a compacted topic.
   */
  static <T> T required(@Nullable T payload) {
    return requireNonNull(
        payload,
        "Cannot create an event: the payload is null or was not set. [Hint: set a payload, for"
            + " example payloadJson(\"{}\"); to publish a null value, call tombstone() on the builder]");
  }

  static EventPayload.Source bytes(byte[] bytes, String contentType) {
    EventPayload payload = new EventPayload.Binary(required(bytes).clone(), null);
    requireNonNull(contentType, "contentType");
    return (topic, headers) -> {
      headers.put(EventPayload.CONTENT_TYPE, contentType);
      return payload;
    };
  }

  static <T> EventPayload.Source serialized(T payload, BinarySerializer<? super T> serializer) {
    required(payload);
    requireNonNull(serializer, "serializer");
    return (topic, headers) -> {
      // The serializer gets a copy of the headers, because it may keep a reference to the map.
      Map<String, String> changed = new LinkedHashMap<>(headers);
      byte[] bytes = toBytes(payload, serializer, topic, changed);
      if (changed.containsKey(null) || changed.containsValue(null)) {
        throw refused(
            payload,
            "has a null header",
            "make the serializer set no null header name or value",
            null);
      }
      headers.clear();
      headers.putAll(changed);
      headers.putIfAbsent(EventPayload.CONTENT_TYPE, "application/octet-stream");
      return new EventPayload.Binary(bytes, topic);
    };
  }

  private static <T> byte[] toBytes(
      T payload,
      BinarySerializer<? super T> serializer,
      String topic,
      Map<String, String> headers) {
    byte[] bytes;
    try {
      bytes = serializer.serialize(topic, headers, payload);
    } catch (InvalidEventException e) {
      throw e;
    } catch (Exception | StackOverflowError e) {
      throw failed(payload, new SerializationFailure("", null), e);
    }
    if (bytes == null) {
      throw refused(
          payload,
          "was serialized to null",
          "make the serializer return bytes; to publish a null value, call tombstone()",
          null);
    }
    // Copy the array, because it may be the caller's payload itself, or a buffer that the
    // serializer reuses.
    return bytes.clone();
  }

  /**
   * Serializes the object to JSON text. The writer checks later that the text is exactly one JSON
   * value.
   *
   * @param serializer the serializer to use, or null to use Jackson
   * @throws InvalidEventException if the object cannot be serialized
   */
  static EventPayload.Json json(Object payload, @Nullable PayloadSerializer serializer) {
    return new EventPayload.Json(toJson(payload, serializer), payload.getClass());
  }

  private static String toJson(Object payload, @Nullable PayloadSerializer serializer) {
    if (payload instanceof CharSequence || payload instanceof byte[]) {
      throw refused(
          payload,
          "would be quoted as one JSON string",
          "give JSON text to payloadJson, with its quotes if it is a JSON string, and bytes to payloadBytes",
          null);
    }
    PayloadSerializer ofTree = Trees.serializerOf(payload);
    PayloadSerializer chosen = ofTree == null ? serializer : ofTree;
    List<PayloadSerializer> candidates = chosen == null ? Defaults.AVAILABLE : List.of(chosen);
    InvalidEventException unsupported = null;
    for (PayloadSerializer candidate : candidates) {
      String json;
      try {
        json = candidate.toJson(payload);
      } catch (InvalidEventException e) {
        throw e;
      } catch (Exception | StackOverflowError e) {
        SerializationFailure failure = SerializationFailure.of(e);
        if (failure.unsupportedType() == null) {
          throw failed(payload, failure, e);
        }
        // This serializer does not support a type in the payload, so try the next one. For example,
        // Jackson 2 may be on the class path only for another library, without its java.time
        // module.
        unsupported = unsupported == null ? unsupported(payload, failure) : unsupported;
        continue;
      }
      // The application's serializer can return null, although PayloadSerializer declares a
      // non-null result.
      if (json == null) {
        throw refused(
            payload,
            "was serialized to null",
            "make the PayloadSerializer return JSON text; to publish a null value, call"
                + " tombstone()",
            null);
      }
      return json;
    }
    throw unsupported != null
        ? unsupported
        : refused(
            payload,
            "needs jackson-databind, which cannot be loaded (%s)"
                .formatted(Defaults.FAILURES.get(0)),
            "add com.fasterxml.jackson.core:jackson-databind or tools.jackson.core:jackson-databind, set a PayloadSerializer, or give JSON text to payloadJson",
            null);
  }

  private static InvalidEventException failed(
      Object payload, SerializationFailure failure, Throwable cause) {
    if (cause instanceof InterruptedException) {
      Thread.currentThread().interrupt();
    }
    return refused(
        payload,
        "%s: %s was thrown".formatted(where(failure), cause.getClass().getName()),
        "see the stack trace of the cause; its message is omitted because it may"
            + " contain payload data",
        new Redacted(cause, each -> each.getClass().getName()));
  }

  private static InvalidEventException unsupported(Object payload, SerializationFailure failure) {
    return refused(
        payload,
        "%s: Jackson has no serializer for [%s]"
            .formatted(where(failure), failure.unsupportedType()),
        "add the module for this type (jackson-datatype-jsr310 for java.time under Jackson 2), annotate the type, or set a PayloadSerializer",
        null);
  }

  private static String where(SerializationFailure failure) {
    return "cannot be serialized"
        + (failure.field().isEmpty()
            ? ""
            : " at field [%s]".formatted(Text.printable(failure.field(), 200)));
  }

  static InvalidEventException refused(
      Object payload, String problem, String hint, @Nullable Throwable cause) {
    return new InvalidEventException(
        "Cannot create an event: the payload of type [%s] %s. Nothing was sent. [Hint: %s]"
            .formatted(payload.getClass().getTypeName(), problem, hint),
        cause);
  }

  /** The default Jackson serializers that are available, loaded on first use. */
  private static final class Defaults {
    private static final List<String> FAILURES = new ArrayList<>();
    private static final List<PayloadSerializer> AVAILABLE =
        Stream.concat(load(() -> Jackson2.DEFAULT), load(() -> Jackson3.DEFAULT)).toList();

    private static Stream<PayloadSerializer> load(Supplier<PayloadSerializer> serializer) {
      try {
        return Stream.of(serializer.get());
      } catch (LinkageError | ServiceConfigurationError e) {
        FAILURES.add(e.toString());
        return Stream.empty();
      }
    }
  }
}
