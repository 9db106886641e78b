# connector-configs/outbox-cdc.json as a resource, for use without the Helm chart.
# Strimzi does not allow connector.class or tasks.max under config: use class and tasksMax.
apiVersion: kafka.strimzi.io/v1
kind: KafkaConnector
metadata:
  name: outbox
  labels:
    strimzi.io/cluster: outbox-connect
spec:
  class: org.outboxconnect.connect.OutboxCdcSource
  tasksMax: 2
  # Connect does not restart a FAILED task by itself.
  autoRestart:
    enabled: true
  config:
    database.hostname: "${env:OUTBOX_DB_HOST}"
    database.port: "${env:OUTBOX_DB_PORT}"
    database.dbname: "${env:OUTBOX_DB_NAME}"
    database.user: "${env:OUTBOX_DB_USER}"
    database.password: "${dir:/mnt/outbox/secrets:db-password}"
    topic.prefix: "outbox"
    publication.name: "outbox"
    slot.name: "outbox"
    producer.override.enable.idempotence: "true"
    producer.override.linger.ms: "0"
    producer.override.batch.size: "131072"
    producer.override.interceptor.classes: org.outboxconnect.connect.OutboxInterceptor
    key.converter: "org.apache.kafka.connect.storage.StringConverter"
    value.converter: "org.outboxconnect.connect.OutboxConverter"
    header.converter: "org.apache.kafka.connect.storage.StringConverter"
    predicates: "isOutboxInsert"
    predicates.isOutboxInsert.type: "org.outboxconnect.smt.IsOutboxInsert"
    transforms: "guard,headers,outbox"
    transforms.guard.type: "org.outboxconnect.smt.OutboxGuard"
    transforms.guard.on.violation: "park"
    transforms.headers.type: "org.outboxconnect.smt.OutboxHeaders"
    transforms.headers.predicate: "isOutboxInsert"
    transforms.outbox.type: "io.debezium.transforms.outbox.EventRouter"
    transforms.outbox.predicate: "isOutboxInsert"
    transforms.outbox.table.field.event.key: "aggregate_id"
    transforms.outbox.route.by.field: "aggregate_type"
    transforms.outbox.route.topic.replacement: "${routedByValue}.events"
    topic.creation.default.replication.factor: "-1"
    topic.creation.default.partitions: "6"
    topic.creation.groups: "heartbeat"
    topic.creation.heartbeat.include: "__debezium-heartbeat\\..*"
    topic.creation.heartbeat.replication.factor: "-1"
    topic.creation.heartbeat.partitions: "1"
    topic.creation.heartbeat.retention.ms: "86400000"
