# The whole pipeline on one machine. In the release folder, target/dist:
#
#   docker compose -f deploy/compose.yaml up
#
# For evaluation only: the passwords are public, and Kafka and the HTTP ports have no authentication.
name: outbox-connect

x-build: &build
  context: ..
  dockerfile: deploy/Dockerfile
  args:
    KAFKA_IMAGE: &kafka-image ${KAFKA_IMAGE:-apache/kafka:4.4.0}
    JRE_IMAGE: ${JRE_IMAGE:-eclipse-temurin:25-jre}

x-restricted: &restricted
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]

services:
  postgres:
    image: ${POSTGRES_IMAGE:-postgres:19}
    user: postgres
    command: [postgres, -c, wal_level=logical]
    environment:
      POSTGRES_DB: outbox
      POSTGRES_USER: postgres
      POSTGRES_PASSWORD: postgres
    volumes:
      - postgres-data:/var/lib/postgresql
      - ./compose/roles.sql:/docker-entrypoint-initdb.d/roles.sql:ro
    ports: ["127.0.0.1:5432:5432"]
    healthcheck:
      # Over TCP, because the server listens only on its socket while roles.sql runs.
      test: [CMD, pg_isready, -h, 127.0.0.1, -U, postgres, -d, outbox]
      interval: 2s
      start_period: 5m

  kafka:
    image: *kafka-image
    environment:
      CLUSTER_ID: b3V0Ym94LWNvbm5lY3QtMQ
      KAFKA_NODE_ID: "1"
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@localhost:9093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_INTER_BROKER_LISTENER_NAME: INTERNAL
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: INTERNAL:PLAINTEXT,HOST:PLAINTEXT,CONTROLLER:PLAINTEXT
      KAFKA_LISTENERS: INTERNAL://:9092,HOST://:29092,CONTROLLER://localhost:9093
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://kafka:9092,HOST://localhost:29092
      KAFKA_LOG_DIRS: /var/lib/kafka/data
      KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: "0"
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: "1"
      KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: "1"
      KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: "1"
    volumes:
      - kafka-data:/var/lib/kafka/data
    ports: ["127.0.0.1:29092:29092"]
    healthcheck:
      test: [CMD, bash, -c, ": </dev/tcp/127.0.0.1/9092"]
      interval: 2s
      start_period: 5m

  connect:
    build: {<<: *build, target: connect}
    environment:
      OUTBOX_KAFKA_BOOTSTRAP: kafka:9092
      OUTBOX_KAFKA_REPLICAS: "1"
      OUTBOX_DB_PASSWORD: &connector-password outbox_connector
    ports: ["127.0.0.1:8083:8083"]
    depends_on:
      postgres: {condition: service_healthy}
      kafka: {condition: service_healthy}

  # Creates the schema, the slot and the connector, and exits. A later run adds only what is missing.
  install:
    <<: *restricted
    build: {<<: *build, target: tools}
    command: [outboxctl, install, --yes, --writer, orders, --db-password-ref, "$${env:OUTBOX_DB_PASSWORD}"]
    environment:
      OUTBOXCTL_URL: postgres://postgres:postgres@postgres/outbox
      OUTBOXCTL_CONNECT: http://connect:8083
      OUTBOXCTL_BOOTSTRAP_SERVER: kafka:9092
      OUTBOX_DB_PASSWORD: *connector-password
    healthcheck: {disable: true}
    depends_on:
      connect: {condition: service_healthy}

  # Checks the slot every minute, and drops it if it is stalled and retains too much WAL. The events stay in the
  # outbox table, and the connector creates the slot again.
  spill:
    <<: *restricted
    build: {<<: *build, target: tools}
    command: [sh, -c, "trap 'exit 0' TERM; while :; do outboxctl spill --above auto --yes; sleep 60 & wait; done"]
    environment:
      OUTBOXCTL_URL: postgres://outbox_connector@postgres/outbox
      PGPASSWORD: *connector-password
    healthcheck: {disable: true}
    depends_on:
      install: {condition: service_completed_successfully}

  monitor:
    <<: *restricted
    build: {<<: *build, target: tools}
    environment:
      OUTBOX_MONITOR_SERVERS_0_URL: postgres://monitor:monitor@postgres/outbox
      OUTBOX_MONITOR_CONNECT_CLUSTERS_0_URLS_0: http://connect:8083
      OUTBOX_MONITOR_EXTERNAL_URL: http://localhost:9188
      OUTBOX_MONITOR_HISTORY_DIRECTORY: /var/lib/outbox-monitor
    volumes:
      - monitor-data:/var/lib/outbox-monitor
    ports: ["127.0.0.1:9188:9188"]
    depends_on:
      install: {condition: service_completed_successfully}

  orders:
    <<: *restricted
    build: {<<: *build, target: orders}
    environment:
      SPRING_DATASOURCE_URL: jdbc:postgresql://postgres/outbox
      SPRING_KAFKA_BOOTSTRAP_SERVERS: kafka:9092
    ports: ["127.0.0.1:8080:8080"]
    depends_on:
      install: {condition: service_completed_successfully}

  prometheus:
    profiles: [observability]
    image: ${PROMETHEUS_IMAGE:-prom/prometheus:v3.17.0}
    volumes:
      - prometheus-data:/prometheus
      - ./compose/prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ./prometheus:/etc/prometheus/rules:ro
    ports: ["127.0.0.1:9090:9090"]
    healthcheck:
      test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:9090/-/ready"]
      interval: 5s
      start_period: 1m
    depends_on:
      monitor: {condition: service_healthy}

  grafana:
    profiles: [observability]
    image: ${GRAFANA_IMAGE:-grafana/grafana:13.2.3}
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/dashboards/outbox-connect.json
    volumes:
      - grafana-data:/var/lib/grafana
      - ./compose/grafana-datasource.yml:/etc/grafana/provisioning/datasources/outbox.yml:ro
      - ./compose/grafana-dashboards.yml:/etc/grafana/provisioning/dashboards/outbox.yml:ro
      - ./grafana:/etc/grafana/dashboards:ro
    ports: ["127.0.0.1:3000:3000"]
    healthcheck:
      test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:3000/api/health"]
      interval: 5s
      start_period: 5m
    depends_on:
      prometheus: {condition: service_healthy}

volumes:
  postgres-data:
  kafka-data:
  monitor-data:
  prometheus-data:
  grafana-data:
