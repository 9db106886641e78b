package org.outboxconnect.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Makes a {@code @Transactional} {@code @KafkaListener} or {@code @KafkaHandler} method apply each
 * record once. The record's identity (see {@link #id}) is written to the inbox in the method's
 * transaction, and the method is not called for a duplicate. For a batch listener, the duplicates
 * are removed from the lists that the method receives as arguments.
 *
 * <p>The annotation does not change the application's error handler or its retry topics. If the
 * application has neither, a failed record is retried with a backoff until it succeeds. Any
 * exception from the method rolls the transaction back, and so does a call of {@code
 * Acknowledgment.nack}. If the method acknowledges a record, the acknowledgment takes effect after
 * the commit.
 *
 * <p>In a manual ack mode, a record counts as applied only once it is acknowledged. A method with
 * an {@code Acknowledgment} parameter is therefore called again if an unacknowledged record is
 * redelivered.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface Idempotent {
  /**
   * A SpEL expression over the method's parameters, such as {@code #payment.id}, that identifies a
   * record within its topic. In a batch listener, the expression is evaluated for each record, and
   * the name of a list parameter refers to that record's element of the list.
   *
   * <p>By default, the identity is the header {@code eventId}. If the record lacks that header, the
   * identity consists of the topic, partition, offset and timestamp that the record had before any
   * move to a retry topic.
   */
  String id() default "";

  /**
   * The consumer's name in the inbox, which can contain property placeholders. The default is the
   * listener's group. If you change the name, records that were already applied are no longer
   * recognized as duplicates.
   */
  String consumer() default "";

  /**
   * Whether {@code outbox.strict} applies to this method. That property makes the application fail
   * to start if the listener has settings that can cause a record to be skipped before it has been
   * processed. If this attribute is false, such settings are only logged.
   */
  boolean strict() default true;
}
