package org.outboxconnect.smt.internal.message;

import org.apache.kafka.connect.source.SourceRecord;

/**
 * The change record for a logical decoding message that the connector's task has already converted
 * to an insert, before the SMTs run. The SMT {@code OutboxMessage} recognizes such a record by this
 * class. It passes the record on unchanged, but counts it in its metric of converted messages.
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
