package org.outboxconnect.spring.internal.publish;

import java.util.List;
import java.util.function.Predicate;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.internal.FollowUps;
import org.springframework.aop.Advisor;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.scheduling.annotation.AsyncAnnotationAdvisor;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Tells the thread of an {@code @Async} method whether a transaction has called that method. A send
 * on that thread cannot commit together with the caller's changes, even if the method has a
 * transaction of its own. The thread also drops its {@link FollowUps} if its caller does.
 *
 * <p>This class puts one interceptor before Spring's switch of threads, and one after it. It
 * therefore works with any executor.
 */
final class AsyncCalls implements BeanPostProcessor {

  /** What the caller of the current {@code @Async} method was doing. */
  enum Caller {
    /** It had no writable transaction, or this thread runs no such method. */
    UNRELATED,
    /** It was in a writable transaction, which may still roll back. */
    IN_TRANSACTION,
    /** It was a callback after a commit or rollback. */
    AFTER_TRANSACTION
  }

  /**
   * A call of an {@code @Async} method.
   *
   * @param handover takes the method's events, if they belong to the caller's transaction
   */
  private record Call(Thread thread, Caller caller, @Nullable Predicate<Runnable> handover) {}

  private static final String ATTRIBUTE = Call.class.getName();
  private static final String FOLLOW_UPS = FollowUps.class.getName();
  private static final ThreadLocal<Call> CALL =
      ThreadLocal.withInitial(() -> new Call(Thread.currentThread(), Caller.UNRELATED, null));

  static Caller caller() {
    return CALL.get().caller;
  }

  /** Leaves a write to the caller's transaction, and returns false if this thread must run it. */
  static boolean handOver(Runnable write) {
    Predicate<Runnable> handover = CALL.get().handover;
    return handover != null && handover.test(write);
  }

  /**
   * Ends the handover when the method commits a transaction of its own. Its later events may
   * announce that commit, so the caller's rollback must not discard them.
   */
  static void noteOwnCommit() {
    Call call = CALL.get();
    if (call.handover != null) {
      CALL.set(new Call(call.thread, call.caller, null));
    }
  }

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    if (bean instanceof Advised proxy && !proxy.isFrozen()) {
      List<Advisor> advisors = List.of(proxy.getAdvisors());
      for (int index = advisors.size() - 1; index >= 0; index--) {
        if (advisors.get(index) instanceof AsyncAnnotationAdvisor async) {
          proxy.addAdvisor(index + 1, beside(async, AsyncCalls::onNewThread));
          proxy.addAdvisor(index, beside(async, AsyncCalls::onCallingThread));
        }
      }
    }
    return bean;
  }

  private static Advisor beside(AsyncAnnotationAdvisor async, MethodInterceptor interceptor) {
    return new DefaultPointcutAdvisor(async.getPointcut(), interceptor);
  }

  private static @Nullable Object onCallingThread(MethodInvocation invocation) throws Throwable {
    ProxyMethodInvocation shared = (ProxyMethodInvocation) invocation;
    shared.setUserAttribute(ATTRIBUTE, callFromThisThread());
    shared.setUserAttribute(FOLLOW_UPS, FollowUps.current());
    return invocation.proceed();
  }

  private static Call callFromThisThread() {
    Thread thread = Thread.currentThread();
    Tracked innermost = TransactionTracker.innermost(_ -> true).orElse(null);
    if (innermost != null && !innermost.isOpen()) {
      return new Call(thread, Caller.AFTER_TRANSACTION, null);
    } else if (innermost != null && !innermost.execution.isReadOnly()) {
      boolean isSuspended = !TransactionSynchronizationManager.isActualTransactionActive();
      return new Call(
          thread, Caller.IN_TRANSACTION, isSuspended ? null : innermost.asyncWrites.newCall());
    }
    return new Call(thread, caller(), CALL.get().handover);
  }

  private static @Nullable Object onNewThread(MethodInvocation invocation) throws Throwable {
    ProxyMethodInvocation shared = (ProxyMethodInvocation) invocation;
    // An executor may run the method on the calling thread, where it joins the transaction.
    if (!(shared.getUserAttribute(ATTRIBUTE) instanceof Call call)
        || call.thread.equals(Thread.currentThread())) {
      return invocation.proceed();
    }
    Call outer = CALL.get();
    FollowUps outerFollowUps = FollowUps.current();
    CALL.set(call);
    FollowUps.setCurrent((FollowUps) shared.getUserAttribute(FOLLOW_UPS));
    try {
      return invocation.proceed();
    } finally {
      CALL.set(outer);
      FollowUps.setCurrent(outerFollowUps);
    }
  }
}
