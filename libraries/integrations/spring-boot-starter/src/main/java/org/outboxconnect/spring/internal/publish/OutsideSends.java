package org.outboxconnect.spring.internal.publish;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.outboxconnect.client.internal.CallSites;
import org.outboxconnect.spring.internal.KafkaSendProperties.OutsideTransaction;
import org.outboxconnect.spring.internal.Requests;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Refuses or reports Kafka sends that go through the outbox, but may not have the effect that the
 * application expects. Thread-safe.
 *
 * <p>The main case is a send outside a transaction. Its record and the application's data do not
 * commit together, which is still a dual write. Such a send is refused if that cannot go unnoticed,
 * and otherwise its record is stored in a separate transaction. This class also reports a send in a
 * transaction that cannot commit, and a send whose record can arrive out of order.
 */
final class OutsideSends {
  private static final Log LOG = LogFactory.getLog(OutsideSends.class);
  private static final int MAX_CALL_SITES = 1_000;

  private final OutsideTransaction policy;
  private final Consumer<String> counter;
  private final Set<String> logged = ConcurrentHashMap.newKeySet();

  OutsideSends(OutsideTransaction policy, Consumer<String> counter) {
    this.policy = policy;
    this.counter = counter;
  }

  /**
   * Counts a send outside a transaction, and then throws or logs its call site once, as {@code
   * outbox.kafka.outside-transaction} says.
   */
  void admit(String topic) {
    counter.accept(topic);
    String site = callSite(topic);
    if (policy == OutsideTransaction.FAIL) {
      throw new IllegalTransactionStateException(
          describe(site, topic, "and outbox.kafka.outside-transaction is fail"));
    } else if (policy == OutsideTransaction.AUTO && isSafeToRefuse()) {
      throw new IllegalTransactionStateException(
          describe(
              site,
              topic,
              "so the record would not commit together with any change. If that is intended, set outbox.kafka.outside-transaction=warn"));
    } else if (logged.size() < MAX_CALL_SITES && logged.add(site)) {
      LOG.warn(
          describe(
              site,
              topic,
              "so the record is stored separately from any change. This call site is logged once"));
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
    return CallSites.current()
        .orElse("Spring, for a reply, a dead letter or an asynchronous send to " + topic + ",");
  }

  private static String describe(String site, String topic, String consequence) {
    String situation = "outside a transaction";
    String hint =
        "add @Transactional to the method that changes the data and sends, and call it through its Spring bean";
    if (Requests.isSending()) {
      situation = "as a request, whose reply cannot wait for a commit";
      hint = "remove the topic of a ReplyingKafkaTemplate from outbox.kafka.topics";
    } else if (TransactionTracker.all().limit(1).anyMatch(Tracked::hasRolledBack)) {
      situation = "after its transaction has rolled back";
      hint =
          "that suits a failure notice; to declare it, send in a method with @Transactional(propagation = REQUIRES_NEW)";
    } else if (TransactionTracker.hasJustEnded()) {
      situation = "after its transaction has ended";
      hint =
          "send inside the transaction; in a @TransactionalEventListener, use phase BEFORE_COMMIT."
              + " That phase never runs for an event that an entity callback or another BEFORE_COMMIT listener raises, so use @EventListener for those";
    } else if (TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
      situation = "in a read-only transaction";
      hint = "remove readOnly from @Transactional";
    } else if (TransactionSynchronizationManager.isActualTransactionActive()) {
      situation = "in a transaction that is not on the outbox's database";
      hint = "use the transaction manager bean of the primary DataSource";
    }
    return "%s sends to topic [%s] %s, %s. [Hint: %s]"
        .formatted(site, topic, situation, consequence, hint);
  }
}
