package org.outboxconnect.spring.internal;

import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * Reads the boolean properties that decide which beans exist. It uses Spring's binder, so that a
 * switch means the same here as in a properties class. {@code @ConditionalOnProperty} only compares
 * strings, and would take {@code no} for true.
 */
public final class Switches {

  private Switches() {}

  /** Returns the property's value, and throws if Spring cannot convert it to a boolean. */
  public static boolean isOn(Environment environment, String property, boolean byDefault) {
    return Binder.get(environment).bind(property, Boolean.class).orElse(byDefault);
  }

  /** Matches unless {@code outbox.housekeeping.enabled} is off. */
  public static final class Housekeeping implements Condition {
    @Override
    public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
      return isOn(context.getEnvironment(), "outbox.housekeeping.enabled", true);
    }
  }

  /** Matches unless {@code management.health.outbox.enabled} is off. */
  public static final class Health implements Condition {
    @Override
    public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
      return isOn(context.getEnvironment(), "management.health.outbox.enabled", true);
    }
  }
}
