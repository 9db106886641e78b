package org.outboxconnect.spring.internal.publish;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.internal.CallSites;
import org.outboxconnect.spring.internal.KafkaSendProperties.OutsideTransaction;
import org.outboxconnect.spring.internal.OutboxProperties;
import org.outboxconnect.spring.internal.Requests;
import org.outboxconnect.spring.internal.publish.AsyncCalls.Caller;
import org.springframework.transaction.IllegalTransactionStateException;

/**
 * Refuses or reports Kafka sends that go through the outbox, but may not have the effect that the
 * application expects. Thread-safe.
 *
 * <p>The main case is a send outside a transaction. Its record and the application's data do not
 * commit together, which is still a dual write. Such a send is refused if that cannot go unnoticed,
 * and otherwise its record is stored in a separate transaction. An event that is published after
 * its transaction has ended is treated in the same way. This class also reports a send in a
 * transaction that cannot commit, and a send whose record can arrive out of order.
 */
final class OutsideSends {
  private static final Log LOG = LogFactory.getLog(OutsideSends.class);
  private static final int MAX_CALL_SITES = 1_000;

  private final OutsideTransaction policy;
  private final Consumer<String> counter;
  private final OutboxProperties properties;
  private final Set<String> logged = ConcurrentHashMap.newKeySet();

  OutsideSends(OutsideTransaction policy, Consumer<String> counter, OutboxProperties properties) {
    this.policy = policy;
    this.counter = counter;
    this.properties = properties;
  }

  /**
   * Counts events that do not commit with the application's data, and then throws or logs their
   * call site once, as {@code outbox.kafka.outside-transaction} says.
   */
  void admit(List<OutboxEvent> events) {
    admit(events, SendPlace.current(), OutsideSends::callSite);
  }

  /** Works like {@link #admit(List)} for a reactive chain, whose stack shows no call site. */
  void admitReactive(List<OutboxEvent> events) {
    admit(events, SendPlace.OUTSIDE_REACTIVE, topic -> "ReactiveOutbox");
  }

  /**
   * Calls {@link #admit(List)} if a transaction has handed this work to an {@code @Async} method.
   * Call it for events that are written in a transaction, which is then not the caller's.
   */
  void admitIfHandedOver(List<OutboxEvent> events) {
    if (AsyncCalls.caller() == Caller.IN_TRANSACTION) {
      admit(events);
    }
  }

  private void admit(List<OutboxEvent> events, SendPlace place, UnaryOperator<String> siteOf) {
    List<String> topics = events.stream().map(this::topicOf).toList();
    topics.forEach(counter);
    topics.stream().findFirst().ifPresent(topic -> report(siteOf.apply(topic), topic, place));
  }

  private String topicOf(OutboxEvent event) {
    return event.topic().orElseGet(() -> properties.topicOf(event.aggregateType()));
  }

  private void report(String site, String topic, SendPlace place) {
    if (policy == OutsideTransaction.FAIL) {
      throw new IllegalTransactionStateException(
          describe(site, topic, place, "and outbox.kafka.outside-transaction is fail"));
    } else if (policy == OutsideTransaction.AUTO && isSafeToRefuse()) {
      throw new IllegalTransactionStateException(
          describe(
              site,
              topic,
              place,
              "so the record would not commit together with any change. If that is intended, set outbox.kafka.outside-transaction=warn"));
    } else if (logged.size() < MAX_CALL_SITES && logged.add(place + " " + site)) {
      LOG.warn(
          describe(
              site,
              topic,
              place,
              "so the record can commit separately, which is a dual write. This call site is logged once"));
    }
  }

  /**
   * Whether refusing the send makes the application's caller see a failure. A request is never
   * refused, because no transaction could hold it. Neither is a send that follows a commit or
   * rollback, because the refusal could not undo that outcome.
   */
  static boolean isSafeToRefuse() {
    return TransactionTracker.all().allMatch(Tracked::isOpen)
        && !Requests.isSending()
        && SendCaller.getsException();
  }

  /**
   * Logs a send in a transaction that is already marked for rollback. The record will be discarded.
   * This can happen when the application catches an exception, and then sends a record to announce
   * that failure.
   */
  void reportDoomed(String topic) {
    String site = callSite(topic);
    if (logged.size() < MAX_CALL_SITES && logged.add("doomed " + site)) {
      LOG.error(
          "%s sends to topic [%s] in a transaction that is already marked for rollback, so the record is discarded. This call site is logged once. [Hint: if you catch the exception of an inner @Transactional method, add noRollbackFor to that method, or send in a REQUIRES_NEW transaction]"
              .formatted(site, topic));
    }
  }

  /**
   * Warns that a record can arrive out of order. Suppose that a transaction sends the record A, and
   * is then suspended by a {@code REQUIRES_NEW} transaction, which sends the record B to the same
   * topic. The inner transaction commits first, so B can arrive before A.
   */
  void reportOvertaking(String topic) {
    warnOnce(
        "%s sends to topic [%s] while a suspended transaction has uncommitted records for it, so this record can arrive before those. This is logged once. [Hint: if their order matters, send them in one transaction]"
            .formatted(callSite(topic), topic));
  }

  /**
   * Logs a warning, unless the same text has been logged before. The text names the call site, so
   * each call site is logged once.
   */
  void warnOnce(String message) {
    if (logged.size() < MAX_CALL_SITES && logged.add(message)) {
      LOG.warn(message);
    }
  }

  static String callSite(String topic) {
    return callSite(topic, new Throwable());
  }

  /** Describes the sender for which the given throwable has recorded the stack. */
  static String callSite(String topic, Throwable send) {
    return CallSites.of(send)
        .orElse("Spring, for a reply, a dead letter or an asynchronous send to " + topic + ",");
  }

  private static String describe(String site, String topic, SendPlace place, String consequence) {
    return "%s sends to topic [%s] %s, %s. [Hint: %s]"
        .formatted(site, topic, place.situation, consequence, place.hint);
  }
}
