package org.outboxconnect.spring.internal.inbox;

import static java.util.Objects.requireNonNull;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Parameter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.UnreadablePayloadException;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.spring.EventId;
import org.outboxconnect.spring.InboxEventListener;
import org.outboxconnect.spring.internal.EventClass;
import org.outboxconnect.spring.internal.ReactiveWork;
import org.springframework.aop.support.AopUtils;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** A validated {@link InboxEventListener} method. */
final class ListenerMethod {

  private final Object bean;
  private final Method declared;
  private final Method invocable;
  private final List<Function<InboxMessage, Object>> arguments = new ArrayList<>();
  private final EventRoutes routes;
  private final Set<String> topics;
  private final FailureRules failureRules;
  private final ListenerTransaction transaction;
  private final boolean takesTombstones;
  private final boolean isStrict;

  /** Turns the payload of a message that is not a tombstone into an event. */
  interface Reader {
    @Nullable Object read(InboxMessage message, Class<?> event);
  }

  /**
   * Validates a listener method, and reads its annotations and parameters.
   *
   * @param placeholders resolves Spring's property placeholders in the value of an annotation
   *     attribute
   * @param topicOf gives the topic of an event class
   * @throws IllegalStateException if the method cannot be a listener
   */
  ListenerMethod(
      Object bean,
      Method method,
      InboxEventListener annotation,
      UnaryOperator<String> placeholders,
      Function<EventClass, String> topicOf,
      Subtypes subtypes,
      Supplier<Reader> readers) {
    this.bean = bean;
    this.declared = method;
    checkMethod();
    transaction =
        ListenerTransaction.of(method, AopUtils.getTargetClass(bean), placeholders, this::invalid);
    invocable = AopUtils.selectInvocableMethod(method, bean.getClass());
    ReflectionUtils.makeAccessible(invocable);
    Class<?> event = readParameters(readers);
    takesTombstones = event == null;
    routes =
        new EventRoutes(
            event == null ? byte[].class : event,
            Arrays.stream(annotation.topics()).map(placeholders).toList(),
            placeholders.apply(annotation.type()),
            topicOf,
            subtypes,
            this::invalid);
    topics = routes.topics();
    failureRules = FailureRules.of(annotation, this::invalid);
    isStrict = annotation.strict();
  }

  boolean isStrict() {
    return isStrict;
  }

  private void checkMethod() {
    int modifiers = declared.getModifiers();
    if (Modifier.isPrivate(modifiers)
        || Modifier.isStatic(modifiers)
        || (Modifier.isFinal(modifiers) && AopUtils.isCglibProxy(bean))) {
      throw invalid(
          "cannot be called through a Spring proxy. [Hint: remove private, static or final]");
    }
    if (declared.getReturnType() != void.class) {
      throw invalid(
          "returns a value, but must finish its work before it returns. " + ReactiveWork.HINT);
    }
  }

  /** Fills {@link #arguments} and returns the class of the event parameter, if there is one. */
  private @Nullable Class<?> readParameters(Supplier<Reader> readers) {
    Class<?> event = null;
    boolean takesMessage = false;
    for (Parameter parameter : declared.getParameters()) {
      Class<?> parameterClass = parameter.getType();
      if (parameter.isAnnotationPresent(EventId.class) != (parameterClass == UUID.class)) {
        throw invalid("has an invalid event ID parameter. [Hint: declare it as @EventId UUID]");
      } else if (parameterClass == UUID.class) {
        arguments.add(InboxMessage::id);
      } else if (parameterClass == InboxMessage.class) {
        takesMessage = true;
        arguments.add(message -> message);
      } else if (event != null) {
        throw invalid(
            "has more than one event parameter. [Hint: besides the event, it may take only @EventId UUID and InboxMessage]");
      } else if (parameterClass.getName().startsWith("java.")
          || parameterClass.isPrimitive()
          || !(parameter.getParameterizedType() instanceof Class<?>)) {
        throw invalid(
            "takes [%s], which is not an event class. [Hint: use a non-generic class of your own, or byte[] or InboxMessage for the raw payload]"
                .formatted(parameter.getParameterizedType().getTypeName()));
      } else {
        event = parameterClass;
        Reader reader = event == byte[].class ? (message, _) -> message.bytes() : readers.get();
        arguments.add(message -> read(reader, message, requireNonNull(routes.classOf(message))));
      }
    }
    if (event == null && !takesMessage) {
      throw invalid("has no event parameter. [Hint: add the event class or InboxMessage]");
    }
    return event;
  }

  IllegalStateException invalid(String problem) {
    return new IllegalStateException("@InboxEventListener method [%s] %s".formatted(this, problem));
  }

  @Override
  public String toString() {
    return ClassUtils.getQualifiedMethodName(declared);
  }

  private static Object read(Reader reader, InboxMessage message, Class<?> event) {
    Object value;
    try {
      value = event.cast(reader.read(message, event));
    } catch (UnreadablePayloadException notText) {
      throw notText;
    } catch (RuntimeException e) {
      throw new DeserializationFailure(
          "The payload of event [%s] is not a valid %s (%s)"
              .formatted(
                  message.id(),
                  event.getName(),
                  NestedExceptionUtils.getMostSpecificCause(e).getClass().getName()),
          e);
    }
    if (value == null) {
      throw new IllegalArgumentException("Event [%s] has no payload".formatted(message.id()));
    }
    return value;
  }

  Set<String> topics() {
    return topics;
  }

  FailureRules failureRules() {
    return failureRules;
  }

  ListenerTransaction transaction() {
    return transaction;
  }

  /**
   * Throws if the old name of an event type has been reused for another event class.
   *
   * <p>Suppose that this listener method takes the class {@code OrderPlaced}, which lists its old
   * name {@code OrderCreated} in {@code @AggregateEvent.formerTypes}. Suppose also that the
   * listener method {@code other} deserializes events of the type {@code OrderCreated} into a
   * different event class. Both methods would then get every {@code OrderCreated} event, although
   * each event is meant for only one of them.
   */
  void requireDistinctTypes(ListenerMethod other) {
    routes
        .reusedFormerType(other.routes)
        .ifPresent(type -> {
          throw invalid(
              "takes the former type [%s], which is also a type of another event of [%s]. [Hint: never reuse the name of an event type]"
                  .formatted(type, other));
        });
  }

  boolean overlaps(ListenerMethod other) {
    return routes.overlaps(other.routes);
  }

  /**
   * Whether the listener method accepts a message. A message that lacks an event type may be meant
   * for this listener method, and must not be skipped silently. A missing event type is therefore
   * no reason to refuse a message. Instead, {@link #offer} throws if it cannot determine the event
   * class of that message.
   */
  boolean takes(InboxMessage message) {
    return topics.contains(message.topic())
        && (takesTombstones || !message.isTombstone())
        && (message.eventType() == null || routes.classOf(message) != null);
  }

  /** Calls the listener method if it accepts the message. */
  void offer(InboxMessage message) throws Exception {
    if (!takes(message)) {
      return;
    }
    if (routes.classOf(message) == null) {
      throw new IllegalArgumentException(
          "Event [%s] has no eventType header".formatted(message.id()));
    }
    try {
      invocable.invoke(bean, arguments.stream().map(each -> each.apply(message)).toArray());
    } catch (InvocationTargetException e) {
      if (!transaction.commitsAfter(e.getTargetException(), message.id())) {
        ReflectionUtils.rethrowException(e.getTargetException());
      }
    }
  }
}
