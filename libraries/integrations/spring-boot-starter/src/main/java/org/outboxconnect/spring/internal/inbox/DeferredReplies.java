package org.outboxconnect.spring.internal.inbox;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.spring.internal.SpringInternals;
import org.outboxconnect.spring.internal.producer.ProducerHooks;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.adapter.MessagingMessageListenerAdapter;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.messaging.Message;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Defers the reply of a {@code @SendTo} listener until the inbox transaction has committed. The
 * <i>inbox transaction</i> is the database transaction that records the consumed event in the
 * inbox. The listener runs inside that transaction.
 *
 * <p>Spring Kafka sends a reply as soon as the listener method returns. For a listener without an
 * inbox, that is safe, because the listener's own transaction has committed by then. An inbox
 * transaction, however, is still open at that moment. If it then rolled back, the reply would have
 * been sent for an event that was not applied.
 *
 * <p>A reply is not deferred if {@code outbox.kafka.topics} lists its topic. Such a reply is
 * written to the outbox, and so commits or rolls back with the inbox transaction.
 */
final class DeferredReplies implements MethodInterceptor {

  private DeferredReplies() {}

  /**
   * Replaces a listener's reply template with a proxy that defers its sends. A {@code
   * KafkaTemplate} that uses Kafka transactions is left unchanged, because its Kafka transaction
   * already commits after the database transaction.
   */
  static void install(MessagingMessageListenerAdapter<?, ?> adapter) {
    if (SpringInternals.REPLY_TEMPLATE.on(adapter) instanceof KafkaTemplate<?, ?> template
        && !template.isTransactional()) {
      ProxyFactory proxies = new ProxyFactory(template);
      proxies.setProxyTargetClass(true);
      proxies.addAdvice(new DeferredReplies());
      adapter.setReplyTemplate((KafkaTemplate<?, ?>) proxies.getProxy());
    }
  }

  @Override
  public @Nullable Object invoke(MethodInvocation call) throws Throwable {
    if (!call.getMethod().getName().equals("send")
        || goesToOutbox(call)
        || !TransactionSynchronizationManager.isSynchronizationActive()) {
      return call.proceed();
    }

    TransactionSynchronizationManager.registerSynchronization(
        new TransactionSynchronization() {
          // Send the reply in afterCompletion instead of afterCommit, because Spring skips
          // afterCommit if another synchronization's callback has thrown.
          @Override
          public void afterCompletion(int status) {
            if (status == STATUS_COMMITTED) {
              send(call);
            }
          }
        });
    // This future never completes, which is harmless because Spring Kafka ignores the result of the
    // send.
    return new CompletableFuture<>();
  }

  private static boolean goesToOutbox(MethodInvocation call) {
    Object first = call.getArguments()[0];
    Object topic =
        first instanceof Message<?> message ? message.getHeaders().get(KafkaHeaders.TOPIC) : first;
    return call.getThis() instanceof KafkaTemplate<?, ?> template
        && ProducerHooks.captures(
            template,
            topic instanceof byte[] bytes
                ? new String(bytes, UTF_8)
                : Objects.toString(topic, template.getDefaultTopic()));
  }

  private static void send(MethodInvocation call) {
    try {
      if (call.proceed() instanceof CompletableFuture<?> sent) {
        var unused = sent.whenComplete((result, failure) -> report(failure));
      }
    } catch (Throwable failure) {
      report(failure);
    }
  }

  private static void report(@Nullable Throwable failure) {
    if (failure != null) {
      LogFactory.getLog(DeferredReplies.class)
          .error(
              "An event is applied, but its @SendTo reply was not sent: %s. [Hint: publish a reply that must arrive through Outbox]"
                  .formatted(failure.getClass().getName()));
    }
  }
}
