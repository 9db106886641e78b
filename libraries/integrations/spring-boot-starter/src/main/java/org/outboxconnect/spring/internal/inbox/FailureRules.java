package org.outboxconnect.spring.internal.inbox;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.outboxconnect.client.consumer.FailureAction;
import org.outboxconnect.contract.internal.Causes;
import org.outboxconnect.spring.InboxEventListener;

/**
 * Maps exception classes to the action that the consumer takes when a listener throws them. The
 * rules come from the attributes {@code retryOn}, {@code waitOn} and {@code deadLetterOn} of {@link
 * InboxEventListener}.
 */
record FailureRules(Map<Class<?>, FailureAction> actions) {

  /**
   * Reads the rules of an annotation. If the annotation gives an exception class two different
   * actions, this method throws the exception that {@code refuse} creates. The argument of {@code
   * refuse} describes the problem, and completes a sentence that begins with the listener method's
   * name.
   */
  static FailureRules of(InboxEventListener listener, Function<String, RuntimeException> refuse) {
    Map<Class<?>, FailureAction> actions = new HashMap<>();
    Map.of(
            FailureAction.RETRY,
            listener.retryOn(),
            FailureAction.WAIT,
            listener.waitOn(),
            FailureAction.DEAD_LETTER,
            listener.deadLetterOn())
        .forEach((action, types) -> {
          for (Class<?> type : types) {
            if (actions.getOrDefault(type, action) != action) {
              throw refuse.apply(
                  "names %s in two attributes. [Hint: keep it in one of retryOn, waitOn and deadLetterOn]"
                      .formatted(type.getName()));
            }
            actions.put(type, action);
          }
        });
    return new FailureRules(actions);
  }

  Optional<FailureAction> action(Throwable failure) {
    for (Throwable cause : Causes.of(failure).toList()) {
      for (Class<?> type = cause.getClass(); type != null; type = type.getSuperclass()) {
        FailureAction action = actions.get(type);
        if (action != null) {
          return Optional.of(action);
        }
      }
    }
    return Optional.empty();
  }
}
