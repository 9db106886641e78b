package org.outboxconnect.spring.internal;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.util.StringUtils;

/** Chooses other names for the starter's beans if the application has taken the usual ones. */
public final class BeanNames {

  private BeanNames() {}

  /**
   * Returns the name that one of the starter's beans has in this application. That is its usual
   * name, unless the bean has been renamed to avoid a conflict.
   */
  public static String of(String usual, BeanFactory beans) {
    return beans.containsBean(alternative(usual)) ? alternative(usual) : usual;
  }

  static String alternative(String usual) {
    return "outboxConnect" + StringUtils.capitalize(usual.replaceFirst("^outbox", ""));
  }
}
