package org.outboxconnect.spring.internal.publish;

import org.outboxconnect.spring.internal.Requests;
import org.outboxconnect.spring.internal.publish.AsyncCalls.Caller;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** A place in which a send cannot commit with the application's data, and the remedy for it. */
enum SendPlace {
  REQUEST(
      "as a request, whose reply cannot wait for a commit",
      "remove the topic of a ReplyingKafkaTemplate from outbox.kafka.topics"),
  OTHER_THREAD(
      "on another thread than the transaction that has called its @Async method",
      "the send is on another thread, so move it into the caller's transaction; @Transactional on the @Async method does not help."
          + " If the send announces only that method's own changes, call the method after the caller's commit"),
  OTHER_THREAD_AFTER_END(
      "on another thread, after the transaction that has caused its @Async method has ended",
      "the send is on another thread, so move it into the caller's transaction; in a @TransactionalEventListener, remove @Async and use phase BEFORE_COMMIT"),
  AFTER_ROLLBACK(
      "after its transaction has rolled back",
      "that suits a failure notice; to declare it, send in a method with @Transactional(propagation = REQUIRES_NEW)"),
  AFTER_END(
      "after its transaction has ended",
      "send inside the transaction; in a @TransactionalEventListener, use phase BEFORE_COMMIT"),
  OUTSIDE_REACTIVE(
      "outside a reactive transaction",
      "return the Mono as a part of the transaction's chain; for a listener, raise its event with TransactionalEventPublisher, and use phase BEFORE_COMMIT"),
  READ_ONLY("in a read-only transaction", "remove readOnly from @Transactional"),
  OTHER_DATABASE(
      "in a transaction that is not on the outbox's database",
      "use the transaction manager bean of the primary DataSource"),
  NO_TRANSACTION(
      "outside a transaction",
      "add @Transactional to the method that changes the data and sends, and call it through its Spring bean."
          + " If the data changes on another thread, move the send into that thread's transaction instead");

  final String situation;
  final String hint;

  SendPlace(String situation, String hint) {
    this.situation = situation;
    this.hint = hint;
  }

  /** Returns the place of the current thread's send. */
  static SendPlace current() {
    if (Requests.isSending()) {
      return REQUEST;
    } else if (AsyncCalls.caller() == Caller.IN_TRANSACTION) {
      return OTHER_THREAD;
    } else if (TransactionTracker.all().limit(1).anyMatch(Tracked::hasRolledBack)) {
      return AFTER_ROLLBACK;
    } else if (TransactionTracker.hasJustEnded()) {
      return AFTER_END;
    } else if (AsyncCalls.caller() == Caller.AFTER_TRANSACTION) {
      return OTHER_THREAD_AFTER_END;
    } else if (TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
      return READ_ONLY;
    } else if (TransactionSynchronizationManager.isActualTransactionActive()) {
      return OTHER_DATABASE;
    }
    return NO_TRANSACTION;
  }
}
