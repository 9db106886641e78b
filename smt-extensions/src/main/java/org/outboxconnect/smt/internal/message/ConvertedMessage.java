package org.outboxconnect.smt.internal.message;

import org.apache.kafka.connect.source.SourceRecord;

/** The change for a message that the task has already parsed. {@code OutboxMessage} counts it. */
public final class ConvertedMessage extends SourceRecord {

  /** Has the same content as the change. */
  public ConvertedMessage(SourceRecord change) {
    super(
        change.sourcePartition(),
        change.sourceOffset(),
        change.topic(),
        change.kafkaPartition(),
        change.keySchema(),
        change.key(),
        change.valueSchema(),
        change.value(),
        change.timestamp(),
        change.headers());
  }
}
