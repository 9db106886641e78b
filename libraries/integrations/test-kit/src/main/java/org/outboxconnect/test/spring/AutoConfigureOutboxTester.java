package org.outboxconnect.test.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.outboxconnect.spring.internal.BeanNamesAutoConfiguration;
import org.outboxconnect.spring.internal.inbox.InboxAutoConfiguration;
import org.outboxconnect.spring.internal.operations.OperationsAutoConfiguration;
import org.outboxconnect.spring.internal.publish.PublishAutoConfiguration;
import org.outboxconnect.spring.internal.relay.RelayAutoConfiguration;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.annotation.Import;
import org.springframework.test.context.TestPropertySource;

/**
 * Adds an {@link OutboxTester} bean to a {@code @SpringBootTest} or a test slice with a database,
 * such as {@code @DataJpaTest}. It also turns off the inbox listeners, the embedded relay and
 * housekeeping, so that the test needs no Kafka. A {@code @TestPropertySource} on the test class
 * can turn them on again.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Documented
@Inherited
@Import(OutboxTester.class)
@ImportAutoConfiguration({
  BeanNamesAutoConfiguration.class,
  InboxAutoConfiguration.class,
  OperationsAutoConfiguration.class,
  PublishAutoConfiguration.class,
  RelayAutoConfiguration.class
})
@TestPropertySource(
    properties = {
      "outbox.listener.auto-startup=false",
      "outbox.housekeeping.enabled=false",
      "outbox.kafka.enabled=true",
      "outbox.relay.enabled=false",
      "outbox.relay.embedded="
    })
public @interface AutoConfigureOutboxTester {}
