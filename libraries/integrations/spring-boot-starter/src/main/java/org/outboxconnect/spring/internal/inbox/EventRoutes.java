package org.outboxconnect.spring.internal.inbox;

import java.lang.reflect.Modifier;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.spring.internal.EventClass;
import org.springframework.core.annotation.MergedAnnotations;

/**
 * Decides which events a listener method receives, and into which class each is deserialized. A
 * <i>route</i> is a topic together with an event type that the method handles. This class maps each
 * route to an event class.
 */
final class EventRoutes {

  /** A topic and an event type. A null type stands for every type. */
  private record Route(String topic, @Nullable String type) {}

  private final Map<Route, Class<?>> classes = new LinkedHashMap<>();
  private final List<String> declaredTopics;
  private final Function<EventClass, String> topicOf;
  private final Function<String, RuntimeException> refuse;

  /**
   * Derives the routes of a listener method, and refuses invalid ones.
   *
   * @param parameter the class of the event parameter; {@code byte[]} if the method has no event
   *     parameter
   * @param refuse creates the exception for an invalid method; its argument describes the problem,
   *     and completes a sentence that begins with the method's name
   */
  EventRoutes(
      Class<?> parameter,
      List<String> declaredTopics,
      String declaredType,
      Function<EventClass, String> topicOf,
      Subtypes subtypes,
      Function<String, RuntimeException> refuse) {
    this.declaredTopics = declaredTopics;
    this.topicOf = topicOf;
    this.refuse = refuse;
    if (declaredTopics.stream().anyMatch(String::isBlank)) {
      throw refuse.apply("has a blank topic. [Hint: check its topics attribute]");
    }
    if (parameter == byte[].class) {
      add(parameter, declaredType.isEmpty() ? null : declaredType);
      return;
    }
    requireOwnType(parameter, declaredType, subtypes);
    if (!declaredType.isEmpty()) {
      add(parameter, declaredType);
      return;
    }
    if (Modifier.isAbstract(parameter.getModifiers())
        && EventClass.of(parameter).filter(event -> event.types().size() > 1).isPresent()) {
      throw refuse.apply(
          "takes the abstract type [%s], whose formerTypes name no class to read. [Hint: move them to the renamed subtype]"
              .formatted(parameter.getName()));
    }
    for (Class<?> each : subtypes.of(parameter)) {
      Optional<EventClass> event = EventClass.of(each);
      // A subtype can inherit its event type from the @AggregateEvent annotation of a supertype.
      // In that case, the event type does not show which subtype an event has. So deserialize such
      // events as the supertype, and let the JSON mapper choose the subtype from the payload.
      Class<?> readAs =
          event
              .flatMap(EventClass::typeInheritedFrom)
              .map(owner -> owner.isAssignableFrom(parameter) ? parameter : owner)
              .orElse(each);
      if (Modifier.isAbstract(readAs.getModifiers()) && !isPolymorphic(readAs)) {
        throw refuse.apply(
            "takes the subtypes of [%s], which all have its event type, so nothing shows the class of an event. [Hint: remove type from that @AggregateEvent; if your mapper can tell them apart, set type on this method]"
                .formatted(readAs.getName()));
      }
      for (String type : event.map(EventClass::types).orElse(List.of(each.getSimpleName()))) {
        add(readAs, type);
      }
    }
    if (classes.isEmpty()) {
      throw refuse.apply(
          "takes the abstract type [%s], which names no event type and has no known subtypes. [Hint: seal it, keep its subtypes in its package, or set type]"
              .formatted(parameter.getName()));
    }
  }

  private static boolean isPolymorphic(Class<?> type) {
    return MergedAnnotations.from(type, MergedAnnotations.SearchStrategy.TYPE_HIERARCHY)
        .isPresent("com.fasterxml.jackson.annotation.JsonTypeInfo");
  }

