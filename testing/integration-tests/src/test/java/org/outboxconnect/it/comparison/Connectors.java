package org.outboxconnect.it.comparison;

import java.util.function.UnaryOperator;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.stack.connect.ConnectorFile;

/** The configurations that are compared. */
final class Connectors {

  /**
   * Debezium's connector and router with the settings that suit an outbox: a publication of
   * inserts, heartbeats that move the slot, endless retries, and no skipped errors. It creates
   * topics and has an idempotent producer, as our preset does.
   */
  private static final String DEBEZIUM =
      """
      {
        "name": "debezium",
        "config": {
          "connector.class": "io.debezium.connector.postgresql.PostgresConnector",
          "tasks.max": "1",
          "database.hostname": "${env:OUTBOX_DB_HOST}",
          "database.port": "${env:OUTBOX_DB_PORT}",
          "database.password": "${dir:/etc/outbox/secrets:db-password}",
          "plugin.name": "pgoutput",
          "publication.name": "debezium",
          "publication.autocreate.mode": "disabled",
          "slot.name": "debezium",
          "table.include.list": "public.outboxevent",
          "snapshot.mode": "no_data",
          "skipped.operations": "u,d,t",
          "tombstones.on.delete": "false",
          "extended.headers.enabled": "false",
          "heartbeat.interval.ms": "10000",
          "heartbeat.action.query": "SELECT pg_logical_emit_message(true, 'heartbeat', now()::text)",
          "message.prefix.exclude.list": "(?s).*",
          "poll.interval.ms": "50",
          "errors.max.retries": "-1",
          "errors.tolerance": "none",
          "event.converting.failure.handling.mode": "fail",
          "producer.override.enable.idempotence": "true",
          "key.converter": "org.apache.kafka.connect.storage.StringConverter",
          "value.converter": "org.apache.kafka.connect.storage.StringConverter",
          "header.converter": "org.apache.kafka.connect.storage.StringConverter",
          "predicates": "isOutbox",
          "predicates.isOutbox.type": "org.apache.kafka.connect.transforms.predicates.TopicNameMatches",
          "predicates.isOutbox.pattern": ".*[.]public[.]outboxevent",
          "transforms": "outbox",
          "transforms.outbox.type": "io.debezium.transforms.outbox.EventRouter",
          "transforms.outbox.predicate": "isOutbox",
          "topic.creation.default.replication.factor": "-1",
          "topic.creation.default.partitions": "6"
        }
      }
      """;

  private Connectors() {}

  /** The default preset. */
  static Setup ours() {
    ConnectorFile preset =
        ConnectorFile.read(CdcPipeline.root().resolve("connector-configs/outbox-cdc.json"));
    return new Setup(preset.with("database.user", CdcPipeline.RELAY), type -> type + ".events");
  }

  static Setup debezium() {
    return new Setup(
        ConnectorFile.parse(DEBEZIUM).with("database.user", Database.DEBEZIUM_ROLE),
        type -> "outbox.event." + type);
  }

  /**
   * A configuration without its database.
   *
   * @param topics gives the topic of an aggregate type
   */
  record Setup(ConnectorFile connector, UnaryOperator<String> topics) {}
}
