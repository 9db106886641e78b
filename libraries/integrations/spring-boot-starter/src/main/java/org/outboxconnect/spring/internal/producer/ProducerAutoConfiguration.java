package org.outboxconnect.spring.internal.producer;

import org.outboxconnect.spring.internal.relay.RelayConnection;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.cloud.stream.binder.kafka.config.ClientFactoryCustomizer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.ProducerFactory;
import org.springframework.util.ObjectUtils;

/**
 * Makes the application's Kafka producers write a record to the outbox if the record's topic is
 * listed in {@code outbox.kafka.topics}.
 */
@AutoConfiguration
@ConditionalOnClass(name = "org.springframework.kafka.core.KafkaTemplate")
public final class ProducerAutoConfiguration {
  @Bean
  static ProducerHooks outboxProducerHooks(ConfigurableApplicationContext context) {
    return new ProducerHooks(context);
  }

  @Bean
  RelayConnection outboxRelayConnection(ProducerHooks hooks) {
    return hooks.replaced();
  }

  @Bean
  ProducerChecks outboxProducerChecks(ProducerHooks hooks, ConfigurableApplicationContext context) {
    return new ProducerChecks(hooks, context);
  }

  /**
   * Passes the producer factories of Spring Cloud Stream's bindings to {@link ProducerHooks}, so
   * that their producers also use the outbox for the listed topics. Spring Cloud Stream supplies
   * the factories by calling the {@code ClientFactoryCustomizer} bean below.
   *
   * <p>A binder that is configured with its own environment runs in a separate application context,
   * which needs the customizer bean too. The file {@code META-INF/shared.beans} therefore lists the
   * customizer's type. That entry makes Spring Cloud Stream share the bean with the binder's
   * context.
   */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(
      name = "org.springframework.cloud.stream.binder.kafka.config.ClientFactoryCustomizer")
  static class CloudStream {
    @Bean
    ClientFactoryCustomizer outboxClientFactoryCustomizer(ProducerHooks hooks) {
      return new ClientFactoryCustomizer() {
        @Override
        public void configure(ProducerFactory<?, ?> factory) {
          hooks.hook(factory, "a binding's factory@" + ObjectUtils.getIdentityHexString(factory));
        }

        @Override
        public void configure(ConsumerFactory<?, ?> factory) {
          hooks.hookConsumers(factory);
        }
      };
    }
  }
}
