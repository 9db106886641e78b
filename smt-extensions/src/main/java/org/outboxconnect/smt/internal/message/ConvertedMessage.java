package org.outboxconnect.smt.internal.message;

import org.apache.kafka.connect.source.SourceRecord;

/**
 * A change record that the connector's task has created from a logical decoding message. The record
 * has the form of an insert into the outbox table.
 *
 * <p>The SMT {@code OutboxMessage} converts logical decoding messages to that form, but the task
 * can also convert a message itself, before the SMTs run. The SMT recognizes an already converted
 * record by its class, {@code ConvertedMessage}. The SMT passes such a record on unchanged, but
 * still counts it in the metric of converted messages.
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
