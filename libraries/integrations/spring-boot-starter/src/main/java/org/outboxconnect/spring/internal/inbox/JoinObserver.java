package org.outboxconnect.spring.internal.inbox;

import static java.util.Objects.requireNonNullElse;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.spring.internal.DataSources;
import org.outboxconnect.spring.internal.SpringInternals;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.annotation.BeanFactoryAnnotationUtils;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttributeSource;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.transaction.support.TransactionOperations;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Reports to the {@link ListenerGuard} which database and isolation level a transactional method or
 * a transaction template requests. An inbox listener runs in a transaction that the starter has
 * already begun, and the methods and templates that the listener calls join that transaction. The
 * guard fails the listener if that transaction cannot provide the requested database or isolation
 * level.
 *
 * <p>Spring has no callback for joining a transaction, so this class observes the requests by
 * wrapping two kinds of objects. For transactional methods, it wraps the <i>attribute source</i> of
 * each transaction interceptor. An interceptor asks that source for a method's transaction
 * settings. For transaction templates, it wraps the template's transaction manager.
 *
 * <p>Spring's setting {@code validateExistingTransaction} is not an alternative, because it would
 * affect the application's other transactions too.
 */
final class JoinObserver implements BeanPostProcessor {

  private static final String REPOSITORY_FACTORY =
      "org.springframework.data.repository.core.support.RepositoryFactoryInformation";

  private final ConfigurableBeanFactory beans;
  private final ListenerGuard guard;
  private final DataSource primary;

  private JoinObserver(ConfigurableBeanFactory beans, ListenerGuard guard, DataSource primary) {
    this.beans = beans;
    this.guard = guard;
    this.primary = primary;
  }

  /**
   * Starts observing the existing beans and all beans that are created later. It is called only if
   * the application has inbox listeners.
   */
  static void install(ConfigurableBeanFactory beans, ListenerGuard guard, DataSource primary) {
    SpringInternals.MANAGER_NAME.verify();
    verify(new TransactionInterceptor());
    JoinObserver observer = new JoinObserver(beans, guard, primary);
    beans.addBeanPostProcessor(observer);
    for (String name : beans.getSingletonNames()) {
      Object bean = beans.getSingleton(name);
      if (bean != null) {
        observer.inspect(isRepositoryFactory(bean) ? beans.getBean(name) : bean);
      }
    }
  }

  /**
   * Checks that a transaction interceptor asks its {@code TransactionAttributeSource} at each call,
   * even if that source has been replaced. This observer relies on that, because it sees the calls
   * by replacing the source with a wrapper.
   */
  static void verify(TransactionInterceptor interceptor) {
    ProxyFactory proxies = new ProxyFactory((Runnable) () -> {});
    proxies.addAdvice(interceptor);
    Runnable proxy = (Runnable) proxies.getProxy();
    proxy.run();
    AtomicInteger asked = new AtomicInteger();
    interceptor.setTransactionAttributeSource((method, type) -> {
      asked.incrementAndGet();
      return null;
    });
    proxy.run();
    proxy.run();
    if (asked.get() < 2) {
      throw SpringInternals.broken("TransactionInterceptor.setTransactionAttributeSource");
    }
  }

