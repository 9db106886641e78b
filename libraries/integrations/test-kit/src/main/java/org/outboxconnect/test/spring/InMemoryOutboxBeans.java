package org.outboxconnect.test.spring;

import org.outboxconnect.spring.internal.OutboxProperties;
import org.outboxconnect.spring.internal.publish.EventForwarder;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;

/**
 * Defines the beans that the annotation {@code AutoConfigureInMemoryOutbox} imports. This class is
 * not annotated as a Spring component, so that the application's component scan does not find it.
 */
final class InMemoryOutboxBeans {

  @Bean
  @Primary
  InMemoryOutbox inMemoryOutbox(BeanFactory beans) {
    return new InMemoryOutbox(beans);
  }

  /**
   * Forwards the events of Spring's {@code publishEvent} to the outbox. The starter's own {@link
   * EventForwarder} normally forwards them, but a Spring Boot test slice does not load that bean.
   * If the starter's forwarder is present, this listener does nothing.
   */
  @Bean
  ApplicationListener<ApplicationEvent> inMemoryOutboxForwarder(ListableBeanFactory beans) {
    return beans.getBeanNamesForType(EventForwarder.class, false, false).length > 0
        ? event -> {}
        : new EventForwarder(beans, new OutboxProperties());
  }
}