  /**
   * Refuses a parameter class that inherits its event type from a supertype, if a sibling class has
   * the same event type. Without this check, the sibling's events would also be deserialized as the
   * parameter class, and passed to the listener method.
   */
  private void requireOwnType(Class<?> parameter, String declaredType, Subtypes subtypes) {
    EventClass event = EventClass.of(parameter).orElse(null);
    Class<?> owner = event == null ? null : event.typeInheritedFrom().orElse(null);
    if (event == null
        || owner == null
        || !(declaredType.isEmpty() || declaredType.equals(event.type()))) {
      return;
    }
    for (Class<?> sibling : subtypes.of(owner)) {
      if (!parameter.isAssignableFrom(sibling)
          && !sibling.isAssignableFrom(parameter)
          && EventClass.of(sibling)
              .filter(other -> other.type().equals(event.type()))
              .isPresent()) {
        throw refuse.apply(
            "takes [%s], which shares the event type [%s] of [%s] with [%s], so it would be called for both. [Hint: remove type from that @AggregateEvent, so that each class has its own; for events that are already published, take the supertype]"
                .formatted(parameter.getName(), event.type(), owner.getName(), sibling.getName()));
      }
    }
  }

  private void add(Class<?> readAs, @Nullable String type) {
    for (String topic : topicsOf(readAs)) {
      Class<?> other = classes.put(new Route(topic, type), readAs);
      if (other != null && other != readAs) {
        throw refuse.apply(
            "takes [%s] and [%s], which both have the event type [%s]. [Hint: give each its own type in @AggregateEvent]"
                .formatted(other.getName(), readAs.getName(), type));
      }
    }
  }

  private List<String> topicsOf(Class<?> event) {
    return !declaredTopics.isEmpty()
        ? declaredTopics
        : EventClass.of(event)
            .map(found -> List.of(topicOf.apply(found)))
            .orElseThrow(() ->
                refuse.apply(
                    "has no topic for [%s]. [Hint: annotate the event class with @AggregateEvent, or set topics]"
                        .formatted(event.getTypeName())));
  }

  Set<String> topics() {
    return classes.keySet().stream().map(Route::topic).collect(Collectors.toSet());
  }

  /**
   * Returns the class into which a message is deserialized; null if no route of the listener method
   * matches the message.
   */
  @Nullable Class<?> classOf(InboxMessage message) {
    Class<?> any = classes.get(new Route(message.topic(), null));
    // The JSON serializer of a KafkaTemplate puts the payload's class name in the header
    // __TypeId__. If the message has no event type, the simple name of that class is used instead.
    String javaType = message.headers().get("__TypeId__");
    String type =
        message.eventType() == null && javaType != null
            ? javaType.replaceFirst(".*[.$]", "")
            : message.eventType();
    return any != null ? any : classes.get(new Route(message.topic(), type));
  }

  /**
   * Returns an event type that is an old name of one of this listener method's event classes, but
   * that another listener method uses for a different class. An event class lists its old names in
   * {@code @AggregateEvent.formerTypes}.
   *
   * <p>Suppose that this listener method takes the class {@code OrderPlaced}, which has the old
   * name {@code OrderCreated}. If the other listener method deserializes {@code OrderCreated}
   * events of the same topic into a different event class, the result is {@code OrderCreated}.
   */
  Optional<String> reusedFormerType(EventRoutes other) {
    return classes.entrySet().stream()
        .filter(own ->
            EventClass.of(own.getValue())
                .filter(event -> event.types().indexOf(own.getKey().type) > 0)
                .isPresent())
        .filter(own ->
            Optional.ofNullable(other.classes.get(own.getKey()))
                .filter(theirs -> theirs != own.getValue())
                .flatMap(EventClass::of)
                .isPresent())
        .map(own -> String.valueOf(own.getKey().type))
        .findFirst();
  }

  boolean overlaps(EventRoutes other) {
    return classes.keySet().stream()
        .anyMatch(own ->
            other.classes.keySet().stream()
                .anyMatch(theirs ->
                    own.topic.equals(theirs.topic)
                        && (own.type == null
                            || theirs.type == null
                            || own.type.equals(theirs.type))));
  }
}
