package org.outboxconnect.spring.internal.inbox;

import java.sql.Connection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.outboxconnect.client.consumer.FailureAction;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.client.consumer.MessageHandler;

/** The {@code InboxEventListener} methods of one consumer. */
record ListenerMethods(List<ListenerMethod> methods) implements MessageHandler {

  /**
   * Checks the listener methods against each other. Methods that receive the same message must
   * request the same transaction attributes. In addition, the name of an event type must not be
   * reused. An event class can list the earlier names of its type in {@code formerTypes}, and no
   * method may deserialize events with one of those names into a different class.
   */
  void requireConsistency(BiPredicate<ListenerTransaction, ListenerTransaction> isSame) {
    for (ListenerMethod first : methods) {
      for (ListenerMethod second : methods) {
        first.requireDistinctTypes(second);
        if (!isSame.test(first.transaction(), second.transaction()) && first.overlaps(second)) {
          throw first.invalid(
              "takes the same events as [%s] of its consumer, but with another transaction manager, isolation, timeout or label. [Hint: give both the same @Transactional, or one of them its own consumer]"
                  .formatted(second));
        }
      }
    }
  }

  private Stream<ListenerMethod> taking(InboxMessage message) {
    return methods.stream().filter(method -> method.takes(message));
  }

  @Override
  public void handle(Connection connection, InboxMessage message) throws Exception {
    for (ListenerMethod method : methods) {
      method.offer(message);
    }
  }

  /** Whether any listener accepts the message. If none does, the message needs no inbox row. */
  boolean handles(InboxMessage message) {
    return taking(message).findAny().isPresent();
  }

  /** Whether {@code outbox.strict} applies to any of the listeners. */
  boolean isStrict() {
    return methods.stream().anyMatch(ListenerMethod::isStrict);
  }

  /** Returns the transaction attributes that the listeners request with {@code @Transactional}. */
  Set<ListenerTransaction> transactions() {
    return methods.stream().map(ListenerMethod::transaction).collect(Collectors.toSet());
  }

  /** Returns the attributes of the transaction in which this message is applied. */
  ListenerTransaction transaction(InboxMessage message) {
    return taking(message)
        .map(ListenerMethod::transaction)
        .min(Comparator.comparing(ListenerTransaction::isDeclared))
        .orElse(ListenerTransaction.UNDECLARED);
  }

  /**
   * Returns the action, such as retrying or dead-lettering, that a listener's annotation specifies
   * for this exception. The result is empty if no annotation names the exception.
   */
  Optional<FailureAction> action(InboxMessage message, Throwable failure) {
    return taking(message)
        .flatMap(method -> method.failureRules().action(failure).stream())
        .findFirst();
  }
}
