package org.outboxconnect.spring.internal.idempotent;

import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.outboxconnect.client.InboxOutcome;
import org.outboxconnect.spring.internal.DataSources;
import org.outboxconnect.spring.internal.publish.JdbcInbox;
import org.outboxconnect.spring.internal.publish.TransactionInbox;
import org.springframework.core.MethodParameter;
import org.springframework.core.ResolvableType;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.IncorrectUpdateSemanticsDataAccessException;
import org.springframework.kafka.listener.BatchListenerFailedException;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageHeaders;
import org.springframework.messaging.handler.annotation.Headers;
import org.springframework.messaging.support.MessageHeaderAccessor;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Ensures that in a container with a manual ack mode, only acknowledged records keep their inbox
 * rows. An unacknowledged record is thus applied again when it is redelivered. The listener
 * method's own writes commit whether or not it acknowledges. They are not rolled back, because the
 * method may acknowledge later, or only every nth record, and a rollback would then lose those
 * writes.
 *
 * <p>When the method returns without acknowledging, a transaction callback may still do so. In that
 * case, the record's inbox row must commit together with the method's writes. Without the row, a
 * crash after the commit would cause those writes to be repeated. So if the application has
 * registered a callback, the row of an unacknowledged record is removed only after the transaction.
 * If there is no such callback, the row is removed within the transaction.
 */
final class ManualAcks {
  private static final Log LOG = LogFactory.getLog(ManualAcks.class);

  /**
   * Matches the class names of frameworks' transaction callbacks. Those callbacks only manage the
   * framework's own resources, and never acknowledge a record.
   */
  private static final Pattern FRAMEWORKS =
      Pattern.compile(
          "(org\\.outboxconnect\\.(spring\\.internal|test)|org\\.(springframework|hibernate|mybatis|jooq)|io\\.micrometer)\\..*");

  /**
   * The package of Spring's callback for a {@code @TransactionalEventListener}. That callback runs
   * the application's code, and so may acknowledge.
   */
  private static final String EVENT_LISTENERS = "org.springframework.transaction.event.";

  private final IdempotentMethod method;
  private final TransactionInbox inbox;
  private final TransactionTemplate ownTransaction;
  private final boolean takesAcknowledgment;

  /**
   * Whether the inbox rows of unacknowledged records are removed. They are removed if the method
   * has an {@code Acknowledgment} parameter. If the method can reach the acknowledgment only
   * through the message headers, they are removed only under {@code outbox.strict}. The reason is
   * that such a method may take the headers for another purpose, never acknowledge, and rely on the
   * inbox rows alone to skip redelivered records.
   */
  private final boolean removesRows;

  private volatile boolean isDenied;
  private final AtomicBoolean hasWarned = new AtomicBoolean();

  ManualAcks(
      IdempotentMethod method,
      TransactionInbox inbox,
      TransactionManager manager,
      boolean checksPrivilege,
      boolean isStrict) {
    this.method = method;
    this.inbox = inbox;
    this.ownTransaction = new TransactionTemplate((PlatformTransactionManager) manager);
    List<MethodParameter> parameters =
        IntStream.range(0, method.method.getParameterCount())
            .mapToObj(index -> new MethodParameter(method.method, index))
            .toList();
    boolean hasParameter =
        parameters.stream()
            .map(MethodParameter::getParameterType)
            .anyMatch(Acknowledgment.class::isAssignableFrom);
    this.takesAcknowledgment =
        hasParameter || parameters.stream().anyMatch(ManualAcks::carriesHeaders);
    this.removesRows = hasParameter || (takesAcknowledgment && isStrict);
    this.isDenied =
        removesRows
            && checksPrivilege
            && inbox instanceof JdbcInbox table
            && DataSources.router(table.dataSource()).isEmpty()
            && table.deniesRemoval();
  }

  /**
   * Whether a parameter receives the message headers, among which Spring Kafka also puts the
   * acknowledgment.
   */
  private static boolean carriesHeaders(MethodParameter parameter) {
    ResolvableType type = ResolvableType.forMethodParameter(parameter);
    Class<?> single = type.asCollection().getGeneric().resolve(type.toClass());
    return parameter.hasParameterAnnotation(Headers.class)
        || Stream.of(Message.class, MessageHeaders.class, MessageHeaderAccessor.class)
            .anyMatch(carrier -> carrier.isAssignableFrom(single));
  }

  /**
   * Returns a description of the problem, if there is one, that prevents this class from removing
   * the inbox rows of unacknowledged records.
   */
  Optional<String> obstacle() {
    if (!takesAcknowledgment) {
      return Optional.of(
          "has a manual ack mode but no Acknowledgment parameter or Message, so a record that it leaves unacknowledged is skipped when it is redelivered. [Hint: add such a parameter, or use ack mode BATCH or RECORD]");
    }
    return isDenied
        ? Optional.of(
            "may not delete inbox rows, so a record that it leaves unacknowledged is skipped when it is redelivered. [Hint: GRANT DELETE ON inbox to the application's role]")
        : Optional.empty();
  }

