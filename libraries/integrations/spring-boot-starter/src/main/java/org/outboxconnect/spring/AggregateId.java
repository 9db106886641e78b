package org.outboxconnect.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks the record component, field or getter of an {@link AggregateEvent} that identifies its
 * aggregate. The {@code toString()} of the member's value is the key of the Kafka record, and
 * events with the same key stay in order. If the value is a Java record with one component, the key
 * is that component.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.FIELD, ElementType.METHOD})
public @interface AggregateId {}
