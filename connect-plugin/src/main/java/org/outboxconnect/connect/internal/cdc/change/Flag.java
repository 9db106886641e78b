package org.outboxconnect.connect.internal.cdc.change;

import org.apache.kafka.connect.source.SourceRecord;

/** A row of {@code outbox_fallback}. It marks an outbox row that may be missing from every slot. */
public record Flag(Table table, long lsn, long position, String id) {

  /**
   * The outbox of a flag.
   *
   * @param installation the quoted schema of the registry that lists the outbox
   */
  public record Table(String installation, String schema, String name) {
    public String plainName() {
      return schema + "." + name;
    }

    public String quotedName() {
      return "\"%s\".\"%s\"".formatted(schema.replace("\"", "\"\""), name.replace("\"", "\"\""));
    }
  }

  /** The record of a fallback row. Its flag is deleted once it is acknowledged or held. */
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