  /**
   * Removes the inbox rows of unacknowledged records, now or after the transaction's callbacks.
   * Call it in the transaction when the method has returned, with the IDs of each record that the
   * method was given.
   */
  void omitUnacknowledged(Delivery delivery, List<List<UUID>> ids) {
    int acknowledged = delivery.acknowledged();
    if (acknowledged >= ids.size() || obstacle().isPresent()) {
      return;
    } else if (!removesRows) {
      if (!mayAcknowledgeInCallback() && !hasWarned.getAndSet(true)) {
        LOG.warn(
            method
                + " has returned without acknowledging a record, which keeps its inbox row and is skipped when it is redelivered. This is logged once. [Hint: to have it applied again, add an Acknowledgment parameter or set outbox.strict=true]");
      }
      return;
    }
    if (!mayAcknowledgeInCallback()) {
      warnOnce();
      if (remove(between(ids, acknowledged, ids.size()))) {
        recordIfAcknowledgedLater(delivery, ids, acknowledged);
      } else {
        rollBack(ids, acknowledged);
      }
    } else if (remove(List.of(UUID.randomUUID()))) {
      // A callback may still acknowledge, so remove the rows only after the callbacks. The deletion
      // of a random ID above is a test. It changes nothing, but proves that the role may delete
      // rows and that the transaction has not failed.
      delivery.afterCallbacks(() -> removeAfterCallbacks(delivery, ids));
    } else {
      rollBack(ids, acknowledged);
    }
  }

  /**
   * Handles a transaction that is aborted because the method has caught an SQL error. If the method
   * was given one record, the transaction is marked for rollback. If it was given a batch, the
   * first unacknowledged record is reported as the failed record.
   */
  private static void rollBack(List<List<UUID>> ids, int acknowledged) {
    if (ids.size() == 1) {
      TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
    } else if (acknowledged > 0) {
      // This exception is needed only if some records are acknowledged. If none is, the whole batch
      // has to fail, which happens anyway when the commit fails.
      throw new BatchListenerFailedException(
          "An SQL error has also undone the acknowledged records", acknowledged);
    }
  }

  private static boolean mayAcknowledgeInCallback() {
    return TransactionAspectSupport.currentTransactionStatus().isNewTransaction()
        && TransactionSynchronizationManager.getSynchronizations().stream()
            .map(callback -> callback.getClass().getName())
            .anyMatch(
                name -> name.startsWith(EVENT_LISTENERS) || !FRAMEWORKS.matcher(name).matches());
  }

  /**
   * Removes the rows of the records that are still unacknowledged, in a new transaction. It runs
   * when the method's transaction has committed, and its callbacks have run.
   */
  private void removeAfterCallbacks(Delivery delivery, List<List<UUID>> ids) {
    // A nack in a transaction callback comes too late to roll the transaction back. The records
    // before the nack's index therefore stay applied, and keep their inbox rows.
    int acknowledged = Math.max(delivery.acknowledged(), delivery.beforeRejected().size());
    if (acknowledged >= ids.size()) {
      return;
    }
    warnOnce();
    try {
      ownTransaction.executeWithoutResult(
          status -> removeExisting(between(ids, acknowledged, ids.size())));
      recordIfAcknowledgedLater(delivery, ids, acknowledged);
    } catch (RuntimeException e) {
      LOG.error(
          "%s has not acknowledged %s, whose inbox rows cannot be removed: %s. A redelivery of them is skipped. [Hint: if their work is incomplete, delete the message IDs %s from the inbox]"
              .formatted(
                  method,
                  delivery.given.stream().skip(acknowledged).map(Delivery::positionOf).toList(),
                  e.getClass().getName(),
                  between(ids, acknowledged, ids.size())));
    }
  }

  /**
   * Removes inbox rows, and throws if this database has none of them. That can happen with a
   * routing data source: the tenant of the method's transaction may have been cleared by this time,
   * so that the statement goes to another database.
   */
  private void removeExisting(List<UUID> ids) {
    if (!ids.isEmpty() && !inbox.record(ids).contains(InboxOutcome.DUPLICATE)) {
      throw new IncorrectUpdateSemanticsDataAccessException("The rows are in another database");
    }
    remove(ids);
  }

  private void recordIfAcknowledgedLater(
      Delivery delivery, List<List<UUID>> ids, int acknowledged) {
    delivery.beforeLateAcknowledgment(count -> recordLate(between(ids, acknowledged, count)));
  }

  private void warnOnce() {
    if (!hasWarned.getAndSet(true)) {
      LOG.warn(
          method
              + " has returned without acknowledging a record, so a redelivery or duplicate of it is applied again. This is logged once. [Hint: acknowledge each applied record in the method, which takes effect after the commit; throw an exception for a failed one]");
    }
  }

  /**
   * Removes inbox rows, and returns false if the transaction has failed. The DELETE privilege is
   * normally checked at startup, but that is not possible for a tenant's database behind a routing
   * data source. So if the database denies the DELETE here, this method remembers the denial and
   * throws. When the record is then retried, no removal is attempted, so the record keeps its inbox
   * row.
   */
  private boolean remove(List<UUID> ids) {
    try {
      return inbox.remove(ids);
    } catch (DataAccessException e) {
      if (e.getCause() instanceof SQLException cause && JdbcInbox.isRefusal(cause)) {
        isDenied = true;
        LOG.error("Unsafe listener: " + method + " " + obstacle().orElseThrow());
      }
      throw e;
    }
  }

  private static List<UUID> between(List<List<UUID>> ids, int from, int to) {
    return ids.stream().limit(to).skip(from).flatMap(List::stream).toList();
  }

  /**
   * Writes the inbox rows of records that were acknowledged only after their rows had been removed.
   * It uses a new transaction. It does nothing inside another transaction, because it could wait
   * for an inbox row or a connection that the other transaction holds. A failure is only logged,
   * because it must not prevent the acknowledgment.
   */
  private void recordLate(List<UUID> ids) {
    try {
      if (!ids.isEmpty() && !TransactionSynchronizationManager.isActualTransactionActive()) {
        ownTransaction.executeWithoutResult(status -> inbox.record(ids));
      }
    } catch (RuntimeException e) {
      LOG.warn(
          "%s has acknowledged records after its transaction, and their inbox rows cannot be written: %s. A duplicate of them is applied again."
              .formatted(method, e.getClass().getName()));
    }
  }
}
