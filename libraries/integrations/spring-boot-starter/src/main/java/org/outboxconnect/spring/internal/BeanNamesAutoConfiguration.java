package org.outboxconnect.spring.internal;

import java.util.List;
import java.util.stream.Stream;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.BeanDefinitionRegistryPostProcessor;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.ImportBeanDefinitionRegistrar;
import org.springframework.core.PriorityOrdered;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.util.ClassUtils;

/**
 * Renames a bean of the starter if the application has a bean of the same name. That can happen if
 * the application has its own outbox. The starter cannot simply choose a free name, because a
 * {@code @Bean} method has a fixed name. The renaming therefore takes two steps. First, {@code
 * Vacate} gives the application's bean definition a temporary name. Once the starter's beans are
 * registered, {@code Restore} renames the starter's bean, and gives the application's bean its name
 * back.
 */
@AutoConfiguration(
    beforeName = {
      "org.outboxconnect.spring.internal.idempotent.IdempotentAutoConfiguration",
      "org.outboxconnect.spring.internal.inbox.InboxAutoConfiguration",
      "org.outboxconnect.spring.internal.operations.OperationsAutoConfiguration",
      "org.outboxconnect.spring.internal.operations.ReactiveOperationsAutoConfiguration",
      "org.outboxconnect.spring.internal.producer.ProducerAutoConfiguration",
      "org.outboxconnect.spring.internal.publish.MongoPublishAutoConfiguration",
      "org.outboxconnect.spring.internal.publish.PublishAutoConfiguration",
      "org.outboxconnect.spring.internal.relay.RelayAutoConfiguration"
    })
@Import(BeanNamesAutoConfiguration.Vacate.class)
public final class BeanNamesAutoConfiguration {

  private static final String TEMPORARY = "outboxConnect.application.";
  private static final String HEALTH = "outboxHealthIndicator";

  private static final List<String> USUAL =
      List.of(
          """
          inboxConsumerRegistry inboxEventListeners inboxMetrics inboxPruning
          inboxTracing inboxTransactionRunner mongoOutbox outbox outboxClientFactoryCustomizer
          outboxUnsafeListeners outboxAsyncCalls outboxLateAppends outboxLateListeners
          outboxListedTopicsCheck outboxOutsideSends
          outboxPlainListenerFactory outboxTransactionalListenerFactory
          outboxCurrentTransaction outboxEventForwarder outboxHealthIndicator outboxHookCheck
          outboxHousekeeping outboxIdempotentCheck outboxIdempotentListeners outboxJsonCodec
          outboxMigrations outboxProducerChecks outboxProducerHooks outboxRelay outboxRelayConnection
          outboxRelayReminder outboxRelayTopics outboxShutdownOrder outboxTransactionTracker
          outboxR2dbcGuard outboxUnknownProperties outboxWriter reactiveOutbox\
          """
              .split("\\s+", -1));

  @Bean
  static Restore outboxConnectBeanNames() {
    return new Restore();
  }

  static final class Vacate implements ImportBeanDefinitionRegistrar {

    @Override
    public void registerBeanDefinitions(AnnotationMetadata unused, BeanDefinitionRegistry beans) {
      if (beans instanceof DefaultListableBeanFactory factory
          && factory.isAllowBeanDefinitionOverriding()) {
        // Rename nothing. An application that allows bean definition overriding may rely on one
        // bean replacing another bean of the same name.
        return;
      }
      for (String name : USUAL) {
        if (beans.containsBeanDefinition(name)) {
          rename(beans, name, TEMPORARY + name);
        }
      }
    }
  }

  static final class Restore implements BeanDefinitionRegistryPostProcessor, PriorityOrdered {

    @Override
    public void postProcessBeanDefinitionRegistry(BeanDefinitionRegistry beans) {
      if (beans instanceof BeanFactory factory && hasOtherHealthNamedOutbox(factory)) {
        renameOurs(beans, HEALTH);
      }
      for (String name : USUAL) {
        if (beans.containsBeanDefinition(TEMPORARY + name)) {
          renameOurs(beans, name);
          rename(beans, TEMPORARY + name, name);
        }
      }
    }

    /**
     * Whether the application has its own health indicator or contributor that would appear as
     * {@code outbox} in the health endpoint, as the starter's indicator does. Spring Boot derives
     * that name from the bean name, so beans with different names can still conflict.
     */
    private static boolean hasOtherHealthNamedOutbox(BeanFactory beans) {
      return Stream.of("outboxHealthContributor", TEMPORARY + "outbox")
          .filter(beans::containsBean)
          .flatMap(name -> Stream.ofNullable(beans.getType(name, false)))
          .flatMap(type -> ClassUtils.getAllInterfacesForClassAsSet(type).stream())
          .anyMatch(type -> type.getSimpleName().matches(".*Health(Indicator|Contributor)"));
    }

    private static void renameOurs(BeanDefinitionRegistry beans, String name) {
      if (beans.containsBeanDefinition(name)) {
        rename(beans, name, BeanNames.alternative(name));
        LogFactory.getLog(BeanNames.class)
            .info(
                "The starter's bean [%s] is named [%s] here"
                    .formatted(name, BeanNames.alternative(name)));
      }
    }

    @Override
    public int getOrder() {
      return HIGHEST_PRECEDENCE;
    }
  }

  private static void rename(BeanDefinitionRegistry beans, String from, String to) {
    BeanDefinition definition = beans.getBeanDefinition(from);
    beans.removeBeanDefinition(from);
    beans.registerBeanDefinition(to, definition);
    // If the renamed bean has @Bean methods, it is the factory bean of other beans, whose
    // definitions refer to it by name. Update these references, even for a temporary name. While
    // that name is in use, Spring evaluates conditions, and it needs the factory bean to find the
    // types of those other beans.
    Stream.of(beans.getBeanDefinitionNames())
        .map(beans::getBeanDefinition)
        .filter(made -> from.equals(made.getFactoryBeanName()))
        .forEach(made -> made.setFactoryBeanName(to));
    if (beans instanceof DefaultListableBeanFactory factory) {
      factory.clearMetadataCache();
    }
  }
}
