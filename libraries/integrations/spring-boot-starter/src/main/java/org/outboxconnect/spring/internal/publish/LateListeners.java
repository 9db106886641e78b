package org.outboxconnect.spring.internal.publish;

import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.context.support.AbstractApplicationContext;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.event.TransactionalApplicationListener;
import org.springframework.transaction.event.TransactionalApplicationListener.SynchronizationCallback;

/**
 * Notes that a thread runs a {@code @TransactionalEventListener} whose transaction has ended.
 * {@link R2dbcOutbox} cannot see that by itself, because Spring subscribes to the result of such a
 * listener without the transaction's context.
 */
final class LateListeners
    implements ApplicationListener<ContextRefreshedEvent>, SynchronizationCallback {

  @Override
  public void onApplicationEvent(ContextRefreshedEvent event) {
    if (event.getApplicationContext() instanceof AbstractApplicationContext context) {
      for (ApplicationListener<?> each : context.getApplicationListeners()) {
        if (each instanceof TransactionalApplicationListener<?> listener
            && listener.getTransactionPhase() != TransactionPhase.BEFORE_COMMIT) {
          listener.addCallback(this);
        }
      }
    }
  }

  @Override
  public void preProcessEvent(ApplicationEvent event) {
    ListenerCall.setCurrent(ListenerCall.DETACHED);
  }

  @Override
  public void postProcessEvent(ApplicationEvent event, @Nullable Throwable failure) {
    ListenerCall.setCurrent(null);
  }
}
