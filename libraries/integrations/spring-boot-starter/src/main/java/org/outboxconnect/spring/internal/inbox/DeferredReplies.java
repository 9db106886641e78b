package org.outboxconnect.spring.internal.inbox;

import java.util.concurrent.CompletableFuture;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.adapter.MessagingMessageListenerAdapter;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Sends the reply of a {@code @SendTo} method after the inbox transaction has committed. Spring
 * Kafka sends it when the method returns, and a listener's own transaction has committed by then.
 */
final class DeferredReplies implements MethodInterceptor {

  private DeferredReplies() {}

  /** A transactional template already commits after the database. */
  static void install(MessagingMessageListenerAdapter<?, ?> adapter) {
    if (new DirectFieldAccessor(adapter).getPropertyValue("replyTemplate")
            instanceof KafkaTemplate<?, ?> template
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
        || !TransactionSynchronizationManager.isSynchronizationActive()) {
      return call.proceed();
    }

    TransactionSynchronizationManager.registerSynchronization(
        new TransactionSynchronization() {
          @Override
          public void afterCompletion(int status) { // also if another callback throws
            if (status == STATUS_COMMITTED) {
              send(call);
            }
          }
        });
    return new CompletableFuture<>(); // Spring Kafka ignores it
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
