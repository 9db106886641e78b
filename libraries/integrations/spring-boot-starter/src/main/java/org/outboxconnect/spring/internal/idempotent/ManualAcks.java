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
import org.outboxconnect.client.internal.InboxEntry;
import org.outboxconnect.client.internal.InboxTable.Recorded;
import org.outboxconnect.spring.internal.DataSources;
import org.outboxconnect.spring.internal.OutboxProperties;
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
 * Removes the inbox rows of the records that an {@code @Idempotent} listener method has not
 * acknowledged. It applies to listener containers with a manual ack mode.
 *
 * <p>A record's inbox row is written before the method is called, in the method's transaction. If
 * the row stayed although the method had not acknowledged the record, a redelivery would be skipped
 * as a duplicate. Without the row, the redelivered record is applied again.
 *
 * <p>The method's own writes commit whether or not it acknowledges the record. Rolling them back
 * would be wrong, because an unacknowledged record is not always redelivered. For example, the
 * method may acknowledge the record later, or may acknowledge only every nth record. The writes
 * would then be lost.
 *
 * <p>This class normally removes the row within the method's transaction. But suppose that the
 * application acknowledges the record in a transaction callback, after the method has returned. If
 * the row were removed, the method's writes would commit without it. After a crash, the record
 * could be redelivered, and the writes would be repeated. So if the application has registered any
 * callback, this class lets the row commit together with the writes. It then removes the row after
 * the transaction, if the record is still unacknowledged.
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

  /** What happens to the inbox row of a record that the method has not acknowledged. */
  private enum Unacknowledged {
    REMOVE_ROW,
    KEEP_ROW,
    /** The application has to choose, so the start fails. */
    UNDECIDED
  }

  private final Unacknowledged unacknowledged;
  private final boolean isStrict;

  private volatile boolean isDenied;
  private final AtomicBoolean hasWarned = new AtomicBoolean();

  ManualAcks(
      IdempotentMethod method,
      TransactionInbox inbox,
      TransactionManager manager,
      boolean checksPrivilege,
      OutboxProperties properties) {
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
    this.isStrict = properties.isStrict() && method.annotation.strict();
    this.unacknowledged = hasParameter ? Unacknowledged.REMOVE_ROW : withoutParameter(properties);
    this.isDenied =
        unacknowledged == Unacknowledged.REMOVE_ROW
            && checksPrivilege
            && inbox instanceof JdbcInbox table
            && DataSources.router(table.dataSource()).isEmpty()
            && table.deniesRemoval();
  }

  /**
   * Decides for a method that has no {@code Acknowledgment} parameter. Such a method can get the
   * acknowledgment from the message headers. But it may also take the headers for another purpose,
   * never acknowledge, and rely on the inbox rows to skip redelivered records. Only the application
   * knows which is meant.
   */
  private Unacknowledged withoutParameter(OutboxProperties properties) {
    if (takesAcknowledgment && properties.isStrict() && properties.namesStrict()) {
      return Unacknowledged.REMOVE_ROW;
    }
    return isStrict ? Unacknowledged.UNDECIDED : Unacknowledged.KEEP_ROW;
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
    } else if (unacknowledged == Unacknowledged.UNDECIDED) {
      return Optional.of(
          "has a manual ack mode and takes the message headers, but has no Acknowledgment parameter, so it is unclear what a record means that it leaves unacknowledged. [Hint: if such a record has failed and must be applied again, add an Acknowledgment parameter; if it is applied and its redelivery must be skipped, use @Idempotent(strict = false)]");
    }
    return isDenied
        ? Optional.of(
            "may not delete inbox rows, so a record that it leaves unacknowledged is skipped when it is redelivered. [Hint: GRANT DELETE ON inbox to the application's role]")
        : Optional.empty();
  }

  /**
   * Removes the inbox rows of unacknowledged records, now or after the transaction's callbacks.
   * Call it inside the transaction, after the listener method has returned. The list {@code ids}
   * has one element for each record that the listener method was given. That element contains the
   * record's entries in the inbox.
   */
  void omitUnacknowledged(Delivery delivery, List<List<InboxEntry>> ids) {
    int acknowledged = delivery.acknowledged();
    if (acknowledged >= ids.size() || obstacle().isPresent()) {
      return;
    } else if (unacknowledged == Unacknowledged.KEEP_ROW) {
      if (!mayAcknowledgeInCallback() && !hasWarned.getAndSet(true)) {
        LOG.warn(
            method
                + " has returned without acknowledging a record, which keeps its inbox row and is skipped when it is redelivered. This is logged once. [Hint: to have it applied again, add an Acknowledgment parameter]");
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
    } else if (remove(List.of(InboxEntry.unique(UUID.randomUUID())))) {
      // A callback may still acknowledge, so remove the rows only after the callbacks. The
      // condition above deletes a random ID as a test. That changes nothing, but proves that the
      // database role may delete rows, and that no SQL error has aborted the transaction.
      delivery.afterCallbacks(() -> removeAfterCallbacks(delivery, ids));
    } else {
      rollBack(ids, acknowledged);
    }
  }

  /**
   * Handles the case that an SQL error has aborted the transaction, but the listener method has
   * caught the error and returned normally. If the listener method was given one record, the
   * transaction is marked for rollback. If it was given a batch and has acknowledged a part of it,
   * an exception reports the first unacknowledged record as the failed record.
   */
  private static void rollBack(List<List<InboxEntry>> ids, int acknowledged) {
    if (ids.size() == 1) {
      TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
    } else if (acknowledged > 0) {
      // Throw only if some records are acknowledged. If none is, the whole batch has to fail. That
      // needs no exception here, because the commit of the aborted transaction fails anyway.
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
  private void removeAfterCallbacks(Delivery delivery, List<List<InboxEntry>> ids) {
    // The application can reject a record of a batch with Acknowledgment.nack(index, sleep). In the
    // listener method, that call rolls the transaction back. In a transaction callback, the call
    // comes too late for a rollback, so the records before the index stay applied. Count those
    // records as acknowledged, so that they keep their inbox rows.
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
                  rowsOf(between(ids, acknowledged, ids.size()))));
    }
  }

  /**
   * Removes inbox rows, and throws if the current database has none of them. That can happen with a
   * routing data source, which selects the database by the current tenant. Suppose that the
   * application clears the current tenant after the listener method's transaction. The transaction
   * that is meant to remove the rows then runs in another database.
   */
  private void removeExisting(List<InboxEntry> ids) {
    if (!ids.isEmpty() && inbox.record(ids).stream().allMatch(Recorded::isNew)) {
      throw new IncorrectUpdateSemanticsDataAccessException("The rows are in another database");
    }
    remove(ids);
  }

  private void recordIfAcknowledgedLater(
      Delivery delivery, List<List<InboxEntry>> ids, int acknowledged) {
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
   * Removes inbox rows, and returns false if an earlier SQL error has aborted the transaction.
   *
   * <p>The DELETE privilege is normally checked at startup, but that is not possible for a tenant's
   * database behind a routing data source. So if the database denies the DELETE here, this method
   * throws, and the record fails. Only for a listener that is not strict, it also remembers the
   * denial. When the record is then retried, no removal is attempted, so it keeps its inbox row.
   */
  private boolean remove(List<InboxEntry> ids) {
    try {
      return inbox.remove(rowsOf(ids));
    } catch (DataAccessException e) {
      if (!isStrict && e.getCause() instanceof SQLException cause && JdbcInbox.isRefusal(cause)) {
        isDenied = true;
        LOG.error("Unsafe listener: " + method + " " + obstacle().orElseThrow());
      }
      throw e;
    }
  }

  private static List<UUID> rowsOf(List<InboxEntry> entries) {
    return entries.stream().flatMap(entry -> entry.rowIds().stream()).toList();
  }

  private static List<InboxEntry> between(List<List<InboxEntry>> ids, int from, int to) {
    return ids.stream().limit(to).skip(from).flatMap(List::stream).toList();
  }

  /**
   * Writes the inbox rows of records that were acknowledged only after their rows had been removed.
   * It uses a new transaction. If the calling thread is already in a transaction, it writes
   * nothing, because the new transaction could have to wait for an inbox row or a connection that
   * the open transaction holds. A failure is only logged, because it must not prevent the
   * acknowledgment.
   */
  private void recordLate(List<InboxEntry> ids) {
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
