package org.outboxconnect.monitor.staged;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.outboxconnect.diagnosis.internal.rules.Severity;
import org.outboxconnect.diagnosis.internal.rules.Verdict;

/** The verdict that a staged fault must produce, and when. {@link Course} asserts it. */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
@interface Catalogue {

  /** What has to be said. */
  Verdict verdict();

  /** How grave it has to be; {@link Severity#OK} stands for "nobody is called". */
  Severity severity();

  /** A word of the likely cause. */
  String cause();

  /** How long the condition has to hold, as the rule asks. */
  String held() default "PT0S";
}
