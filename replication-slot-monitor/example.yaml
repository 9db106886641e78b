# Every setting of the replication slot monitor. Only a server's url is required, and for a single
# database `--url postgres://user@host/database` replaces this file.
# docs/reference/replication-slot-monitor.md describes each key and its default.
# Environment variables such as OUTBOX_MONITOR_SERVERS_0_URL override this file.

listen: 127.0.0.1:9188
# Alerts link to the runbooks below this URL.
external-url: https://outbox-monitor.example.com/
poll-interval: 15s
# Keeps 24 hours of WAL history across restarts.
history-directory: /var/lib/outbox-monitor

# These are the defaults.
thresholds:
  waiting-warning: 1m
  waiting-critical: 5m
  confirm-flat: 3m
  silent-warning: 30s
  silent-critical: 1m
  inactive-warning: 5m
  inactive-critical: 30m
  transaction-warning: 15m
  giant-info: 1m
  giant-warning: 15m
  trend-window: 15m
  shortest-trend: 3m
  gap-for: 1m
  exhaustion-critical: 4h
  exhaustion-warning: 1d
  retained-warning-bytes: 10GiB
  horizon-warning: 50000000
  horizon-critical: 200000000
  checkpoint-stalled: 3
  role-change-grace: 2m
  unused-warning: 2m

servers:
  - name: orders
    # A postgres:// URL works too.
    url: jdbc:postgresql://db.example.com:5432/orders?sslmode=verify-full
    user: outbox_monitor_login
    # Reread at each connection, so rotating the password needs no restart.
    password-file: /etc/outbox/secrets/monitor-password
    slots:
      include: ["*"]
      exclude: ["pg_basebackup_*"]
      # A missing slot raises an alert.
      expected: [outbox]
    # SQL cannot report the size of the volume.
    wal-volume-size: 100GiB
    # provider-idle-limit: 40h
    wal-directory-interval: 60s
    # Only for outboxes that outbox_registry does not describe. The others are discovered.
    outboxes:
      - schema: public
        table: outbox
        mode: transient
        slot: outbox
        publication: outbox
    # Measures how long the connector takes to confirm the end of WAL. With prefix or kafka, it writes
    # logical decoding messages that every slot of the database receives, so normally omit both.
    canary:
      interval: 60s
      slots: [outbox]
      prefix: outbox-canary
      # Needs kafka-clients in lib/ next to the jar.
      kafka:
        properties-file: /etc/outbox/kafka-consumer.properties
        topic: outbox.message

connect-clusters:
  - name: main
    urls: ["http://connect-1.example.com:8083", "http://connect-2.example.com:8083"]
    user: monitor
    password-file: /etc/outbox/secrets/connect-password
    # Default: the connectors whose host, port and database equal a server's url.
    connectors:
      - name: outbox
        # Optional if there is one server.
        server: orders
        # Default: the connector's slot.name. A polling connector has none.
        slot: outbox
    # Off by default. A task is never restarted if that could skip events.
    restart-failed-tasks:
      attempts: 5
      first-wait: 1m
      longest-wait: 30m

webhooks:
  - name: chat
    # A chat webhook URL contains a token, so keep it in a file.
    url-file: /etc/outbox/secrets/chat-url
    format: slack
    min-severity: warning
    repeat-interval: 4h
    # Use never if the Prometheus rules already send these alerts to the same people.
    headroom-alerts: always
