package org.outboxconnect.dynamodb;

import java.util.List;
import java.util.stream.Stream;
import org.outboxconnect.dynamodb.internal.Attributes;
import software.amazon.awssdk.services.dynamodb.model.TransactWriteItem;

/** Refuses a transaction that DynamoDB would reject, before it is sent. */
final class TransactionLimits {

  private static final int MAX_ACTIONS = 100;
  private static final long MAX_BYTES = 4L * 1024 * 1024;

  private TransactionLimits() {}

  static void requireCount(int actions) {
    if (actions > MAX_ACTIONS) {
      throw new IllegalArgumentException(
          "The transaction has at least %d actions, and DynamoDB allows %d. [Hint: write fewer events at once; each takes one action, and each aggregate one more]"
              .formatted(actions, MAX_ACTIONS));
    }
  }

  /**
   * Checks the number of actions and their size. The computed size is only a lower bound, because
   * it omits the existing items that the caller updates. Only DynamoDB knows their size.
   */
  static void require(List<TransactWriteItem> actions) {
    requireCount(actions.size());
    long bytes =
        actions.stream()
            .flatMap(action -> Stream.ofNullable(action.put()))
            .mapToLong(put -> Attributes.textBytes(put.item()))
            .sum();
    if (bytes > MAX_BYTES) {
      throw new IllegalArgumentException(
          "The transaction has at least %d bytes, and DynamoDB allows 4 MiB. [Hint: write fewer events at once, or give the writer a payload store with a low threshold]"
              .formatted(bytes));
    }
  }
}
