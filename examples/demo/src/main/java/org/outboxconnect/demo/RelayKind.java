package org.outboxconnect.demo;

import org.outboxconnect.schema.SchemaScripts;

/** What carries events to Kafka: its connector, and what it needs and shows in the database. */
enum RelayKind {
  CDC(
      "outbox-cdc.json",
      SchemaScripts.ADMIN,
      "REPLICATION IN ROLE outbox_relay",
      "SELECT count(*) FROM pg_replication_slots WHERE slot_name = 'outbox' AND confirmed_flush_lsn >= '%s'::pg_lsn",
      "SELECT count(*) FROM pg_replication_slots WHERE slot_name = 'outbox' AND active"),

  POLLING(
      "outbox-polling.json",
      SchemaScripts.ROLES,
      "IN ROLE outbox_poller",
      "SELECT (count(*) = 0)::integer FROM outbox_connect.outbox WHERE published_at IS NULL",
      "SELECT count(*) FROM pg_stat_activity WHERE application_name ~ '^outbox-polling( |$)'"),
  EMBEDDED(POLLING);

  private final String connectorFile;
  private final SchemaScripts admin;
  private final String attributes;
  private final String hasSent;
  private final String isConnected;

  RelayKind(
      String connectorFile,
      SchemaScripts admin,
      String attributes,
      String hasSent,
      String isConnected) {
    this.connectorFile = connectorFile;
    this.admin = admin;
    this.attributes = attributes;
    this.hasSent = hasSent;
    this.isConnected = isConnected;
  }

  RelayKind(RelayKind same) {
    this(same.connectorFile, same.admin, same.attributes, same.hasSent, same.isConnected);
  }

  /** The packaged file, below connector-configs. */
  String connectorFile() {
    return connectorFile;
  }

  /** What a DBA runs for it. */
  SchemaScripts admin() {
    return admin;
  }

  /** Of its login. */
  String attributes() {
    return attributes;
  }

  /** Query that gives 1 once Kafka has everything that was committed before this position. */
  String hasSent(String logPosition) {
    return hasSent.formatted(logPosition);
  }

  /** Query that gives how many sessions it has. */
  String isConnected() {
    return isConnected;
  }
}
