package org.outboxconnect.client.consumer;

import java.util.List;
import javax.sql.DataSource;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.client.internal.InboxSchema;

/** Checked settings of a consumer. */
record Settings(
    String name,
    Inbox inbox,
    InboxSchema schema,
    RecordReader reader,
    KafkaSettings kafka,
    List<String> topics,
    DataSource dataSource,
    BatchHandler handler,
    TransactionPer transactionPer,
    int attempts,
    Backoff backoff,
    String deadLetterTopic,
    KeyPolicy keyPolicy,
    SafeListener<InboxListener> listener) {}
