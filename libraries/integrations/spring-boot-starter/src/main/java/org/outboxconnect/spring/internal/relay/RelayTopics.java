package org.outboxconnect.spring.internal.relay;

import java.util.ArrayList;
import java.util.List;
import org.outboxconnect.contract.internal.ExplicitTopics;
import org.outboxconnect.contract.internal.Topics;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.spring.AggregateEvent;
import org.outboxconnect.spring.internal.EventClass;
import org.outboxconnect.spring.internal.KafkaSendProperties;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.ClassPathScanningCandidateComponentProvider;
import org.springframework.core.type.filter.AnnotationTypeFilter;
import org.springframework.util.ClassUtils;

/**
 * The embedded relay's setting {@code explicit.topics}. It lists the topics that an event may name
 * explicitly, instead of using the topic of its aggregate type.
 */
public record RelayTopics(ExplicitTopics topics) {

  /**
   * Collects the topics from {@code outbox.kafka.topics} and from {@code explicit.topics} in {@code
   * outbox.relay.properties}. It adds the topics that are named by the {@code @AggregateEvent}
   * classes in the application's packages.
   */
  static RelayTopics derive(
      KafkaSendProperties sends, RelayProperties relay, ApplicationContext context) {
    List<String> topics = new ArrayList<>(sends.topics());
    topics.addAll(ConnectorModel.split(relay.properties().getOrDefault(ExplicitTopics.KEY, "")));
    ClassPathScanningCandidateComponentProvider scanner =
        new ClassPathScanningCandidateComponentProvider(false, context.getEnvironment());
    scanner.setResourceLoader(context);
    scanner.addIncludeFilter(new AnnotationTypeFilter(AggregateEvent.class, true, true));
    for (String name :
        AutoConfigurationPackages.has(context)
            ? AutoConfigurationPackages.get(context)
            : List.<String>of()) {
      for (BeanDefinition found : scanner.findCandidateComponents(name)) {
        try {
          EventClass.of(
                  ClassUtils.resolveClassName(
                      String.valueOf(found.getBeanClassName()), context.getClassLoader()))
              .flatMap(event -> event.topic(context))
              .filter(Topics::isLegal)
              .ifPresent(topics::add);
        } catch (IllegalArgumentException unresolved) {
          // The class's topic has a placeholder that cannot be resolved. Skip the class, because it
          // may belong to another Spring profile. If the application does publish such an event,
          // that call fails and reports the unresolved placeholder.
        }
      }
    }
    return new RelayTopics(new ExplicitTopics(topics));
  }
}
