package org.outboxconnect.spring.internal;

import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Lists every non-public field and method of Spring that the starter accesses by reflection. Some
 * features first use such a member only after the application has started. Those features call
 * {@link #verify} during startup, so that a missing member is noticed early. Classes are named in
 * strings, because most of them belong to optional dependencies.
 */
public enum SpringInternals {
  ROUTER_TARGET("jdbc.datasource.lookup.AbstractRoutingDataSource", "determineTargetDataSource()"),
  /**
   * Replaces the connection in a transaction's existing {@code ConnectionHolder}. The starter
   * cannot bind a new holder instead, because the new holder would not share the rollback-only flag
   * with the original.
   */
  SET_CONNECTION("jdbc.datasource.ConnectionHolder", "setConnection(Connection)"),
  MANAGER_NAME("transaction.interceptor.TransactionAspectSupport", "transactionManagerBeanName"),
  /**
   * Returns the {@code ClientSession} of a MongoDB transaction. Spring Data's public API does not
   * return that session. It only binds the session to Spring Data's own proxies.
   */
  MONGO_SESSION("data.mongodb.MongoResourceHolder", "getSession()"),
  LISTENER_PHASE(
      "transaction.event.TransactionalApplicationListenerSynchronization", "getTransactionPhase()"),
  TEMPLATE_ROUTES("kafka.core.RoutingKafkaTemplate", "factoryMatchers"),
  PRODUCER_SETTINGS("kafka.core.DefaultKafkaProducerFactory", "getProducerConfigs()"),
  CONSUMER_FACTORY("kafka.listener.AbstractMessageListenerContainer", "consumerFactory"),
  RETRY_LISTENERS("kafka.listener.FailedRecordProcessor", "getRetryListeners()"),
  BATCH_TO_RECORD(
      "kafka.listener.adapter.BatchMessagingMessageListenerAdapter", "batchToRecordAdapter"),
  FILTER("kafka.listener.adapter.AbstractFilteringMessageListener", "getRecordFilterStrategy()"),
  ACK_DISCARDED("kafka.listener.adapter.FilteringBatchMessageListenerAdapter", "ackDiscarded"),
  BINDERS("cloud.stream.binder.DefaultBinderFactory", "binderConfigurations"),
  BINDER_SETTINGS("cloud.stream.binder.kafka.KafkaMessageChannelBinder", "configurationProperties");

  private static final Map<SpringInternals, AccessibleObject> FOUND = new ConcurrentHashMap<>();

  private final String owner;
  private final String member;

  SpringInternals(String owner, String member) {
    this.owner = "org.springframework." + owner;
    this.member = member;
  }

  /**
   * Creates the exception for a hook that is missing, or that this version of the framework does
   * not call. A hook is a member or callback of Spring or Hibernate that the starter relies on.
   */
  public static IllegalStateException broken(String hook) {
    return new IllegalStateException(
        "The starter's hook [%s] does not work with this version of Spring or Hibernate. [Hint: use the versions of a Spring Boot release that docs/compatibility.md lists]"
            .formatted(hook));
  }

  /** Throws an exception that names this member if the member does not exist. */
  public void verify() {
    var _ = resolved();
  }

  /** Reads this field of the target, or calls this method on the target. */
  public @Nullable Object on(Object target, Object... arguments) {
    return resolved() instanceof Method method
        ? ReflectionUtils.invokeMethod(method, target, arguments)
        : ReflectionUtils.getField((Field) resolved(), target);
  }

  /** Whether the target has this method. */
  public boolean isMemberOf(Object target) {
    return ((Method) resolved()).getDeclaringClass().isInstance(target);
  }

  /** Whether the target's class overrides this method. */
  public boolean isOverriddenBy(Object target) {
    return isMemberOf(target) && !resolved().equals(find(target.getClass()));
  }

  private AccessibleObject resolved() {
    return FOUND.computeIfAbsent(this, SpringInternals::resolve);
  }

  private AccessibleObject resolve() {
    ClassLoader loader = SpringInternals.class.getClassLoader();
    AccessibleObject found =
        ClassUtils.isPresent(owner, loader)
            ? find(ClassUtils.resolveClassName(owner, loader))
            : null;
    if (found == null || !found.trySetAccessible()) {
      throw broken(owner + "." + member);
    }
    return found;
  }

  private @Nullable AccessibleObject find(Class<?> type) {
    String name = member.replaceFirst("\\(.*", "");
    if (member.endsWith("(Connection)")) {
      return ReflectionUtils.findMethod(type, name, Connection.class);
    }
    return member.endsWith("()")
        ? ReflectionUtils.findMethod(type, name)
        : ReflectionUtils.findField(type, name);
  }
}
