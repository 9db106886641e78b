package org.outboxconnect.test.spring;

import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Envelope;
import org.outboxconnect.spring.internal.EventClass;
import org.outboxconnect.spring.internal.JsonCodec;
import org.outboxconnect.test.CommittedEvent;

/** Selects committed events by their Java class or their topic, and deserializes their payloads. */
final class TypedEvents {
  private TypedEvents() {}

  static <T> List<T> read(List<CommittedEvent> events, Class<T> type, JsonCodec codec) {
    Map<List<String>, Class<? extends T>> classes = new HashMap<>();
    addWithSubtypes(type, classes);
    List<T> found = new ArrayList<>();
    for (CommittedEvent event : events) {
      Class<? extends T> readAs =
          classes.getOrDefault(
              List.of(event.aggregateType(), event.eventType()),
              classes.get(List.of(String.valueOf(nameOf(event)))));
      if (readAs != null && !event.isTombstone()) {
        found.add(codec.read(event.payload(), readAs));
      } else if (nameOf(event) == null && !event.isTombstone() && EventClass.of(type).isEmpty()) {
        throw new IllegalArgumentException(
            "A record for topic [%s] does not name its class. [Hint: call committed(topic, type)]"
                .formatted(event.topic()));
      }
    }
    return List.copyOf(found);
  }

  static <T> List<T> read(
      List<CommittedEvent> events, String topic, Class<T> type, JsonCodec codec) {
    return events.stream()
        .filter(event -> topic.equals(event.topic()) && !event.isTombstone())
        .map(event -> codec.read(event.payload(), type))
        .toList();
  }

  /**
   * Returns the simple name of the payload's class, in lower case. For a record that was sent
   * through a Kafka producer, the name comes from Spring Kafka's header {@code __TypeId__}. For any
   * other event, it comes from the event type.
   */
  private static @Nullable String nameOf(CommittedEvent event) {
    String name =
        event.aggregateType().startsWith(Envelope.TYPE_PREFIX)
            ? event.headers().get("__TypeId__")
            : event.eventType();
    return name == null ? null : name.replaceFirst(".*[.$]", "").toLowerCase(Locale.ROOT);
  }

  /**
   * Adds a class and its sealed subtypes to the map. The key of a class with
   * {@code @AggregateEvent} is its aggregate type and event type. The key of any other class is its
   * simple name in lower case.
   */
  private static <T> void addWithSubtypes(
      Class<? extends T> type, Map<List<String>, Class<? extends T>> classes) {
    EventClass event = EventClass.of(type).orElse(null);
    if (Modifier.isAbstract(type.getModifiers())
        && !type.isSealed()
        && (event == null || event.type().equals(type.getSimpleName()))) {
      throw new IllegalArgumentException(
          "No event has the type of [%s], which is abstract. [Hint: ask for each subtype, or seal it]"
              .formatted(type.getName()));
    }
    classes.putIfAbsent(
        event == null
            ? List.of(type.getSimpleName().toLowerCase(Locale.ROOT))
            : List.of(event.aggregate(), event.type()),
        type);
    for (Class<?> permitted : type.isSealed() ? type.getPermittedSubclasses() : new Class<?>[0]) {
      addWithSubtypes(permitted.asSubclass(type), classes);
    }
  }
}
