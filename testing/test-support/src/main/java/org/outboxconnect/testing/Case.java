package org.outboxconnect.testing;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Labels a test with case numbers.
 *
 * @deprecated nothing reads the labels; name the test after the behaviour instead
 */
@Deprecated
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
public @interface Case {

  /** Case numbers, for example {@code "17"} or {@code "P9"}. */
  String[] value();
}
