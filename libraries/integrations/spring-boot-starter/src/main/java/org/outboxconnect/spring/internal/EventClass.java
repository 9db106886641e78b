package org.outboxconnect.spring.internal;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.spring.AggregateEvent;
import org.outboxconnect.spring.AggregateId;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.core.env.Environment;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.util.ReflectionUtils;

/** A class that is annotated with {@link AggregateEvent}. */
public final class EventClass {

  private static final ClassValue<Optional<EventClass>> CACHE =
      new ClassValue<>() {
        @Override
        protected Optional<EventClass> computeValue(Class<?> type) {
          return Optional.ofNullable(
                  AnnotatedElementUtils.findMergedAnnotation(type, AggregateEvent.class))
              .map(annotation -> new EventClass(type, annotation));
        }
      };

  private final Class<?> javaType;
  private final AggregateEvent annotation;
  private final List<Function<Object, @Nullable Object>> idReaders = new ArrayList<>();

  private EventClass(Class<?> javaType, AggregateEvent annotation) {
    this.javaType = javaType;
    this.annotation = annotation;
    ReflectionUtils.doWithFields(
        javaType,
        field -> {
          ReflectionUtils.makeAccessible(field);
          idReaders.add(event -> ReflectionUtils.getField(field, event));
        },
        field -> field.isAnnotationPresent(AggregateId.class));
    // Search the methods only if no field has @AggregateId. Searching both would find a record
    // component twice, once as a field and once as its accessor.
    if (idReaders.isEmpty()) {
      for (Method method : ReflectionUtils.getUniqueDeclaredMethods(javaType)) {
        if (method.getParameterCount() == 0
            && !method.isBridge()
            && AnnotatedElementUtils.hasAnnotation(method, AggregateId.class)) {
          ReflectionUtils.makeAccessible(method);
          idReaders.add(event -> ReflectionUtils.invokeMethod(method, event));
        }
      }
    }
  }

  /** Returns the event class for a type; empty if neither it nor a supertype has the annotation. */
  public static Optional<EventClass> of(Class<?> type) {
    return CACHE.get(type);
  }

  /** The aggregate type. */
  public String aggregate() {
    return annotation.aggregate();
  }

  /** The event type. */
  public String type() {
    return annotation.type().isEmpty() ? javaType.getSimpleName() : annotation.type();
  }

  /**
   * Returns the topic that the annotation names, with its placeholders resolved. The result is
   * empty if the annotation names no topic. Throws {@link IllegalArgumentException} for an unknown
   * placeholder.
   */
  public Optional<String> topic(BeanFactory beans) {
    if (annotation.topic().isEmpty()) {
      return Optional.empty();
    }
    Environment environment =
        beans.getBeanProvider(Environment.class).getIfAvailable(StandardEnvironment::new);
    return Optional.of(
        environment.resolveRequiredPlaceholders(
            annotation
                .topic()
                .replace("${aggregate_type}", aggregate())
                .replace("${event_type}", type())));
  }

  /**
   * Returns the topic that the annotation names, or the aggregate type's topic if the annotation
   * names none.
   */
  public String topic(BeanFactory beans, OutboxProperties properties) {
    return topic(beans).orElseGet(() -> properties.topicOf(aggregate()));
  }

  /** Builds the outbox event for an instance of this class, using the given builder. */
  public OutboxEvent toEvent(Object event, OutboxEvent.Builder builder, BeanFactory beans) {
    topic(beans).ifPresent(builder::topic);
    return builder
        .aggregateType(aggregate())
        .aggregateId(aggregateIdOf(event))
        .eventType(type())
        .payload(event)
        .build();
  }

  /**
   * Returns the event type, followed by its earlier names from the annotation's {@code
   * formerTypes}. The earlier names are left out if this class only inherits the annotation.
   */
  public List<String> types() {
    List<String> types = new ArrayList<>(List.of(type()));
    if (declarer() == javaType) {
      types.addAll(List.of(annotation.formerTypes()));
    }
    return types;
  }

  /**
   * Returns the superclass or interface from whose annotation this class inherits its event type.
   * The result is empty if the event type is not inherited.
   */
  public Optional<Class<?>> typeInheritedFrom() {
    return annotation.type().isEmpty() || declarer() == javaType
        ? Optional.empty()
        : Optional.of(declarer());
  }

  private Class<?> declarer() {
    Object source =
        MergedAnnotations.from(javaType, SearchStrategy.TYPE_HIERARCHY)
            .get(AggregateEvent.class)
            .getSource();
    return source instanceof Class<?> type ? type : javaType;
  }

  /** The aggregate ID of an instance. */
  public String aggregateIdOf(Object event) {
    if (idReaders.size() != 1) {
      throw new IllegalArgumentException(
          "Cannot publish %s: it has %d members with @AggregateId. [Hint: annotate exactly one record component, field or getter]"
              .formatted(javaType.getName(), idReaders.size()));
    }
    Object id = idReaders.get(0).apply(event);
    if (id == null) {
      throw new IllegalArgumentException(
          "Cannot publish %s: its @AggregateId is null. [Hint: if the database generates the ID, save the entity before you create the event]"
              .formatted(javaType.getName()));
    }
    return IdText.of(id, () -> "Cannot publish %s: its @AggregateId".formatted(javaType.getName()));
  }
}
