package org.outboxconnect.spring.internal.idempotent;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.spring.Idempotent;
import org.outboxconnect.spring.internal.IdText;
import org.outboxconnect.spring.internal.ReactiveWork;
import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.annotation.BeanFactoryAnnotationUtils;
import org.springframework.context.expression.MethodBasedEvaluationContext;
import org.springframework.core.DefaultParameterNameDiscoverer;
import org.springframework.core.KotlinDetector;
import org.springframework.core.ParameterNameDiscoverer;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.expression.Expression;
import org.springframework.expression.ParseException;
import org.springframework.expression.spel.standard.SpelExpressionParser;
import org.springframework.kafka.annotation.KafkaHandler;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.messaging.Message;
import org.springframework.messaging.handler.annotation.SendTo;
import org.springframework.scheduling.annotation.Async;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.interceptor.NoRollbackRuleAttribute;
import org.springframework.transaction.interceptor.RuleBasedTransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

/**
 * A validated {@link Idempotent} method. The constructor refuses a method that is declared in such
 * a way that its work for a record could be lost or done twice.
 */
final class IdempotentMethod {
  private static final ParameterNameDiscoverer NAMES = new DefaultParameterNameDiscoverer();
  private static final Pattern VARIABLE = Pattern.compile("'[^']*'|#(\\w+)");

  private static final Set<Integer> WITHOUT_TRANSACTION =
      Set.of(
          TransactionDefinition.PROPAGATION_SUPPORTS,
          TransactionDefinition.PROPAGATION_NOT_SUPPORTED,
          TransactionDefinition.PROPAGATION_NEVER);

  final Method method;
  final Class<?> beanClass;
  final Idempotent annotation;
  private final @Nullable Expression id;
  private final @Nullable String managerName;
  private final @Nullable TransactionManager defaultManager;

  IdempotentMethod(Object bean, Method method, Idempotent annotation) {
    this.method = method;
    this.beanClass = AopUtils.getTargetClass(bean);
    this.annotation = annotation;
    requireListener();
    requireSynchronous();
    TransactionInterceptor interceptor =
        Stream.of(bean instanceof Advised proxy ? proxy.getAdvisors() : new Advisor[0])
            .map(Advisor::getAdvice)
            .filter(TransactionInterceptor.class::isInstance)
            .map(TransactionInterceptor.class::cast)
            .findFirst()
            .orElse(null);
    this.managerName = requireTransaction(interceptor).getQualifier();
    this.defaultManager = interceptor == null ? null : interceptor.getTransactionManager();
    this.id = annotation.id().isEmpty() ? null : parseId();
  }

  private void requireListener() {
    MergedAnnotations all = MergedAnnotations.from(method, SearchStrategy.TYPE_HIERARCHY);
    if (!all.isPresent(KafkaListener.class) && !all.isPresent(KafkaHandler.class)) {
      throw refusal(
          "is not a listener. [Hint: put @Idempotent on the @KafkaListener or @KafkaHandler method]");
    } else if ((method.getModifiers() & (Modifier.PRIVATE | Modifier.FINAL | Modifier.STATIC))
        != 0) {
      throw refusal("cannot be intercepted. [Hint: make it public, and neither final nor static]");
    }
  }

  /**
   * Whether the method has a listener container. It is false for a {@code @KafkaHandler} whose
   * class has no {@code @KafkaListener}.
   */
  boolean hasContainer() {
    return Stream.of(method, beanClass)
        .anyMatch(each ->
            MergedAnnotations.from(each, SearchStrategy.TYPE_HIERARCHY)
                .isPresent(KafkaListener.class));
  }

  private void requireSynchronous() {
    Class<?> result = method.getReturnType();
    if (AnnotatedElementUtils.hasAnnotation(method, Async.class)
        || AnnotatedElementUtils.hasAnnotation(beanClass, Async.class)
        || KotlinDetector.isSuspendingFunction(method)
        || Future.class.isAssignableFrom(result)
        || CompletionStage.class.isAssignableFrom(result)
        || ReactiveAdapterRegistry.getSharedInstance().getAdapter(result) != null) {
      throw refusal(
          "is asynchronous, so its work would outlive the transaction. " + ReactiveWork.HINT);
    } else if (AnnotatedElementUtils.hasAnnotation(method, SendTo.class)
        || (result != void.class && AnnotatedElementUtils.hasAnnotation(beanClass, SendTo.class))
        || Message.class.isAssignableFrom(result)) {
      throw refusal(
          "has a reply, which a crash after the commit would lose. [Hint: remove @SendTo, send with a KafkaTemplate in the method, and list that topic in outbox.kafka.topics]");
    } else if (result.isPrimitive() && result != void.class) {
      throw refusal("has no result for a duplicate. [Hint: return void]");
    }
  }

