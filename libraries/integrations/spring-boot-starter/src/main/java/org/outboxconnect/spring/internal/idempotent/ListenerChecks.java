package org.outboxconnect.spring.internal.idempotent;

import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.outboxconnect.spring.Idempotent;
import org.outboxconnect.spring.internal.ConsumerStates;
import org.outboxconnect.spring.internal.UnsafeListeners;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.kafka.annotation.KafkaListenerAnnotationBeanPostProcessor;
import org.springframework.util.ReflectionUtils;

/**
 * Reports {@link Idempotent} listeners that are unsafe, for example because their settings can
 * cause a record to be skipped before it has been applied. {@link UnsafeListeners} decides whether
 * such a problem fails the start. Thread-safe.
 */
final class ListenerChecks {
  private final ListableBeanFactory beans;

  ListenerChecks(ListableBeanFactory beans) {
    this.beans = beans;
  }

  /**
   * Checks the listener containers in {@code some}. This method reports their unsafe settings, and
   * their conflicts with the containers in {@code all}, such as a shared Kafka group (see {@link
   * SharedNames}).
   */
  void check(List<IdempotentContainer> some, List<IdempotentContainer> all) {
    Set<String> problems = new LinkedHashSet<>();
    for (IdempotentContainer each : some) {
      for (InboxBinding binding : each.bindings.values()) {
        List<String> shared =
            each.main == null
                ? SharedNames.of(each, binding, all, beans.getBean(ConsumerStates.class))
                : List.of();
        List<String> own =
            Stream.concat(UnsafeSettings.of(each, binding, beans).stream(), shared.stream())
                .map(problem -> binding.method() + " " + problem)
                .toList();
        if (binding.method().annotation.strict()) {
          problems.addAll(own);
        } else {
          unsafe().report(own, false);
        }
        UnsafeSettings.untested(each)
            .forEach(setting -> unsafe().warn(binding.method() + " " + setting));
      }
    }
    report(problems);
  }

  private UnsafeListeners unsafe() {
    return beans.getBean(UnsafeListeners.class);
  }

  /**
   * Reports the beans with {@link Idempotent} methods in a child application context, if that
   * context does not load the Outbox Connect starter itself. A child context does not inherit the
   * starter's bean post-processor from its parent, so the annotation has no effect on those beans.
   */
  void checkChild(ListableBeanFactory child) {
    if (child.getBeanNamesForType(IdempotentListeners.class, false, false).length == 0
        && child.getBeanNamesForType(KafkaListenerAnnotationBeanPostProcessor.class, false, false)
                .length
            > 0) {
      report(
          Stream.of(child.getBeanDefinitionNames())
              .filter(name -> isIdempotent(child, name))
              .map(name ->
                  "Bean [%s] is in a child context without the starter, so its @Idempotent has no effect. [Hint: declare it in the application's own context]"
                      .formatted(name))
              .toList());
    }
  }

  private static boolean isIdempotent(ListableBeanFactory child, String name) {
    try {
      Class<?> type = child.getType(name, false);
      return type != null
          && Stream.of(ReflectionUtils.getAllDeclaredMethods(type))
              .anyMatch(method -> AnnotatedElementUtils.hasAnnotation(method, Idempotent.class));
    } catch (RuntimeException unresolvable) {
      // Skip a bean whose class cannot be inspected. A library's bean may refer to optional classes
      // that are not on the class path.
      return false;
    }
  }

  void report(Collection<String> problems) {
    if (!problems.isEmpty()) {
      unsafe().report(problems);
    }
  }
}
