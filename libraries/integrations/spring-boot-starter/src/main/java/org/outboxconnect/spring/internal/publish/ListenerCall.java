package org.outboxconnect.spring.internal.publish;

import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.springframework.core.Ordered;
import org.springframework.transaction.TransactionException;
import org.springframework.transaction.reactive.TransactionSynchronization;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * One call of an event listener, whose work Spring would run without the reactive transaction, and
 * whose failure it would only log. {@link R2dbcOutbox} finds this object on the thread or in the
 * subscriber's context, and lets it decide when the listener's events are written.
 */
final class ListenerCall implements TransactionSynchronization, Ordered {
  private static final ThreadLocal<@Nullable ListenerCall> CURRENT = new ThreadLocal<>();

  /** Stands for each call that has no open transaction, so its events are stored at once. */
  static final ListenerCall DETACHED = new ListenerCall(LOWEST_PRECEDENCE, null);

  static {
    DETACHED.handover.close(false);
    var _ = DETACHED.handover.poll();
  }

  private final Handover<Mono<?>> handover = new Handover<>();
  private final int order;
  private final @Nullable Runnable listener;
  private Mono<Void> result = Mono.empty();
  private volatile Step step = Step.WAITING;

  private enum Step {
    WAITING,
    /** The transaction is calling the listener, and will subscribe to its result. */
    CALLING,
    CALLED
  }

  /**
   * Creates a call, which the caller registers with the event's transaction.
   *
   * @param listener calls a BEFORE_COMMIT listener; null if Spring calls the listener at once
   */
  ListenerCall(int order, @Nullable Runnable listener) {
    this.order = order;
    this.listener = listener;
  }

  static @Nullable ListenerCall current() {
    return CURRENT.get();
  }

  static void setCurrent(@Nullable ListenerCall call) {
    CURRENT.set(call);
  }

  /** Runs the listener's method with this call as the thread's current one. */
  void invoke(Runnable method) {
    ListenerCall outer = current();
    setCurrent(this);
    try {
      method.run();
    } finally {
      setCurrent(outer);
    }
  }

  /** Makes the commit wait for a BEFORE_COMMIT listener's result, and returns whether it will. */
  boolean await(Flux<?> work) {
    if (step == Step.CALLING) {
      result = work.then();
    }
    return step == Step.CALLING;
  }

  /** Leaves a write to the transaction, or returns it if the transaction has committed. */
  Mono<?> store(Mono<?> write) {
    return handover.offer(write) ? Mono.empty() : write;
  }

  @Override
  public int getOrder() {
    return order;
  }

  /**
   * Runs all calls of the transaction, including those that they cause, which Spring would skip. A
   * failure becomes an exception for which Spring rolls back.
   */
  @Override
  public Mono<Void> beforeCommit(boolean readOnly) {
    return Mono.defer(() -> step == Step.WAITING ? runWaiting(0) : Mono.empty())
        .onErrorMap(
            e -> e instanceof TransactionException || !(e instanceof RuntimeException),
            e -> new IllegalStateException("A listener has failed: " + e.getMessage(), e));
  }

  private static Mono<Void> runWaiting(int round) {
    return TransactionSynchronizationManager.forCurrentTransaction()
        .flatMap(transaction -> {
          List<ListenerCall> due =
              transaction.getSynchronizations().stream()
                  .filter(each -> each instanceof ListenerCall call && call.step == Step.WAITING)
                  .map(ListenerCall.class::cast)
                  .toList();
          if (due.isEmpty()) {
            return Mono.empty();
          }
          BeforeCommitListeners.requireEnd(round);
          return Flux.fromIterable(due).concatMap(ListenerCall::run).then(runWaiting(round + 1));
        });
  }

  private Mono<Void> run() {
    if (listener != null) {
      step = Step.CALLING;
      invoke(listener);
    }
    step = Step.CALLED;
    return result.then(writeHandedOver(write -> write));
  }

  @Override
  public Mono<Void> afterCompletion(int status) {
    return Mono.fromRunnable(() -> handover.close(status == STATUS_ROLLED_BACK))
        .then(writeHandedOver(write -> write.doOnError(Handover::reportLoss).onErrorComplete()));
  }

  private Mono<Void> writeHandedOver(UnaryOperator<Mono<?>> runner) {
    return Mono.defer(
            () -> {
              Mono<?> write = handover.poll();
              return write == null ? Mono.just(false) : runner.apply(write).thenReturn(true);
            })
        .repeat()
        .takeWhile(hasWritten -> hasWritten)
        .then();
  }
}
