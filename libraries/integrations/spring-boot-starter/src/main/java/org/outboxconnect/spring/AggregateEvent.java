package org.outboxconnect.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a class as an event that goes through the outbox. One of its members must be annotated with
 * {@link AggregateId}. Publish the event with {@link Outbox}, with Spring's {@code
 * ApplicationEventPublisher}, or as a domain event of Spring Data.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface AggregateEvent {

  /** The aggregate type. By default the topic is {@code <aggregate>.events}. */
  String aggregate();

  /**
   * The topic to use instead of the aggregate type's topic. The relay's setting {@code
   * explicit.topics} must list this topic. The name can contain {@code ${aggregate_type}}, {@code
   * ${event_type}} and property placeholders.
   */
  String topic() default "";

  /**
   * The event type, by which listeners select the events that they handle. The default is the
   * simple class name. If you set this attribute, subclasses inherit its value. So omit this
   * attribute on an interface or base class whose subtypes are different events.
   */
  String type() default "";

  /**
   * Earlier names of the event type, which listeners also accept. Subclasses do not inherit them.
   */
  String[] formerTypes() default {};
}