  /**
   * Whether the bean is a Spring Data repository factory. For such a factory bean, {@link #install}
   * requests and inspects the repository that the bean produces. It does not request the products
   * of other factory beans, because the request might create an object that does not exist yet.
   */
  private static boolean isRepositoryFactory(Object bean) {
    return ClassUtils.getAllInterfacesAsSet(bean).stream()
        .anyMatch(type -> type.getName().equals(REPOSITORY_FACTORY));
  }

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    inspect(bean);
    return bean;
  }

  /**
   * Observes a bean and, if it is a proxy, its interceptors and its target. The interceptors must
   * be taken from the proxy, because a Spring Data repository has a transaction interceptor of its
   * own, which is not a bean.
   */
  private void inspect(Object bean) {
    if (bean instanceof Advised proxy) {
      Stream.of(proxy.getAdvisors()).forEach(advisor -> observe(advisor.getAdvice()));
      Optional.ofNullable(AopProxyUtils.getSingletonTarget(bean)).ifPresent(this::inspect);
    } else {
      inspectTarget(bean);
    }
  }

  /**
   * Observes an object and the transaction templates in its fields. The fields are searched because
   * a service usually creates its template in its constructor, so the template is not a bean.
   */
  private void inspectTarget(Object target) {
    observe(target);
    try {
      ReflectionUtils.doWithFields(
          target.getClass(),
          field -> {
            ReflectionUtils.makeAccessible(field);
            observe(field.get(target));
          },
          field ->
              TransactionOperations.class.isAssignableFrom(field.getType())
                  && !Modifier.isStatic(field.getModifiers()));
    } catch (IllegalStateException unresolvable) {
      // Skip this bean's fields, because they cannot be listed. That happens if a library's bean
      // has a field whose type is an optional class that is not on the class path.
    }
  }

  private void observe(@Nullable Object candidate) {
    if (candidate instanceof TransactionInterceptor interceptor
        && interceptor.getTransactionAttributeSource() != null
        && !(interceptor.getTransactionAttributeSource() instanceof Methods)) {
      interceptor.setTransactionAttributeSource(
          new Methods(interceptor.getTransactionAttributeSource(), interceptor));
    } else if (candidate instanceof TransactionTemplate template
        && template.getIsolationLevel() != TransactionDefinition.ISOLATION_DEFAULT
        && template.getTransactionManager() != null
        && !(template.getTransactionManager() instanceof Templates)) {
      template.setTransactionManager(new Templates(template.getTransactionManager(), guard));
    }
  }

  /**
   * An attribute source that reports each call of a transactional method to the guard. This works
   * because the interceptor consults its source at each call.
   */
  private final class Methods implements TransactionAttributeSource {
    private final TransactionAttributeSource source;
    private final TransactionInterceptor interceptor;

    Methods(TransactionAttributeSource source, TransactionInterceptor interceptor) {
      this.source = source;
      this.interceptor = interceptor;
    }

    @Override
    public boolean isCandidateClass(Class<?> type) {
      return source.isCandidateClass(type);
    }

    @Override
    public boolean hasTransactionAttribute(Method method, @Nullable Class<?> type) {
      return source.hasTransactionAttribute(method, type);
    }

    @Override
    public @Nullable TransactionAttribute getTransactionAttribute(
        Method method, @Nullable Class<?> type) {
      TransactionAttribute attribute = source.getTransactionAttribute(method, type);
      if (attribute != null) {
        guard.beforeJoining(
            () -> databaseOf(attribute),
            attribute,
            () -> ClassUtils.getQualifiedMethodName(method));
      }
      return attribute;
    }

    private Optional<DataSource> databaseOf(TransactionAttribute attribute) {
      String qualifier = requireNonNullElse(attribute.getQualifier(), "");
      if (qualifier.isEmpty()
          && SpringInternals.MANAGER_NAME.on(interceptor) instanceof String name) {
        // The method's annotation names no transaction manager, so use the interceptor's default
        // manager. Spring Data's transactionManagerRef, for example, sets that default for a
        // repository.
        qualifier = name;
      }
      TransactionManager manager =
          qualifier.isEmpty()
              ? interceptor.getTransactionManager()
              : BeanFactoryAnnotationUtils.qualifiedBeanOfType(
                  beans, TransactionManager.class, qualifier);
      return manager == null ? Optional.of(primary) : DataSources.of(manager);
    }
  }

  private record Templates(PlatformTransactionManager manager, ListenerGuard guard)
      implements PlatformTransactionManager {

    @Override
    public TransactionStatus getTransaction(@Nullable TransactionDefinition definition) {
      if (definition != null) {
        guard.beforeJoining(
            () -> DataSources.of(manager), definition, () -> "A TransactionTemplate");
      }
      return manager.getTransaction(definition);
    }

    @Override
    public void commit(TransactionStatus status) {
      manager.commit(status);
    }

    @Override
    public void rollback(TransactionStatus status) {
      manager.rollback(status);
    }
  }
}
