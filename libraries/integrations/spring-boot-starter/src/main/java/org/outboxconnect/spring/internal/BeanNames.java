package org.outboxconnect.spring.internal;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.util.StringUtils;

/** Chooses other names for the starter's beans if the application has taken the usual ones. */
public final class BeanNames {

  private BeanNames() {}

  /** The name that a bean of the starter has in this application. */
  public static String of(String usual, BeanFactory beans) {
    return beans.containsBean(alternative(usual)) ? alternative(usual) : usual;
  }

  static String alternative(String usual) {
    return "outboxConnect" + StringUtils.capitalize(usual.replaceFirst("^outbox", ""));
  }
}
