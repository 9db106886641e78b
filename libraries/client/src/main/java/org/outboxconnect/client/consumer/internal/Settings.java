package org.outboxconnect.client.consumer.internal;

import java.sql.Connection;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.client.consumer.InboxListener;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.client.consumer.KeyPolicy;
import org.outboxconnect.client.consumer.MessageContext;
import org.outboxconnect.client.consumer.TransactionPer;
import org.outboxconnect.client.consumer.TransactionRunner;
import org.outboxconnect.client.internal.InboxSchema;
import org.outboxconnect.client.internal.ReusedIds;
import org.outboxconnect.contract.internal.Backoff;

/**
 * The validated settings of a consumer.
 *
 * @param handlesBatches whether one call of the application's handler takes several records
 * @param sizesTransactions whether the records of a poll are divided into transactions that each
 *     take about 100 ms
 * @param parallelKeys the maximum number of record keys whose records are handled at the same time;
 *     0 if one thread handles all records in order
 */
public record Settings(
    String name,
    Inbox inbox,
    InboxSchema schema,
    RecordReader reader,
    ReusedIds contents,
    StoredPayloads payloads,
    KafkaSettings kafka,
    List<String> topics,
    TransactionRunner transactions,
    Handler handler,
    boolean handlesBatches,
    Predicate<InboxMessage> filter,
    @Nullable MessageContext context,
    FailureSettings failures,
    TransactionPer transactionPer,
    boolean sizesTransactions,
    int parallelKeys,
    int attempts,
    Backoff backoff,
    String deadLetterTopic,
    boolean createsDeadLetterTopic,
    boolean acceptsExpiringDeadLetters,
    KeyPolicy keyPolicy,
    SafeListener<InboxListener> listener) {

  /** Calls the application's listener. */
  public void report(Consumer<InboxListener> event) {
    listener.call(event);
  }

  /** The application's message handler or batch handler. */
  @FunctionalInterface
  public interface Handler {
    /** Applies records that are not duplicates. */
    void handle(Connection connection, List<Received.WithMessage> records) throws Exception;
  }
}
