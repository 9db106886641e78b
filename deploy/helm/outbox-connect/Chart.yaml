apiVersion: v2
name: outbox-connect
description: One PostgreSQL outbox with its Strimzi connector, cleanup job and replication slot monitor
type: application
version: 0.11.0
appVersion: 0.11.0
kubeVersion: ">=1.25.0-0"