  private TransactionAttribute requireTransaction(@Nullable TransactionInterceptor interceptor) {
    TransactionAttribute attribute =
        interceptor == null || interceptor.getTransactionAttributeSource() == null
            ? null
            : interceptor
                .getTransactionAttributeSource()
                .getTransactionAttribute(method, beanClass);
    if (attribute == null
        || attribute.isReadOnly()
        || WITHOUT_TRANSACTION.contains(attribute.getPropagationBehavior())) {
      throw refusal(
          "has no writable transaction for its inbox row. [Hint: add @Transactional without readOnly, with the isolation that its services need; with MongoDB, also declare a MongoTransactionManager bean; in a child context, also @EnableTransactionManagement]");
    } else if (attribute instanceof RuleBasedTransactionAttribute rules
        && rules.getRollbackRules().stream().anyMatch(NoRollbackRuleAttribute.class::isInstance)) {
      throw refusal(
          "has noRollbackFor, so the retry of a failed record would be skipped. [Hint: remove it, and catch that exception in the method]");
    }
    return attribute;
  }

  private Expression parseId() {
    String[] discovered = NAMES.getParameterNames(method);
    List<String> names = discovered == null ? List.of() : List.of(discovered);
    VARIABLE
        .matcher(annotation.id())
        .results()
        .map(found -> found.group(1))
        .filter(name -> name != null && !names.contains(name) && !name.matches("[ap]\\d+|this"))
        .findFirst()
        .ifPresent(name -> {
          throw refusal(
              "has no parameter #%s for its id. [Hint: use one of %s, or #p0 for the first]"
                  .formatted(name, names));
        });
    if (!annotation.id().contains("#")) {
      throw refusal(
          "has an id without a parameter, so all records would be duplicates. [Hint: write it as in #order.id]");
    }
    try {
      return new SpelExpressionParser().parseExpression(annotation.id());
    } catch (ParseException e) {
      throw refusal(
          "has an invalid id: %s. [Hint: write it as in #order.id]"
              .formatted(e.getSimpleMessage()));
    }
  }

  /**
   * Refuses a batch listener method unless it takes the batch's records, and any headers, as {@code
   * List} parameters. Duplicates have to be removed from the batch before the method is called, and
   * they can be removed only from lists.
   */
  void requireLists() {
    List<Class<?>> types = List.of(method.getParameterTypes());
    if (types.stream()
            .noneMatch(
                type -> Iterable.class.isAssignableFrom(type) && type.isAssignableFrom(List.class))
        || types.stream().anyMatch(Class::isArray)
        || types.stream()
            .anyMatch(type ->
                Stream.of(ConsumerRecords.class, Message.class, Map.class, Set.class)
                    .anyMatch(whole -> whole.isAssignableFrom(type)))) {
      throw refusal(
          "takes its batch in a form from which duplicates cannot be removed. [Hint: take a List of payloads, messages or ConsumerRecords, and each header as a List]");
    }
  }

  TransactionManager manager(BeanFactory beans) {
    if (StringUtils.hasText(managerName)) {
      return BeanFactoryAnnotationUtils.qualifiedBeanOfType(
          beans, TransactionManager.class, managerName);
    }
    TransactionManager manager =
        defaultManager == null
            ? beans.getBeanProvider(TransactionManager.class).getIfUnique()
            : defaultManager;
    if (manager == null) {
      throw refusal(
          "has no single transaction manager. [Hint: name the database's manager bean in its @Transactional]");
    }
    return manager;
  }

  /**
   * Evaluates {@link Idempotent#id} for the arguments; null if the method declares no expression.
   */
  @Nullable String idOf(@Nullable Object[] arguments) {
    if (id == null) {
      return null;
    }
    String text =
        IdText.of(
            id.getValue(
                new MethodBasedEvaluationContext(
                    method, method, Arrays.copyOf(arguments, arguments.length), NAMES)),
            () -> "The id of " + this);
    if (text.isBlank()) {
      throw refusal("has a blank id for this record. [Hint: use a value that is always set]");
    }
    return text;
  }

  IllegalStateException refusal(String problem) {
    return new IllegalStateException(this + " " + problem);
  }

  @Override
  public String toString() {
    return "@Idempotent method [%s]"
        .formatted(ClassUtils.getQualifiedMethodName(method, beanClass));
  }
}
