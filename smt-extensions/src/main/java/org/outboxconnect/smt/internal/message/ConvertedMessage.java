package org.outboxconnect.smt.internal.message;

import org.apache.kafka.connect.source.SourceRecord;

/**
 * A change record that the connector's task has created from a logical decoding message. The record
 * has the form of an insert into the outbox table.
 *
 * <p>The SMT {@code OutboxMessage} performs the same conversion, but the task can convert a message
 * before the SMTs run. This class shows the SMT that the task has done so. The SMT then passes the
 * record on unchanged, but still counts it in the metric of converted messages.
 */
public final class ConvertedMessage extends SourceRecord {

  /** Creates a record with the same content as the change. */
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
