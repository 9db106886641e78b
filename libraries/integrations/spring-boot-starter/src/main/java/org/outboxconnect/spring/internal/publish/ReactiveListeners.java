package org.outboxconnect.spring.internal.publish;

import static java.util.Objects.requireNonNullElse;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ApplicationListenerMethodAdapter;
import org.springframework.context.event.DefaultEventListenerFactory;
import org.springframework.core.KotlinDetector;
import org.springframework.core.ReactiveAdapter;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.transaction.annotation.RestrictedTransactionalEventListenerFactory;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.event.TransactionalApplicationListenerMethodAdapter;
import org.springframework.transaction.reactive.TransactionContext;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import reactor.core.publisher.Flux;

/**
 * Creates the event listeners of a reactive application, so that each of their calls has a {@link
 * ListenerCall}. Each factory comes just before the one of Spring that it extends.
 */
final class ReactiveListeners {

  private ReactiveListeners() {}

  /** Creates each {@code @EventListener} that returns a publisher or suspends. */
  static final class PlainFactory extends DefaultEventListenerFactory {
    PlainFactory() {
      setOrder(getOrder() - 1);
    }

    @Override
    public boolean supportsMethod(Method method) {
      return KotlinDetector.isSuspendingFunction(method)
          || ReactiveAdapterRegistry.getSharedInstance().getAdapter(method.getReturnType()) != null;
    }

    @Override
    public ApplicationListener<?> createApplicationListener(
        String bean, Class<?> type, Method method) {
      return new ApplicationListenerMethodAdapter(bean, type, method) {
        @Override
        public void onApplicationEvent(ApplicationEvent event) {
          Optional<TransactionSynchronizationManager> transaction = transactionOf(event);
          ListenerCall call =
              transaction.isPresent() ? new ListenerCall(getOrder(), null) : ListenerCall.DETACHED;
          transaction.ifPresent(open -> open.registerSynchronization(call));
          call.invoke(() -> super.onApplicationEvent(event));
        }

        @Override
        protected void handleResult(Object result) {
          handle(result, super::handleResult);
        }
      };
    }
  }

  /** Creates each {@code @TransactionalEventListener}. */
  static final class TransactionalFactory extends RestrictedTransactionalEventListenerFactory {
    TransactionalFactory() {
      setOrder(getOrder() - 1);
    }

    @Override
    public ApplicationListener<?> createApplicationListener(
        String bean, Class<?> type, Method method) {
      var unusedButChecked = super.createApplicationListener(bean, type, method);
      return new Transactional(bean, type, method);
    }
  }

  private static final class Transactional extends TransactionalApplicationListenerMethodAdapter {
    private final List<SynchronizationCallback> callbacks = new CopyOnWriteArrayList<>();

    Transactional(String bean, Class<?> type, Method method) {
      super(bean, type, method);
    }

    @Override
    public void addCallback(SynchronizationCallback callback) {
      super.addCallback(callback);
      callbacks.add(callback);
    }

    @Override
    public void onApplicationEvent(ApplicationEvent event) {
      transactionOf(event)
          .filter(_ -> getTransactionPhase() == TransactionPhase.BEFORE_COMMIT)
          .ifPresentOrElse(
              open -> open.registerSynchronization(new ListenerCall(getOrder(), () -> call(event))),
              () -> ListenerCall.DETACHED.invoke(() -> super.onApplicationEvent(event)));
    }

    private void call(ApplicationEvent event) {
      callbacks.forEach(callback -> callback.preProcessEvent(event));
      try {
        processEvent(event);
      } catch (RuntimeException | Error e) {
        callbacks.forEach(callback -> callback.postProcessEvent(event, e));
        throw e;
      }
      callbacks.forEach(callback -> callback.postProcessEvent(event, null));
    }

    @Override
    protected void handleResult(Object result) {
      handle(result, super::handleResult);
    }
  }

  /** Returns the open transaction of an event from a {@code TransactionalEventPublisher}. */
  private static Optional<TransactionSynchronizationManager> transactionOf(ApplicationEvent event) {
    return event.getSource() instanceof TransactionContext context
        ? Optional.of(new TransactionSynchronizationManager(context))
            .filter(each -> each.isSynchronizationActive() && each.isActualTransactionActive())
        : Optional.empty();
  }

  /**
   * Gives a reactive result the current call as its context.
   *
   * @param spring subscribes to a reactive result, and publishes any other result as an event
   */
  private static void handle(Object result, Consumer<Object> spring) {
    ReactiveAdapter adapter =
        ReactiveAdapterRegistry.getSharedInstance().getAdapter(result.getClass());
    if (adapter == null || result instanceof CompletionStage) {
      spring.accept(result);
      return;
    }
    ListenerCall call = requireNonNullElse(ListenerCall.current(), ListenerCall.DETACHED);
    Flux<Object> work =
        Flux.from(adapter.toPublisher(result))
            .contextWrite(context -> context.put(ListenerCall.class, call));
    if (!call.await(work.doOnNext(spring))) {
      spring.accept(work);
    }
  }
}
