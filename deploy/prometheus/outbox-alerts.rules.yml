# Alerts on the metrics of the replication slot monitor. Each has a page in docs/runbooks/, and tests in
# deploy/prometheus/tests/ that make it fire and stay silent. Where an alert has two severities, the
# condition of "warning" includes that of "critical": let Alertmanager inhibit the lower one.
#
# "last_over_time …": when a server cannot be polled, ages and bytes are absent, and when Kafka Connect does not answer,
# its tasks are. An alert on them must not end by that.
groups:
  - name: outbox-slots
    rules:
      - alert: OutboxSlotLost
        expr: outbox_slot_wal_status{outbox_slot_wal_status="lost"} == 1
        labels:
          severity: critical
        annotations:
          summary: 'Slot {{ $labels.slot }} of server {{ $labels.server }} is lost'
          description: 'The server has removed WAL that the slot needed, or has invalidated the slot. Nobody can read from it again.'
          runbook_url: docs/runbooks/OutboxSlotLost.md
      - alert: OutboxSlotUnreserved
        expr: outbox_slot_wal_status{outbox_slot_wal_status="unreserved"} == 1
        labels:
          severity: critical
        annotations:
          summary: 'Slot {{ $labels.slot }} of server {{ $labels.server }} is about to be lost'
          description: 'The slot retains more than max_slot_wal_keep_size allows. The next checkpoint removes WAL that it needs.'
          runbook_url: docs/runbooks/OutboxSlotUnreserved.md
      - alert: OutboxSlotMissing
        expr: outbox_slot_verdict{outbox_slot_verdict="slot_missing"} == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'Slot {{ $labels.slot }} of server {{ $labels.server }} is not there'
          description: 'A slot that the monitor is told to expect does not exist on this primary.'
          runbook_url: docs/runbooks/OutboxSlotMissing.md
      - alert: OutboxSlotGap
        expr: outbox_slot_verdict{outbox_slot_verdict="gap"} == 1
        labels:
          severity: critical
        annotations:
          summary: 'Slot {{ $labels.slot }} of server {{ $labels.server }} is ahead of Kafka Connect'
          description: 'The slot is confirmed further than the offsets that Kafka Connect has stored. Events have been or will be skipped.'
          runbook_url: docs/runbooks/OutboxSlotGap.md
      - alert: OutboxPublicationWrong
        expr: outbox_slot_verdict{outbox_slot_verdict="publication_wrong"} == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'The publication for slot {{ $labels.slot }} of server {{ $labels.server }} does not publish the outbox'
          description: 'The publication does not exist, does not hold the outbox, or publishes no inserts. Events leave the database for nobody.'
          runbook_url: docs/runbooks/OutboxPublicationWrong.md
      - alert: OutboxSlotExhaustion
        expr: |-
          (
            outbox_slot_time_to_exhaustion_seconds
            or
            (
              last_over_time(outbox_slot_time_to_exhaustion_seconds[1h])
              and on (server) outbox_monitor_status_stale == 1
            )
          ) < 86400
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'Slot {{ $labels.slot }} of server {{ $labels.server }} runs out of room'
          description: 'The slot is not catching up. At the pace of the last day the room for its WAL ends in {{ $value | humanizeDuration }}.'
          runbook_url: docs/runbooks/OutboxSlotExhaustion.md
      - alert: OutboxSlotExhaustion
        expr: |-
          (
            outbox_slot_time_to_exhaustion_seconds
            or
            (
              last_over_time(outbox_slot_time_to_exhaustion_seconds[1h])
              and on (server) outbox_monitor_status_stale == 1
            )
          ) < 14400
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: 'Slot {{ $labels.slot }} of server {{ $labels.server }} runs out of room'
          description: 'The slot is not catching up. At the pace of the last day the room for its WAL ends in {{ $value | humanizeDuration }}.'
          runbook_url: docs/runbooks/OutboxSlotExhaustion.md
      - alert: OutboxSlotNoConsumer
        expr: |-
          outbox_slot_verdict{outbox_slot_verdict="no_consumer"} == 1
          and on (server, slot) outbox_slot_severity{outbox_slot_severity=~"warning|critical"} == 1
        labels:
          severity: warning
        annotations:
          summary: 'Nobody reads from slot {{ $labels.slot }} of server {{ $labels.server }}'
          description: 'No consumer is connected, and the WAL that the slot retains grows.'
          runbook_url: docs/runbooks/OutboxSlotNoConsumer.md
      - alert: OutboxSlotNoConsumer
        expr: |-
          outbox_slot_verdict{outbox_slot_verdict="no_consumer"} == 1
          and on (server, slot) outbox_slot_severity{outbox_slot_severity=~"critical"} == 1
        labels:
          severity: critical
        annotations:
          summary: 'Nobody reads from slot {{ $labels.slot }} of server {{ $labels.server }}'
          description: 'No consumer is connected, and the WAL that the slot retains grows.'
          runbook_url: docs/runbooks/OutboxSlotNoConsumer.md
      - alert: OutboxConsumerFrozen
        expr: |-
          outbox_slot_verdict{outbox_slot_verdict="frozen_consumer"} == 1
          and on (server, slot) outbox_slot_severity{outbox_slot_severity=~"critical"} == 1
        labels:
          severity: critical
        annotations:
          summary: 'The consumer of slot {{ $labels.slot }} of server {{ $labels.server }} is connected and silent'
          description: 'It has said nothing for a minute while WAL waits for it. Slot and connector look well to everybody else.'
          runbook_url: docs/runbooks/OutboxConsumerFrozen.md
      - alert: OutboxCommitBlocked
        expr: outbox_slot_verdict{outbox_slot_verdict="commit_blocked"} == 1
        labels:
          severity: critical
        annotations:
          summary: 'The consumer of slot {{ $labels.slot }} of server {{ $labels.server }} takes events and confirms none'
          description: 'Everything was sent to the consumer, events wait, and nothing has been confirmed for three minutes.'
          runbook_url: docs/runbooks/OutboxCommitBlocked.md
      - alert: OutboxTransactionPinned
        expr: |-
          outbox_slot_verdict{outbox_slot_verdict="transaction_pinned"} == 1
          and on (server, slot) outbox_slot_severity{outbox_slot_severity=~"warning|critical"} == 1
        labels:
          severity: warning
        annotations:
          summary: 'An open transaction keeps WAL of slot {{ $labels.slot }} of server {{ $labels.server }}'
          description: 'Events flow, but a transaction that has written and stays open keeps the server from removing WAL.'
          runbook_url: docs/runbooks/OutboxTransactionPinned.md
      - alert: OutboxIdlePinned
        expr: |-
          outbox_slot_verdict{outbox_slot_verdict="idle_pinned"} == 1
          and on (server, slot) outbox_slot_severity{outbox_slot_severity=~"warning|critical"} == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Slot {{ $labels.slot }} of server {{ $labels.server }} cannot confirm the WAL of others'
          description: 'The outbox is idle, others write, and without an event of its own the consumer cannot move the slot.'
          runbook_url: docs/runbooks/OutboxIdlePinned.md
      - alert: OutboxSlotLagging
        expr: |-
          max without (outbox_slot_verdict) (outbox_slot_verdict{outbox_slot_verdict=~"lagging|giant_transaction"} == 1)
          and on (server, slot) outbox_slot_severity{outbox_slot_severity=~"warning|critical"} == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Slot {{ $labels.slot }} of server {{ $labels.server }} falls behind'
          description: 'The consumer confirms more slowly than WAL is written, or has been decoding one large transaction for long.'
          runbook_url: docs/runbooks/OutboxSlotLagging.md
      - alert: OutboxSlotHorizon
        expr: |-
          (
            outbox_slot_catalog_xmin_age_transactions
            or
            (
              last_over_time(outbox_slot_catalog_xmin_age_transactions[1h])
              and on (server) outbox_monitor_status_stale == 1
            )
          ) > 50000000
          unless on (server, slot) outbox_slot_wal_status{outbox_slot_wal_status="lost"} == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'Slot {{ $labels.slot }} of server {{ $labels.server }} keeps row versions from vacuum'
          description: 'The catalog horizon of the slot is {{ $value | humanize }} transactions old.'
          runbook_url: docs/runbooks/OutboxSlotHorizon.md
      - alert: OutboxSlotHorizon
        expr: |-
          (
            outbox_slot_catalog_xmin_age_transactions
            or
            (
              last_over_time(outbox_slot_catalog_xmin_age_transactions[1h])
              and on (server) outbox_monitor_status_stale == 1
            )
          ) > 200000000
          unless on (server, slot) outbox_slot_wal_status{outbox_slot_wal_status="lost"} == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: 'Slot {{ $labels.slot }} of server {{ $labels.server }} keeps row versions from vacuum'
          description: 'The catalog horizon of the slot is {{ $value | humanize }} transactions old.'
          runbook_url: docs/runbooks/OutboxSlotHorizon.md
      - alert: OutboxSlotUnexpected
        expr: |-
          outbox_slot_expected == 0
          and on (server) outbox_slot_expected == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'Nobody has named slot {{ $labels.slot }} of server {{ $labels.server }}'
          description: 'The slot is on no list of expected slots. What nobody knows, nobody reads.'
          runbook_url: docs/runbooks/OutboxSlotUnexpected.md
  - name: outbox-slot-size
    interval: 5m # it reads a whole day
    rules:
      - alert: OutboxSlotTooSmall
        expr: |-
          outbox_slot_headroom_bytes
          < on (server) group_left ()
          max by (server) (max_over_time(increase(outbox_server_wal_written_bytes_total[1h])[1d:5m]))
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: 'Slot {{ $labels.slot }} of server {{ $labels.server }} has less room than one busy hour writes'
          description: 'The room that is left is less than the WAL of the busiest hour of the last day. One outage during such an hour costs the slot.'
          runbook_url: docs/runbooks/OutboxSlotTooSmall.md
  - name: outbox-relay
    rules:
      - alert: OutboxOldestUnpublishedTooOld
        expr: |-
          (
            outbox_table_oldest_unpublished_age_seconds
            or
            (
              last_over_time(outbox_table_oldest_unpublished_age_seconds[1h])
              and on (server) outbox_monitor_status_stale == 1
            )
          ) > 180
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: 'Events of {{ $labels.schema }}.{{ $labels.table }} on server {{ $labels.server }} are not published'
          description: 'The oldest event has waited for {{ $value | humanizeDuration }}. Whatever shows green, events do not arrive.'
          runbook_url: docs/runbooks/OutboxOldestUnpublishedTooOld.md
      - alert: OutboxOldestUnpublishedTooOld
        expr: |-
          (
            outbox_table_oldest_unpublished_age_seconds
            or
            (
              last_over_time(outbox_table_oldest_unpublished_age_seconds[1h])
              and on (server) outbox_monitor_status_stale == 1
            )
          ) > 300
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'Events of {{ $labels.schema }}.{{ $labels.table }} on server {{ $labels.server }} are not published'
          description: 'The oldest event has waited for {{ $value | humanizeDuration }}. Whatever shows green, events do not arrive.'
          runbook_url: docs/runbooks/OutboxOldestUnpublishedTooOld.md
      - alert: OutboxCanaryLate
        expr: |-
          (
            outbox_canary_waiting_seconds
            or
            (
              last_over_time(outbox_canary_waiting_seconds[1h])
              and on (server) outbox_monitor_status_stale == 1
            )
          ) > 300
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'The canary of slot {{ $labels.slot }} of server {{ $labels.server }} is not confirmed'
          description: 'A WAL position that the monitor noted has been unconfirmed for {{ $value | humanizeDuration }}.'
          runbook_url: docs/runbooks/OutboxCanaryLate.md
      - alert: OutboxCanaryNotArriving
        expr: |-
          (
            outbox_canary_arrival_waiting_seconds
            or
            (
              last_over_time(outbox_canary_arrival_waiting_seconds[1h])
              and on (server) outbox_monitor_status_stale == 1
            )
          ) > 300
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'The canary of slot {{ $labels.slot }} of server {{ $labels.server }} does not come to Kafka'
          description: 'A message that the monitor wrote has not been seen in Kafka for {{ $value | humanizeDuration }}, whatever the slot confirms.'
          runbook_url: docs/runbooks/OutboxCanaryNotArriving.md
  - name: outbox-connect
    rules:
      - alert: OutboxTaskFailed
        expr: |-
          (
            outbox_connector_task_state{outbox_connector_task_state="failed"}
            or
            (
              last_over_time(outbox_connector_task_state{outbox_connector_task_state="failed"}[1h])
              and on (connect_cluster, connector) outbox_connector_probe_success == 0
            )
          ) == 1
          or outbox_connector_state{outbox_connector_state="failed"} == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'Connector {{ $labels.connector }} of cluster {{ $labels.connect_cluster }} has failed'
          description: 'Kafka Connect has given up{{ with $labels.task }} task {{ . }}{{ end }}. It does not start it again by itself.'
          runbook_url: docs/runbooks/OutboxTaskFailed.md
      - alert: OutboxTaskNotRunning
        expr: |-
          (
            outbox_connector_state{outbox_connector_state="running"} == 1
            unless on (connect_cluster, connector) outbox_connector_task_state{outbox_connector_task_state="running"} == 1
          )
          unless on (connect_cluster, connector) outbox_connector_task_state{outbox_connector_task_state="failed"} == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Connector {{ $labels.connector }} of cluster {{ $labels.connect_cluster }} has no running task'
          description: 'The connector is RUNNING, but none of its tasks is: they are unassigned, or there are none.'
          runbook_url: docs/runbooks/OutboxTaskNotRunning.md
      - alert: OutboxConnectUnreachable
        expr: outbox_connector_probe_success == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Kafka Connect does not tell about connector {{ $labels.connector }} of cluster {{ $labels.connect_cluster }}'
          description: 'No worker of the cluster answers the monitor. The slots are still watched; tasks are not.'
          runbook_url: docs/runbooks/OutboxConnectUnreachable.md
      - alert: OutboxTaskRestartLoop
        expr: increase(outbox_connector_task_restarts_total[1h]) > 2
        labels:
          severity: warning
        annotations:
          summary: 'Tasks of connector {{ $labels.connector }} of cluster {{ $labels.connect_cluster }} fail again and again'
          description: 'The monitor has restarted its tasks {{ $value | humanize }} times within an hour.'
          runbook_url: docs/runbooks/OutboxTaskRestartLoop.md
  - name: outbox-server
    rules:
      - alert: OutboxArchiverFailing
        expr: outbox_server_archiver_failing == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'The archiver of server {{ $labels.server }} fails'
          description: 'WAL that is not archived stays on the disk. It is not the slot that fills it.'
          runbook_url: docs/runbooks/OutboxArchiverFailing.md
  - name: outbox-monitor
    rules:
      - alert: OutboxMonitorDown
        expr: absent(outbox_monitor_build_info)
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: 'The replication slot monitor is gone'
          description: 'Prometheus gets nothing from any monitor, so none of the other alerts about slots and outboxes can fire.'
          runbook_url: docs/runbooks/OutboxMonitorDown.md
      - alert: OutboxServerNotWatched
        expr: |-
          (
            group by (server) (last_over_time(outbox_monitor_up[1h]))
            unless on (server) outbox_monitor_up
          )
          and on () group(outbox_monitor_build_info)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Server {{ $labels.server }} is no longer watched'
          description: 'A monitor runs, but none tells about this server any more.'
          runbook_url: docs/runbooks/OutboxServerNotWatched.md
      - alert: OutboxServerUnreachable
        expr: |-
          outbox_monitor_up == 0
          or outbox_monitor_status_stale == 1
          or time() - outbox_monitor_last_success_timestamp_seconds > 3 * scalar(max(outbox_monitor_poll_interval_seconds)) + 120
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: 'The monitor cannot poll server {{ $labels.server }}'
          description: 'What the other metrics say about the server is old. Slots may be in trouble unseen.'
          runbook_url: docs/runbooks/OutboxServerUnreachable.md
      - alert: OutboxProbeFailing
        expr: outbox_monitor_probe_success == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Probe {{ $labels.probe }} of server {{ $labels.server }} fails'
          description: 'The monitor cannot see a part of the server. Alerts that need it stay silent.'
          runbook_url: docs/runbooks/OutboxProbeFailing.md
      - alert: OutboxAlertDeliveryFailing
        expr: |-
          increase(outbox_alert_delivery_failures_total[30m]) > 2
          unless on (webhook) increase(outbox_alert_deliveries_total[30m]) > 0
        labels:
          severity: warning
        annotations:
          summary: 'Webhook {{ $labels.webhook }} takes no alerts'
          description: 'The monitor has tried for half an hour and has delivered nothing.'
          runbook_url: docs/runbooks/OutboxAlertDeliveryFailing.md
