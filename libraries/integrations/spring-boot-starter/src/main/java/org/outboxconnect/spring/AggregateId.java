package org.outboxconnect.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks the record component, field or getter of an {@link AggregateEvent} that identifies its
 * aggregate. Its {@code toString()} is the record key, and events with one key stay in order. For a
 * record with one component, the key is that component.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.FIELD, ElementType.METHOD})
public @interface AggregateId {}
