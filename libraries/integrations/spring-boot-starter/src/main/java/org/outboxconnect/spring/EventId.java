package org.outboxconnect.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.util.UUID;

/**
 * Marks the {@link UUID} parameter of an {@link InboxEventListener} method that receives the event
 * ID. The ID is the same on every delivery, so it can serve as an idempotency key for other
 * systems.
 */
@Documented
@Target(ElementType.PARAMETER)
@Retention(RetentionPolicy.RUNTIME)
public @interface EventId {}
