# Replaces Kafka Connect with "outboxctl relay". It needs Compose 2.24.4 or later:
#
#   docker compose -f deploy/compose.yaml -f deploy/compose.relay.yaml up
#
# Its own name gives it its own volumes, whose outbox CDC has never relayed.
name: outbox-connect-relay

services:
  connect: !reset null
  spill: !reset null

  install:
    command: [outboxctl, install, --yes, --relay, polling, --writer, orders, --db-user, outbox_connector]
    environment:
      OUTBOXCTL_CONNECT: !reset null
    depends_on: !override
      postgres: {condition: service_healthy}

  monitor:
    environment:
      OUTBOX_MONITOR_CONNECT_CLUSTERS_0_URLS_0: !reset null

  relay:
    build:
      context: ..
      dockerfile: deploy/Dockerfile
      target: tools
      args:
        JRE_IMAGE: ${JRE_IMAGE:-eclipse-temurin:25-jre}
    read_only: true
    tmpfs: [/tmp]
    cap_drop: [ALL]
    command: [outboxctl, relay, --listen, "127.0.0.1:9189"]
    environment:
      OUTBOXCTL_URL: postgres://outbox_connector:outbox_connector@postgres/outbox
      OUTBOXCTL_BOOTSTRAP_SERVER: kafka:9092
    healthcheck:
      test: [CMD, http-ok, "9189", /health/ready]
    depends_on:
      install: {condition: service_completed_successfully}
      kafka: {condition: service_healthy}
