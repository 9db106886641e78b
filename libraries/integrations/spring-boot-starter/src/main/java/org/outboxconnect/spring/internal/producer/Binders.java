package org.outboxconnect.spring.internal.producer;

import static java.util.Objects.requireNonNull;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.commons.logging.LogFactory;
import org.outboxconnect.spring.internal.SpringInternals;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationContext;
import org.springframework.util.ClassUtils;
import org.springframework.util.MethodInvoker;
import org.springframework.util.ObjectUtils;

/**
 * Reads the settings of Spring Cloud Stream's Kafka binders. The embedded relay connects to Kafka
 * with the settings of the application's producers, and normally takes them from a producer
 * factory. A binder, however, creates its producer factory only at its first send. The relay cannot
 * wait for that send. The outbox may still have records from the application's previous run, and
 * the relay has to publish them even if the application sends nothing new.
 */
final class Binders {

  private Binders() {}

  static List<Connection> of(ApplicationContext context) {
    List<Connection> found = new ArrayList<>();
    try {
      if (context.containsBean("binderFactory")
          && SpringInternals.BINDERS.on(context.getBean("binderFactory"))
              instanceof Map<?, ?> binders) {
        for (Map.Entry<?, ?> binder : binders.entrySet()) {
          if (call(binder.getValue(), "getBinderType").equals("kafka")) {
            found.add(read(context, binder.getKey()));
          }
        }
      }
    } catch (ReflectiveOperationException | RuntimeException e) {
      LogFactory.getLog(Binders.class)
          .warn(
              "Cannot read the settings of a Kafka binder, so the relay learns them only from its first send: "
                  + e.getClass().getName());
    }
    return found;
  }

  /**
   * Creates the named binder and reads its producer settings. Creating the binder has the side
   * effect of applying the binder's own environment properties and its JAAS settings.
   */
  private static Connection read(ApplicationContext context, Object name)
      throws ReflectiveOperationException {
    Class<?> channel =
        ClassUtils.forName(
            "org.springframework.messaging.MessageChannel", context.getClassLoader());
    Object binder = call(context.getBean("binderFactory"), "getBinder", name, channel);
    Object properties = requireNonNull(SpringInternals.BINDER_SETTINGS.on(binder));
    Object brokers = call(properties, "getKafkaConnectionString");
    Map<String, Object> settings = new HashMap<>();
    ((Map<?, ?>) call(properties, "mergedProducerConfiguration"))
        .forEach((key, value) -> settings.put(key.toString(), value));
    if (ObjectUtils.isEmpty(settings.get(Connection.SERVERS))) {
      settings.put(Connection.SERVERS, brokers);
    }
    addSizesOfBindings(context, settings);
    return new Connection("binder " + name, settings);
  }

  /**
   * Raises {@code max.request.size} to the largest value that any binding configures. A binding can
   * override the producer settings of its binder, and the relay normally learns those overrides at
   * the binding's first send. The running relay can then still switch to the binding's security
   * settings, but it cannot change its size limit. That limit therefore has to be known before the
   * relay starts.
   */
  private static void addSizesOfBindings(ApplicationContext context, Map<String, Object> settings) {
    Binder.get(context.getEnvironment())
        .bind("spring.cloud.stream.kafka", Bindable.mapOf(String.class, String.class))
        .orElse(Map.of())
        .forEach((key, size) -> {
          if (key.endsWith(".producer.configuration." + Connection.SIZE)
              && Connection.bytes(size) > Connection.bytes(settings.get(Connection.SIZE))) {
            settings.put(Connection.SIZE, size);
          }
        });
  }

  private static Object call(Object target, String method, Object... arguments)
      throws ReflectiveOperationException {
    MethodInvoker invoker = new MethodInvoker();
    invoker.setTargetObject(target);
    invoker.setTargetMethod(method);
    invoker.setArguments(arguments);
    invoker.prepare();
    return requireNonNull(invoker.invoke());
  }
}
