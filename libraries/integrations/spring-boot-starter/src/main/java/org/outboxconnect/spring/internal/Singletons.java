package org.outboxconnect.spring.internal;

import java.util.function.Predicate;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.ListableBeanFactory;

/**
 * Inspects the application's beans at startup. A bean that cannot be inspected does not make the
 * startup fail.
 */
public final class Singletons {
  private Singletons() {}

  /**
   * Whether any singleton of the type passes the test. It skips a bean that is not usable yet, for
   * example because it needs a request, a tenant or its database.
   */
  public static <T> boolean anyMatch(ListableBeanFactory beans, Class<T> type, Predicate<T> test) {
    for (String name : beans.getBeanNamesForType(type, false, false)) {
      try {
        if (test.test(beans.getBean(name, type))) {
          return true;
        }
      } catch (RuntimeException e) {
        LogFactory.getLog(Singletons.class)
            .info("Cannot check bean [%s] at start: %s".formatted(name, e.getClass().getName()));
      }
    }
    return false;
  }
}
