package org.outboxconnect.dynamodb;

import static java.util.Objects.requireNonNull;
import static org.outboxconnect.dynamodb.internal.Attributes.number;
import static software.amazon.awssdk.services.dynamodb.model.AttributeValue.fromS;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import org.outboxconnect.client.InboxOutcome;
import org.outboxconnect.client.internal.InboxEntry;
import org.outboxconnect.document.internal.StoredForm;
import org.outboxconnect.dynamodb.internal.Attributes;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.TransactWriteItem;
import software.amazon.awssdk.services.dynamodb.model.TransactWriteItemsRequest;
import software.amazon.awssdk.services.dynamodb.model.TransactionCanceledException;

/**
 * Records which events a consumer has applied. The consumer's code that applies an event is called
 * the <i>handler</i>. The inbox stores the event's ID in the same transaction as the handler's
 * changes. Thread-safe.
 */
public final class DynamoDbInbox {

  private final String table;
  private final String prefix;
  private final Duration retention;

  private DynamoDbInbox(String table, String consumer, Duration retention) {
    this.table = table;
    this.prefix = StoredForm.inboxPrefix(consumer, retention);
    this.retention = retention;
  }

  /**
   * Creates the inbox of one consumer, in a table such as {@code shop.inbox}.
   *
   * @param retention how long an event's ID is kept; it must exceed the time for which Kafka can
   *     redeliver the event
   */
  public static DynamoDbInbox of(String table, String consumer, Duration retention) {
    return new DynamoDbInbox(table, consumer, retention);
  }

  /**
   * Runs the handler's transaction, unless the event has been applied before. The handler's actions
   * are given in {@code request}. This method appends one more action, which inserts the event's
   * ID, and so cancels the transaction if that ID is already in the inbox.
   *
   * @param send the function that sends the request to DynamoDB. Normally, pass {@code
   *     client::transactWriteItems}. If the transaction should also publish events, pass a function
   *     that calls {@link DynamoDbOutbox#write}.
   * @throws TransactionCanceledException if the transaction is cancelled for any cause other than a
   *     duplicate, such as a failed condition of the handler. The exception has one cancellation
   *     reason for each action, and the reasons for the handler's actions come first.
   */
  public InboxOutcome apply(
      UUID id, TransactWriteItemsRequest request, Consumer<TransactWriteItemsRequest> send) {
    if (InboxEntry.FOR_ANOTHER.equals(id)) {
      return InboxOutcome.DUPLICATE;
    }
    List<TransactWriteItem> actions = new ArrayList<>(request.transactItems());
    int own = actions.size();
    Map<String, AttributeValue> item =
        Map.of(
            StoredForm.ID,
            fromS(prefix + requireNonNull(id, "id")),
            StoredForm.EXPIRES_AT,
            number(Instant.now().plus(retention).getEpochSecond()));
    actions.add(Attributes.insert(table, item));
    TransactionLimits.require(actions);
    try {
      send.accept(request.toBuilder().transactItems(actions).build());
      return InboxOutcome.FIRST_TIME;
    } catch (TransactionCanceledException e) {
      // To recognize a duplicate, look only at the action that inserts the event's ID. For a
      // duplicate, the handler's conditions may fail too, because the first delivery has already
      // changed the handler's items.
      if (e.cancellationReasons().size() > own
          && Attributes.CONDITION_FAILED.equals(e.cancellationReasons().get(own).code())) {
        return InboxOutcome.DUPLICATE;
      }
      throw e;
    }
  }
}
