package org.outboxconnect.dynamodb.internal;

import java.util.List;
import java.util.function.Supplier;
import org.outboxconnect.document.internal.Definition;
import org.outboxconnect.document.internal.DocumentDatabase;
import org.outboxconnect.document.internal.EventCollection;
import org.outboxconnect.document.internal.StoredForm;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.streams.DynamoDbStreamsClient;

/**
 * A store in DynamoDB, which consists of the tables whose names begin with {@code prefix}. Closing
 * the store closes {@code client}.
 *
 * @param streams creates a client for DynamoDB Streams. The code that obtains such a client must
 *     close it
 */
public record DynamoDbStore(
    DynamoDbClient client, Supplier<DynamoDbStreamsClient> streams, String prefix)
    implements DocumentDatabase {

  @Override
  public List<String> outboxCandidates() {
    return StoredForm.outboxesAmong(
        client.listTablesPaginator().tableNames().stream()
            .filter(table -> table.startsWith(prefix))
            .map(table -> table.substring(prefix.length())));
  }

  @Override
  public EventCollection outbox(String name) {
    return new DynamoDbEvents(client, streams, prefix + name);
  }

  @Override
  public Definition inbox() {
    return new Tables(client, List.of(Tables.inbox(prefix + StoredForm.INBOX)));
  }

  @Override
  public boolean isMetered() {
    return true;
  }

  @Override
  public void close() {
    client.close();
  }
}
