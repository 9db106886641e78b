# A Connect cluster for the outbox, for Strimzi 1.1 or later. Change the bootstrap address and the image.
# The Secret outbox-db holds the connector's password in the key db-password. See docs/guides/deployment.md.
apiVersion: kafka.strimzi.io/v1
kind: KafkaConnect
metadata:
  name: outbox-connect
  annotations:
    # The operator creates connectors from KafkaConnector resources, and deletes all others.
    strimzi.io/use-connector-resources: "true"
spec:
  replicas: 2
  bootstrapServers: my-cluster-kafka-bootstrap:9092
  groupId: outbox-connect
  configStorageTopic: outbox-connect-configs
  offsetStorageTopic: outbox-connect-offsets
  statusStorageTopic: outbox-connect-status
  # The target "strimzi" of deploy/Dockerfile, and the Kafka version of its base image.
  image: registry.example.com/outbox-connect-strimzi:0.11.0
  version: 4.4.0
  resources:
    requests: {cpu: 500m, memory: 2Gi}
    limits: {memory: 2Gi}
  jvmOptions:
    -Xmx: 1g
  config:
    # With fewer than three brokers, use their number.
    config.storage.replication.factor: "3"
    offset.storage.replication.factor: "3"
    status.storage.replication.factor: "3"
    key.converter: org.apache.kafka.connect.storage.StringConverter
    value.converter: org.apache.kafka.connect.storage.StringConverter
    plugin.discovery: service_load
    # The relays read their producer's metrics through JMX. Strimzi's metrics reporter would otherwise replace this one.
    producer.metric.reporters: org.apache.kafka.common.metrics.JmxReporter
    # The rest equals connector-configs/worker.properties, except that Strimzi mounts only below /mnt.
    config.providers: env,dir
    config.providers.env.class: org.apache.kafka.common.config.provider.EnvVarConfigProvider
    config.providers.env.param.allowlist.pattern: ^OUTBOX_.*$
    config.providers.dir.class: org.apache.kafka.common.config.provider.DirectoryConfigProvider
    config.providers.dir.param.allowed.paths: /mnt/outbox/secrets
    scheduled.rebalance.max.delay.ms: "15000"
    offset.flush.interval.ms: "5000"
    topic.creation.enable: "true"
    connector.client.config.override.policy: All
  template:
    pod:
      volumes:
        - name: outbox-secrets
          secret:
            secretName: outbox-db
    connectContainer:
      # The database of kafka-connector.yaml. The Helm chart's connector does not use these variables.
      env:
        - name: OUTBOX_DB_HOST
          value: postgres.default.svc
        - name: OUTBOX_DB_PORT
          value: "5432"
        - name: OUTBOX_DB_NAME
          value: outbox
        - name: OUTBOX_DB_USER
          value: outbox_connector
      volumeMounts:
        - name: outbox-secrets
          mountPath: /mnt/outbox/secrets
          readOnly: true
