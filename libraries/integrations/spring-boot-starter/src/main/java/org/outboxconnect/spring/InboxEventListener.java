package org.outboxconnect.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.util.UUID;
import org.outboxconnect.client.consumer.InboxMessage;

/**
 * Marks a method that applies each event from Kafka once. The method runs in a Spring transaction
 * that also records the event in the inbox. If the method throws, the transaction rolls back and
 * the event is retried. After the last attempt, the event is dead-lettered. A failure to connect to
 * another service is treated differently: the partition waits for that service, and the attempts
 * count only after {@code max-wait}.
 *
 * <p>{@code @Transactional("name")} selects another transaction manager. The inbox row is then
 * written to that manager's database.
 *
 * <p>The method returns {@code void}. It can take the following parameters, in any order:
 *
 * <ul>
 *   <li>the event, which the application's JSON mapper reads from the payload
 *   <li>a {@link UUID} marked {@link EventId}
 *   <li>an {@link InboxMessage}
 * </ul>
 *
 * <p>The method must take at least the event or the {@code InboxMessage}. An event parameter of
 * type {@code byte[]} gets the exact payload. An event parameter whose type is an interface or base
 * class gets the events of its subtypes. For a tombstone, which is a record without a payload, the
 * method is called only if it has no event parameter.
 */
@Documented
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
public @interface InboxEventListener {

  /**
   * The consumer's name in the inbox, which is also its Kafka group. Methods that give the same
   * consumer name share one consumer. If you change the name, events that were already applied are
   * no longer recognized as duplicates. The name may contain property placeholders.
   */
  String consumer();

  /**
   * The topics to read. The default is the topic to which the class of the event parameter is
   * published, according to its {@link AggregateEvent}. The names may contain property
   * placeholders.
   */
  String[] topics() default {};

  /**
   * The event type to handle. The default is the event type of the event parameter's class. If that
   * parameter is a {@code byte[]} or is absent, the default is to handle every type. The consumer
   * skips events that none of its methods handles.
   */
  String type() default "";

  /**
   * The name of a configured, thread-safe Kafka {@code Deserializer} bean that reads the event in
   * place of the JSON mapper. The name may contain property placeholders.
   */
  String deserializer() default "";

  /**
   * Exceptions that count as a failed attempt, after which the event is retried.
   *
   * <p>The following rules also apply to {@link #waitOn} and {@link #deadLetterOn}. A listed class
   * can match the thrown exception or any of its causes. The outermost exception that matches
   * decides. If several listed classes match that exception, the most specific class decides.
   * Without a match, the {@code FailurePolicy} bean or the standard policy decides.
   */
  Class<? extends Throwable>[] retryOn() default {};

  /**
   * Exceptions that mean that a service which the method needs is down. The event's partition waits
   * for that service, and the attempts count only after {@code max-wait}.
   */
  Class<? extends Throwable>[] waitOn() default {};

  /** Exceptions after which the event is dead-lettered without a retry. */
  Class<? extends Throwable>[] deadLetterOn() default {};

  /**
   * Whether {@code outbox.strict} applies to this method. That property makes the application fail
   * to start if the method's writes may commit separately from the inbox row, as writes through
   * R2DBC do. If this attribute is false for all methods of a consumer, that is only logged.
   */
  boolean strict() default true;
}
