package org.outboxconnect.connect.internal.cdc.change;

import org.apache.kafka.connect.source.SourceRecord;

/**
 * A flag, which is a row of the table {@code outbox_fallback}. A flag marks a row of an outbox
 * table as a fallback row. The relay must read such a row from the outbox table, because it is
 * possible that no slot can deliver the row's insert.
 */
public record Flag(Table table, long lsn, long position, String id) {

  /**
   * The outbox table that contains the flagged row.
   *
   * @param installation the quoted name of the database schema whose table {@code outbox_registry}
   *     lists this outbox
   */
  public record Table(String installation, String schema, String name) {
    public String plainName() {
      return schema + "." + name;
    }

    public String quotedName() {
      return "\"%s\".\"%s\"".formatted(schema.replace("\"", "\"\""), name.replace("\"", "\"\""));
    }
  }

  /**
   * The record of a fallback row. The row's flag is deleted once Kafka has acknowledged the record,
   * or the event has been stored as a held event.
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
