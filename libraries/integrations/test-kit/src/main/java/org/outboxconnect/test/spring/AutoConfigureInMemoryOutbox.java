package org.outboxconnect.test.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.context.annotation.Import;

/**
 * Adds an {@link InMemoryOutbox} as the primary {@code Outbox} bean of a test slice, such as {@code
 * WebMvcTest}. The outbox's events are cleared before each test method.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Documented
@Inherited
@Import(InMemoryOutboxBeans.class)
public @interface AutoConfigureInMemoryOutbox {}
