package org.outboxconnect.connect.internal.cdc.change;

import org.apache.kafka.connect.source.SourceRecord;

/**
 * A flag, which is a row of the table {@code outbox_fallback}. A flag marks a row of an outbox
 * table as a fallback row. The relay cannot rely on a slot to deliver the insert of a fallback row,
 * so it must read the row from the outbox table.
 */
public record Flag(OutboxName table, long lsn, long position, String id) {

  /**
   * The Kafka Connect record of a fallback row, together with the row's flag. The flag is deleted
   * once Kafka has acknowledged the record, or once the relay has stored the event in {@code
   * outbox_held} to send it later.
   */
  public static final class FlaggedRecord extends SourceRecord {
    public final Flag flag;

    public FlaggedRecord(SourceRecord record, Flag flag) {
      super(
          record.sourcePartition(),
          record.sourceOffset(),
          record.topic(),
          record.kafkaPartition(),
          record.keySchema(),
          record.key(),
          record.valueSchema(),
          record.value(),
          record.timestamp(),
          record.headers());
      this.flag = flag;
    }
  }
}
