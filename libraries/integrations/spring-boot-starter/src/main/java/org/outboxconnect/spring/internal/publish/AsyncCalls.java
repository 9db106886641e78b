package org.outboxconnect.spring.internal.publish;

import java.util.List;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.scheduling.annotation.AsyncAnnotationAdvisor;

/**
 * Tells the thread of an {@code @Async} method whether a transaction has called that method. A send
 * on that thread cannot commit together with the caller's changes, even if the method has a
 * transaction of its own.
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

  private record Call(Thread thread, Caller caller) {}

  private static final String ATTRIBUTE = Call.class.getName();
  private static final ThreadLocal<Caller> CALLER = ThreadLocal.withInitial(() -> Caller.UNRELATED);

  static Caller caller() {
    return CALLER.get();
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
    ((ProxyMethodInvocation) invocation)
        .setUserAttribute(ATTRIBUTE, new Call(Thread.currentThread(), stateOfThisThread()));
    return invocation.proceed();
  }

  private static Caller stateOfThisThread() {
    if (TransactionTracker.hasJustEnded()) {
      return Caller.AFTER_TRANSACTION;
    } else if (TransactionTracker.all().limit(1).anyMatch(each -> !each.execution.isReadOnly())) {
      return Caller.IN_TRANSACTION;
    }
    return caller();
  }

  private static @Nullable Object onNewThread(MethodInvocation invocation) throws Throwable {
    Caller outer = caller();
    // An executor may run the method on the calling thread, where it joins the transaction.
    if (((ProxyMethodInvocation) invocation).getUserAttribute(ATTRIBUTE) instanceof Call call
        && !call.thread.equals(Thread.currentThread())) {
      CALLER.set(call.caller);
    }
    try {
      return invocation.proceed();
    } finally {
      CALLER.set(outer);
    }
  }
}
