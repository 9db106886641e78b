package org.outboxconnect.spring.internal.inbox;

import static java.util.Objects.requireNonNullElse;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.apache.commons.logging.LogFactory;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Async;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.interceptor.DefaultTransactionAttribute;
import org.springframework.transaction.interceptor.RollbackRuleAttribute;
import org.springframework.transaction.interceptor.RuleBasedTransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttribute;

/**
 * The attributes that a listener's {@code @Transactional} requests. The starter uses these
 * attributes to begin the <i>inbox transaction</i>, in which it records the event in the inbox. The
 * listener then joins that transaction.
 *
 * @param manager the qualifier of the transaction manager; empty for the application's primary
 *     transaction manager
 * @param isDeclared false if no {@code @Transactional} applies to the listener method
 */
record ListenerTransaction(
    String manager,
    int isolation,
    int timeout,
    List<String> labels,
    List<RollbackRuleAttribute> rollbackRules,
    boolean isDeclared) {

  static final ListenerTransaction UNDECLARED =
      new ListenerTransaction(
          "",
          TransactionDefinition.ISOLATION_DEFAULT,
          TransactionDefinition.TIMEOUT_DEFAULT,
          List.of(),
          List.of(),
          false);

  private static final Set<Integer> JOINING =
      Set.of(
          TransactionDefinition.PROPAGATION_REQUIRED,
          TransactionDefinition.PROPAGATION_SUPPORTS,
          TransactionDefinition.PROPAGATION_MANDATORY,
          TransactionDefinition.PROPAGATION_NESTED);

  /**
   * Reads a method's annotations, and refuses those that the inbox transaction cannot honour.
   *
   * @param refuse creates the exception for an invalid method; its argument describes the problem,
   *     and completes a sentence that begins with the method's name
   */
  static ListenerTransaction of(
      Method method,
      Class<?> beanClass,
      UnaryOperator<String> placeholders,
      Function<String, RuntimeException> refuse) {
    if (AnnotatedElementUtils.hasAnnotation(method, Async.class)
        || AnnotatedElementUtils.hasAnnotation(beanClass, Async.class)) {
      throw refuse.apply(
          "is @Async, so it would run outside the inbox transaction. [Hint: remove @Async]");
    }
    AnnotationTransactionAttributeSource source = new AnnotationTransactionAttributeSource(false);
    source.setEmbeddedValueResolver(placeholders::apply);
    TransactionAttribute attribute = source.getTransactionAttribute(method, beanClass);
    if (attribute == null) {
      return UNDECLARED;
    } else if (!joins(attribute)) {
      throw refuse.apply(
          "does not join the inbox transaction, so a retry could apply an event twice. [Hint: use the default propagation of @Transactional]");
    } else if (attribute.isReadOnly()) {
      throw refuse.apply(
          "is read-only, but its transaction writes the inbox row. [Hint: put @Transactional without readOnly on the method]");
    }
    return new ListenerTransaction(
        requireNonNullElse(attribute.getQualifier(), ""),
        attribute.getIsolationLevel(),
        attribute.getTimeout(),
        List.copyOf(attribute.getLabels()),
        attribute instanceof RuleBasedTransactionAttribute rules
            ? List.copyOf(rules.getRollbackRules())
            : List.of(),
        true);
  }

  static boolean joins(TransactionDefinition definition) {
    return JOINING.contains(definition.getPropagationBehavior());
  }

  /**
   * Whether both transactions have the same isolation level, timeout and labels. Their transaction
   * managers are not compared.
   */
  boolean beginsLike(ListenerTransaction other) {
    return isolation == other.isolation && timeout == other.timeout && labels.equals(other.labels);
  }

  TransactionDefinition definition() {
    DefaultTransactionAttribute definition =
        new DefaultTransactionAttribute(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
    definition.setIsolationLevel(isolation);
    definition.setTimeout(timeout);
    definition.setLabels(labels);
    return definition;
  }

  /**
   * Whether the transaction commits although the listener method has thrown this exception. It
   * commits only if {@code noRollbackFor} names the exception, and the event then counts as
   * applied. Any other exception rolls the transaction back, because the event will be retried.
   * Unlike Spring's default, this also applies to checked exceptions.
   */
  boolean commitsAfter(Throwable thrown, Object event) {
    List<RollbackRuleAttribute> rules = new ArrayList<>(rollbackRules);
    rules.add(new RollbackRuleAttribute(Throwable.class));
    if (new RuleBasedTransactionAttribute(TransactionDefinition.PROPAGATION_REQUIRED, rules)
        .rollbackOn(thrown)) {
      return false;
    }
    LogFactory.getLog(ListenerTransaction.class)
        .warn(
            "The listener of event [%s] threw %s. Its noRollbackFor names that exception, so the event counts as applied unless its transaction fails otherwise"
                .formatted(event, thrown.getClass().getName()));
    return true;
  }
}
