package org.outboxconnect.connect.internal.cdc;

import org.apache.kafka.connect.source.SourceRecord;

/** A row of {@code outbox_fallback}. */
record Flag(Table table, long lsn, long position, String id) {

  /**
   * @param home the quoted schema of the registry that lists the outbox
   */
  record Table(String home, String schema, String name) {
    String plainName() {
      return schema + "." + name;
    }

    String quotedName() {
      return "\"%s\".\"%s\"".formatted(schema.replace("\"", "\"\""), name.replace("\"", "\"\""));
    }
  }

  /** Carries the flag to {@code commitRecord}, which gets the record as it was before the SMTs. */
  static final class FlaggedRecord extends SourceRecord {
    final Flag flag;

    FlaggedRecord(SourceRecord record, Flag flag) {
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
