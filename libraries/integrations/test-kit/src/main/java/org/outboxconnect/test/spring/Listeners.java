package org.outboxconnect.test.spring;

import static java.util.Objects.requireNonNull;

import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.client.consumer.MessageContext;
import org.outboxconnect.client.consumer.MessageHandler;
import org.outboxconnect.spring.internal.BeanNames;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.test.util.ReflectionTestUtils;

/**
 * Finds the application's inbox consumers in the Spring Boot starter's registry. It uses
 * reflection, because that registry is not public API.
 */
final class Listeners {

  record Consumer(
      String name,
      Set<?> topics,
      MessageHandler handler,
      Predicate<InboxMessage> filter,
      @Nullable MessageContext context) {}

  private Listeners() {}

  static List<Consumer> of(BeanFactory beans) {
    Object registry = beans.getBean(BeanNames.of("inboxConsumerRegistry", beans));
    List<?> subscriptions = (List<?>) call(registry, "subscriptions");
    return subscriptions.stream().map(each -> consumer(registry, each)).toList();
  }

  private static Consumer consumer(Object registry, Object subscription) {
    return new Consumer(
        (String) call(subscription, "name"),
        (Set<?>) call(subscription, "topics"),
        (MessageHandler) call(subscription, "handler"),
        message -> (Boolean) call(call(subscription, "dispatch"), "handles", message),
        ReflectionTestUtils.invokeMethod(registry, "context", subscription));
  }

  private static Object call(Object target, String method, Object... arguments) {
    return requireNonNull(ReflectionTestUtils.invokeMethod(target, method, arguments));
  }
}
