# Whole situations of operation, in which every alert has to stay silent, but for the one that is named.
rule_files:
  - ../outbox-alerts.rules.yml
evaluation_interval: 1m
tests:
  - name: 'a connector is restarted: four minutes without consumer, then it catches up'
    interval: 1m
    input_series:
      - {series: 'outbox_monitor_build_info{version="1"}', values: '1+0x30'}
      - {series: 'outbox_monitor_poll_interval_seconds', values: '15+0x30'}
      - {series: 'outbox_monitor_up{server="main"}', values: '1+0x30'}
      - {series: 'outbox_monitor_status_stale{server="main"}', values: '0+0x30'}
      - {series: 'outbox_monitor_last_success_timestamp_seconds{server="main"}', values: '0+60x30'}
      - {series: 'outbox_monitor_probe_success{server="main",probe="publication"}', values: '1+0x30'}
      - {series: 'outbox_server_standby{server="main"}', values: '0+0x30'}
      - {series: 'outbox_server_archiver_failing{server="main"}', values: '0+0x30'}
      - {series: 'outbox_server_wal_written_bytes_total{server="main"}', values: '0+60000000x30'}
      - {series: 'outbox_slot_expected{server="main",slot="outbox"}', values: '1+0x30'}
      - {series: 'outbox_slot_active{server="main",slot="outbox"}', values: '1+0x5 0+0x3 1+0x20'}
      - {series: 'outbox_slot_retained_wal_bytes{server="main",slot="outbox"}', values: '2000000+0x5 60000000+60000000x3 100000000 2000000+0x20'}
      - {series: 'outbox_slot_headroom_bytes{server="main",slot="outbox"}', values: '100000000000+0x30'}
      - {series: 'outbox_slot_time_to_exhaustion_seconds{server="main",slot="outbox"}', values: '+Inf+0x30'}
      - {series: 'outbox_slot_catalog_xmin_age_transactions{server="main",slot="outbox"}', values: '900+0x30'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="healthy"}', values: '1+0x9 0+0x1 1+0x17'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="idle"}', values: '0+0x9 0+0x1 0+0x17'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="catching_up"}', values: '0+0x9 1+0x1 0+0x17'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="lagging"}', values: '0+0x9 0+0x1 0+0x17'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="giant_transaction"}', values: '0+0x9 0+0x1 0+0x17'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="transaction_pinned"}', values: '0+0x9 0+0x1 0+0x17'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="idle_pinned"}', values: '0+0x9 0+0x1 0+0x17'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="frozen_consumer"}', values: '0+0x9 0+0x1 0+0x17'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="commit_blocked"}', values: '0+0x9 0+0x1 0+0x17'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="no_consumer"}', values: '0+0x9 0+0x1 0+0x17'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="task_failed"}', values: '0+0x9 0+0x1 0+0x17'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="slot_missing"}', values: '0+0x9 0+0x1 0+0x17'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="slot_lost"}', values: '0+0x9 0+0x1 0+0x17'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="gap"}', values: '0+0x9 0+0x1 0+0x17'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="publication_wrong"}', values: '0+0x9 0+0x1 0+0x17'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="horizon"}', values: '0+0x9 0+0x1 0+0x17'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="unknown"}', values: '0+0x9 0+0x1 0+0x17'}
      - {series: 'outbox_slot_severity{server="main",slot="outbox",outbox_slot_severity="ok"}', values: '1+0x9 0+0x1 1+0x17'}
      - {series: 'outbox_slot_severity{server="main",slot="outbox",outbox_slot_severity="info"}', values: '0+0x9 1+0x1 0+0x17'}
      - {series: 'outbox_slot_severity{server="main",slot="outbox",outbox_slot_severity="warning"}', values: '0+0x9 0+0x1 0+0x17'}
      - {series: 'outbox_slot_severity{server="main",slot="outbox",outbox_slot_severity="critical"}', values: '0+0x9 0+0x1 0+0x17'}
      - {series: 'outbox_slot_wal_status{server="main",slot="outbox",outbox_slot_wal_status="reserved"}', values: '1+0x29'}
      - {series: 'outbox_slot_wal_status{server="main",slot="outbox",outbox_slot_wal_status="extended"}', values: '0+0x29'}
      - {series: 'outbox_slot_wal_status{server="main",slot="outbox",outbox_slot_wal_status="unreserved"}', values: '0+0x29'}
      - {series: 'outbox_slot_wal_status{server="main",slot="outbox",outbox_slot_wal_status="lost"}', values: '0+0x29'}
      - {series: 'outbox_table_oldest_unpublished_age_seconds{server="main",schema="public",table="outbox"}', values: '1+0x5 60 120 180 230 40 1+0x20'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="running"}', values: '1+0x5 0+0x3 1+0x19'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="failed"}', values: '0+0x5 0+0x3 0+0x19'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="paused"}', values: '0+0x5 0+0x3 0+0x19'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="unassigned"}', values: '0+0x5 1+0x3 0+0x19'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="restarting"}', values: '0+0x5 0+0x3 0+0x19'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="destroyed"}', values: '0+0x5 0+0x3 0+0x19'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="unknown"}', values: '0+0x5 0+0x3 0+0x19'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="running"}', values: '1+0x29'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="failed"}', values: '0+0x29'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="paused"}', values: '0+0x29'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="stopped"}', values: '0+0x29'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="unassigned"}', values: '0+0x29'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="restarting"}', values: '0+0x29'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="unknown"}', values: '0+0x29'}
      - {series: 'outbox_connector_probe_success{connect_cluster="main",connector="outbox"}', values: '1+0x30'}
      - {series: 'outbox_connector_task_restarts_total{connect_cluster="main",connector="outbox"}', values: '0+0x30'}
      - {series: 'outbox_canary_waiting_seconds{server="main",slot="outbox"}', values: '0+0x5 60 120 180 240 0+0x20'}
      - {series: 'outbox_alert_delivery_failures_total{webhook="chat"}', values: '0+0x30'}
      - {series: 'outbox_alert_deliveries_total{webhook="chat"}', values: '2+0x30'}
    alert_rule_test:
      - eval_time: 6m
        alertname: OutboxSlotLost
        exp_alerts: []
      - eval_time: 6m
        alertname: OutboxSlotUnreserved
        exp_alerts: []
      - eval_time: 6m
        alertname: OutboxSlotMissing
        exp_alerts: []
      - eval_time: 6m
        alertname: OutboxSlotGap
        exp_alerts: []
      - eval_time: 6m
        alertname: OutboxPublicationWrong
        exp_alerts: []
      - eval_time: 6m
        alertname: OutboxSlotExhaustion
        exp_alerts: []
      - eval_time: 6m
        alertname: OutboxSlotNoConsumer
        exp_alerts: []
      - eval_time: 6m
        alertname: OutboxConsumerFrozen
        exp_alerts: []
      - eval_time: 6m
        alertname: OutboxCommitBlocked
        exp_alerts: []
      - eval_time: 6m
        alertname: OutboxTransactionPinned
        exp_alerts: []
      - eval_time: 6m
        alertname: OutboxIdlePinned
        exp_alerts: []
      - eval_time: 6m
        alertname: OutboxSlotLagging
        exp_alerts: []
      - eval_time: 6m
        alertname: OutboxSlotHorizon
        exp_alerts: []
      - eval_time: 6m
        alertname: OutboxSlotUnexpected
        exp_alerts: []
      - eval_time: 6m
        alertname: OutboxSlotTooSmall
        exp_alerts: []
      - eval_time: 6m
        alertname: OutboxOldestUnpublishedTooOld
        exp_alerts: []
      - eval_time: 6m
        alertname: OutboxCanaryLate
        exp_alerts: []
      - eval_time: 6m
        alertname: OutboxCanaryNotArriving
        exp_alerts: []
      - eval_time: 6m
        alertname: OutboxTaskFailed
        exp_alerts: []
      - eval_time: 6m
        alertname: OutboxTaskNotRunning
        exp_alerts: []
      - eval_time: 6m
        alertname: OutboxConnectUnreachable
        exp_alerts: []
      - eval_time: 6m
        alertname: OutboxTaskRestartLoop
        exp_alerts: []
      - eval_time: 6m
        alertname: OutboxArchiverFailing
        exp_alerts: []
      - eval_time: 6m
        alertname: OutboxMonitorDown
        exp_alerts: []
      - eval_time: 6m
        alertname: OutboxServerNotWatched
        exp_alerts: []
      - eval_time: 6m
        alertname: OutboxServerUnreachable
        exp_alerts: []
      - eval_time: 6m
        alertname: OutboxProbeFailing
        exp_alerts: []
      - eval_time: 6m
        alertname: OutboxAlertDeliveryFailing
        exp_alerts: []
      - eval_time: 10m
        alertname: OutboxSlotLost
        exp_alerts: []
      - eval_time: 10m
        alertname: OutboxSlotUnreserved
        exp_alerts: []
      - eval_time: 10m
        alertname: OutboxSlotMissing
        exp_alerts: []
      - eval_time: 10m
        alertname: OutboxSlotGap
        exp_alerts: []
      - eval_time: 10m
        alertname: OutboxPublicationWrong
        exp_alerts: []
      - eval_time: 10m
        alertname: OutboxSlotExhaustion
        exp_alerts: []
      - eval_time: 10m
        alertname: OutboxSlotNoConsumer
        exp_alerts: []
      - eval_time: 10m
        alertname: OutboxConsumerFrozen
        exp_alerts: []
      - eval_time: 10m
        alertname: OutboxCommitBlocked
        exp_alerts: []
      - eval_time: 10m
        alertname: OutboxTransactionPinned
        exp_alerts: []
      - eval_time: 10m
        alertname: OutboxIdlePinned
        exp_alerts: []
      - eval_time: 10m
        alertname: OutboxSlotLagging
        exp_alerts: []
      - eval_time: 10m
        alertname: OutboxSlotHorizon
        exp_alerts: []
      - eval_time: 10m
        alertname: OutboxSlotUnexpected
        exp_alerts: []
      - eval_time: 10m
        alertname: OutboxSlotTooSmall
        exp_alerts: []
      - eval_time: 10m
        alertname: OutboxOldestUnpublishedTooOld
        exp_alerts: []
      - eval_time: 10m
        alertname: OutboxCanaryLate
        exp_alerts: []
      - eval_time: 10m
        alertname: OutboxCanaryNotArriving
        exp_alerts: []
      - eval_time: 10m
        alertname: OutboxTaskFailed
        exp_alerts: []
      - eval_time: 10m
        alertname: OutboxTaskNotRunning
        exp_alerts: []
      - eval_time: 10m
        alertname: OutboxConnectUnreachable
        exp_alerts: []
      - eval_time: 10m
        alertname: OutboxTaskRestartLoop
        exp_alerts: []
      - eval_time: 10m
        alertname: OutboxArchiverFailing
        exp_alerts: []
      - eval_time: 10m
        alertname: OutboxMonitorDown
        exp_alerts: []
      - eval_time: 10m
        alertname: OutboxServerNotWatched
        exp_alerts: []
      - eval_time: 10m
        alertname: OutboxServerUnreachable
        exp_alerts: []
      - eval_time: 10m
        alertname: OutboxProbeFailing
        exp_alerts: []
      - eval_time: 10m
        alertname: OutboxAlertDeliveryFailing
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxSlotLost
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxSlotUnreserved
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxSlotMissing
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxSlotGap
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxPublicationWrong
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxSlotExhaustion
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxSlotNoConsumer
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxConsumerFrozen
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxCommitBlocked
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxTransactionPinned
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxIdlePinned
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxSlotLagging
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxSlotHorizon
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxSlotUnexpected
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxSlotTooSmall
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxOldestUnpublishedTooOld
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxCanaryLate
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxCanaryNotArriving
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxTaskFailed
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxTaskNotRunning
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxConnectUnreachable
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxTaskRestartLoop
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxArchiverFailing
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxMonitorDown
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxServerNotWatched
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxServerUnreachable
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxProbeFailing
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxAlertDeliveryFailing
        exp_alerts: []
      - eval_time: 25m
        alertname: OutboxSlotLost
        exp_alerts: []
      - eval_time: 25m
        alertname: OutboxSlotUnreserved
        exp_alerts: []
      - eval_time: 25m
        alertname: OutboxSlotMissing
        exp_alerts: []
      - eval_time: 25m
        alertname: OutboxSlotGap
        exp_alerts: []
      - eval_time: 25m
        alertname: OutboxPublicationWrong
        exp_alerts: []
      - eval_time: 25m
        alertname: OutboxSlotExhaustion
        exp_alerts: []
      - eval_time: 25m
        alertname: OutboxSlotNoConsumer
        exp_alerts: []
      - eval_time: 25m
        alertname: OutboxConsumerFrozen
        exp_alerts: []
      - eval_time: 25m
        alertname: OutboxCommitBlocked
        exp_alerts: []
      - eval_time: 25m
        alertname: OutboxTransactionPinned
        exp_alerts: []
      - eval_time: 25m
        alertname: OutboxIdlePinned
        exp_alerts: []
      - eval_time: 25m
        alertname: OutboxSlotLagging
        exp_alerts: []
      - eval_time: 25m
        alertname: OutboxSlotHorizon
        exp_alerts: []
      - eval_time: 25m
        alertname: OutboxSlotUnexpected
        exp_alerts: []
      - eval_time: 25m
        alertname: OutboxSlotTooSmall
        exp_alerts: []
      - eval_time: 25m
        alertname: OutboxOldestUnpublishedTooOld
        exp_alerts: []
      - eval_time: 25m
        alertname: OutboxCanaryLate
        exp_alerts: []
      - eval_time: 25m
        alertname: OutboxCanaryNotArriving
        exp_alerts: []
      - eval_time: 25m
        alertname: OutboxTaskFailed
        exp_alerts: []
      - eval_time: 25m
        alertname: OutboxTaskNotRunning
        exp_alerts: []
      - eval_time: 25m
        alertname: OutboxConnectUnreachable
        exp_alerts: []
      - eval_time: 25m
        alertname: OutboxTaskRestartLoop
        exp_alerts: []
      - eval_time: 25m
        alertname: OutboxArchiverFailing
        exp_alerts: []
      - eval_time: 25m
        alertname: OutboxMonitorDown
        exp_alerts: []
      - eval_time: 25m
        alertname: OutboxServerNotWatched
        exp_alerts: []
      - eval_time: 25m
        alertname: OutboxServerUnreachable
        exp_alerts: []
      - eval_time: 25m
        alertname: OutboxProbeFailing
        exp_alerts: []
      - eval_time: 25m
        alertname: OutboxAlertDeliveryFailing
        exp_alerts: []
  - name: 'a nightly batch of 40 minutes at 50 MB/s, which the consumer follows with two minutes of delay'
    interval: 1m
    input_series:
      - {series: 'outbox_monitor_build_info{version="1"}', values: '1+0x120'}
      - {series: 'outbox_monitor_poll_interval_seconds', values: '15+0x120'}
      - {series: 'outbox_monitor_up{server="main"}', values: '1+0x120'}
      - {series: 'outbox_monitor_status_stale{server="main"}', values: '0+0x120'}
      - {series: 'outbox_monitor_last_success_timestamp_seconds{server="main"}', values: '0+60x120'}
      - {series: 'outbox_monitor_probe_success{server="main",probe="publication"}', values: '1+0x120'}
      - {series: 'outbox_server_standby{server="main"}', values: '0+0x120'}
      - {series: 'outbox_server_archiver_failing{server="main"}', values: '0+0x120'}
      - {series: 'outbox_server_wal_written_bytes_total{server="main"}', values: '0+60000000x30 1800000000+3000000000x40 121800000000+60000000x50'}
      - {series: 'outbox_slot_expected{server="main",slot="outbox"}', values: '1+0x120'}
      - {series: 'outbox_slot_active{server="main",slot="outbox"}', values: '1+0x120'}
      - {series: 'outbox_slot_retained_wal_bytes{server="main",slot="outbox"}', values: '2000000+0x30 3000000000+0x40 2000000+0x48'}
      - {series: 'outbox_slot_headroom_bytes{server="main",slot="outbox"}', values: '200000000000+0x30 197000000000+0x40 200000000000+0x48'}
      - {series: 'outbox_slot_time_to_exhaustion_seconds{server="main",slot="outbox"}', values: '+Inf+0x32 3900+0x2 +Inf+0x84'}
      - {series: 'outbox_slot_catalog_xmin_age_transactions{server="main",slot="outbox"}', values: '900+0x120'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="healthy"}', values: '1+0x30 0+0x9 0+0x3 0+0x2 0+0x22 1+0x48'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="idle"}', values: '0+0x30 0+0x9 0+0x3 0+0x2 0+0x22 0+0x48'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="catching_up"}', values: '0+0x30 1+0x9 0+0x3 0+0x2 1+0x22 0+0x48'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="lagging"}', values: '0+0x30 0+0x9 0+0x3 1+0x2 0+0x22 0+0x48'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="giant_transaction"}', values: '0+0x30 0+0x9 1+0x3 0+0x2 0+0x22 0+0x48'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="transaction_pinned"}', values: '0+0x30 0+0x9 0+0x3 0+0x2 0+0x22 0+0x48'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="idle_pinned"}', values: '0+0x30 0+0x9 0+0x3 0+0x2 0+0x22 0+0x48'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="frozen_consumer"}', values: '0+0x30 0+0x9 0+0x3 0+0x2 0+0x22 0+0x48'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="commit_blocked"}', values: '0+0x30 0+0x9 0+0x3 0+0x2 0+0x22 0+0x48'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="no_consumer"}', values: '0+0x30 0+0x9 0+0x3 0+0x2 0+0x22 0+0x48'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="task_failed"}', values: '0+0x30 0+0x9 0+0x3 0+0x2 0+0x22 0+0x48'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="slot_missing"}', values: '0+0x30 0+0x9 0+0x3 0+0x2 0+0x22 0+0x48'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="slot_lost"}', values: '0+0x30 0+0x9 0+0x3 0+0x2 0+0x22 0+0x48'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="gap"}', values: '0+0x30 0+0x9 0+0x3 0+0x2 0+0x22 0+0x48'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="publication_wrong"}', values: '0+0x30 0+0x9 0+0x3 0+0x2 0+0x22 0+0x48'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="horizon"}', values: '0+0x30 0+0x9 0+0x3 0+0x2 0+0x22 0+0x48'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="unknown"}', values: '0+0x30 0+0x9 0+0x3 0+0x2 0+0x22 0+0x48'}
      - {series: 'outbox_slot_severity{server="main",slot="outbox",outbox_slot_severity="ok"}', values: '1+0x30 0+0x13 0+0x2 0+0x22 1+0x48'}
      - {series: 'outbox_slot_severity{server="main",slot="outbox",outbox_slot_severity="info"}', values: '0+0x30 1+0x13 0+0x2 1+0x22 0+0x48'}
      - {series: 'outbox_slot_severity{server="main",slot="outbox",outbox_slot_severity="warning"}', values: '0+0x30 0+0x13 1+0x2 0+0x22 0+0x48'}
      - {series: 'outbox_slot_severity{server="main",slot="outbox",outbox_slot_severity="critical"}', values: '0+0x30 0+0x13 0+0x2 0+0x22 0+0x48'}
      - {series: 'outbox_slot_wal_status{server="main",slot="outbox",outbox_slot_wal_status="reserved"}', values: '1+0x30 0+0x40 1+0x47'}
      - {series: 'outbox_slot_wal_status{server="main",slot="outbox",outbox_slot_wal_status="extended"}', values: '0+0x30 1+0x40 0+0x47'}
      - {series: 'outbox_slot_wal_status{server="main",slot="outbox",outbox_slot_wal_status="unreserved"}', values: '0+0x30 0+0x40 0+0x47'}
      - {series: 'outbox_slot_wal_status{server="main",slot="outbox",outbox_slot_wal_status="lost"}', values: '0+0x30 0+0x40 0+0x47'}
      - {series: 'outbox_table_oldest_unpublished_age_seconds{server="main",schema="public",table="outbox"}', values: '1+0x30 30+0x5 120+0x34 1+0x49'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="running"}', values: '1+0x119'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="failed"}', values: '0+0x119'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="paused"}', values: '0+0x119'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="unassigned"}', values: '0+0x119'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="restarting"}', values: '0+0x119'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="destroyed"}', values: '0+0x119'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="unknown"}', values: '0+0x119'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="running"}', values: '1+0x119'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="failed"}', values: '0+0x119'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="paused"}', values: '0+0x119'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="stopped"}', values: '0+0x119'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="unassigned"}', values: '0+0x119'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="restarting"}', values: '0+0x119'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="unknown"}', values: '0+0x119'}
      - {series: 'outbox_connector_probe_success{connect_cluster="main",connector="outbox"}', values: '1+0x120'}
      - {series: 'outbox_connector_task_restarts_total{connect_cluster="main",connector="outbox"}', values: '0+0x120'}
      - {series: 'outbox_canary_waiting_seconds{server="main",slot="outbox"}', values: '0+0x120'}
      - {series: 'outbox_alert_delivery_failures_total{webhook="chat"}', values: '0+0x120'}
      - {series: 'outbox_alert_deliveries_total{webhook="chat"}', values: '2+0x120'}
    alert_rule_test:
      - eval_time: 33m
        alertname: OutboxSlotLost
        exp_alerts: []
      - eval_time: 33m
        alertname: OutboxSlotUnreserved
        exp_alerts: []
      - eval_time: 33m
        alertname: OutboxSlotMissing
        exp_alerts: []
      - eval_time: 33m
        alertname: OutboxSlotGap
        exp_alerts: []
      - eval_time: 33m
        alertname: OutboxPublicationWrong
        exp_alerts: []
      - eval_time: 33m
        alertname: OutboxSlotExhaustion
        exp_alerts: []
      - eval_time: 33m
        alertname: OutboxSlotNoConsumer
        exp_alerts: []
      - eval_time: 33m
        alertname: OutboxConsumerFrozen
        exp_alerts: []
      - eval_time: 33m
        alertname: OutboxCommitBlocked
        exp_alerts: []
      - eval_time: 33m
        alertname: OutboxTransactionPinned
        exp_alerts: []
      - eval_time: 33m
        alertname: OutboxIdlePinned
        exp_alerts: []
      - eval_time: 33m
        alertname: OutboxSlotLagging
        exp_alerts: []
      - eval_time: 33m
        alertname: OutboxSlotHorizon
        exp_alerts: []
      - eval_time: 33m
        alertname: OutboxSlotUnexpected
        exp_alerts: []
      - eval_time: 33m
        alertname: OutboxSlotTooSmall
        exp_alerts: []
      - eval_time: 33m
        alertname: OutboxOldestUnpublishedTooOld
        exp_alerts: []
      - eval_time: 33m
        alertname: OutboxCanaryLate
        exp_alerts: []
      - eval_time: 33m
        alertname: OutboxCanaryNotArriving
        exp_alerts: []
      - eval_time: 33m
        alertname: OutboxTaskFailed
        exp_alerts: []
      - eval_time: 33m
        alertname: OutboxTaskNotRunning
        exp_alerts: []
      - eval_time: 33m
        alertname: OutboxConnectUnreachable
        exp_alerts: []
      - eval_time: 33m
        alertname: OutboxTaskRestartLoop
        exp_alerts: []
      - eval_time: 33m
        alertname: OutboxArchiverFailing
        exp_alerts: []
      - eval_time: 33m
        alertname: OutboxMonitorDown
        exp_alerts: []
      - eval_time: 33m
        alertname: OutboxServerNotWatched
        exp_alerts: []
      - eval_time: 33m
        alertname: OutboxServerUnreachable
        exp_alerts: []
      - eval_time: 33m
        alertname: OutboxProbeFailing
        exp_alerts: []
      - eval_time: 33m
        alertname: OutboxAlertDeliveryFailing
        exp_alerts: []
      - eval_time: 47m
        alertname: OutboxSlotLost
        exp_alerts: []
      - eval_time: 47m
        alertname: OutboxSlotUnreserved
        exp_alerts: []
      - eval_time: 47m
        alertname: OutboxSlotMissing
        exp_alerts: []
      - eval_time: 47m
        alertname: OutboxSlotGap
        exp_alerts: []
      - eval_time: 47m
        alertname: OutboxPublicationWrong
        exp_alerts: []
      - eval_time: 47m
        alertname: OutboxSlotExhaustion
        exp_alerts: []
      - eval_time: 47m
        alertname: OutboxSlotNoConsumer
        exp_alerts: []
      - eval_time: 47m
        alertname: OutboxConsumerFrozen
        exp_alerts: []
      - eval_time: 47m
        alertname: OutboxCommitBlocked
        exp_alerts: []
      - eval_time: 47m
        alertname: OutboxTransactionPinned
        exp_alerts: []
      - eval_time: 47m
        alertname: OutboxIdlePinned
        exp_alerts: []
      - eval_time: 47m
        alertname: OutboxSlotLagging
        exp_alerts: []
      - eval_time: 47m
        alertname: OutboxSlotHorizon
        exp_alerts: []
      - eval_time: 47m
        alertname: OutboxSlotUnexpected
        exp_alerts: []
      - eval_time: 47m
        alertname: OutboxSlotTooSmall
        exp_alerts: []
      - eval_time: 47m
        alertname: OutboxOldestUnpublishedTooOld
        exp_alerts: []
      - eval_time: 47m
        alertname: OutboxCanaryLate
        exp_alerts: []
      - eval_time: 47m
        alertname: OutboxCanaryNotArriving
        exp_alerts: []
      - eval_time: 47m
        alertname: OutboxTaskFailed
        exp_alerts: []
      - eval_time: 47m
        alertname: OutboxTaskNotRunning
        exp_alerts: []
      - eval_time: 47m
        alertname: OutboxConnectUnreachable
        exp_alerts: []
      - eval_time: 47m
        alertname: OutboxTaskRestartLoop
        exp_alerts: []
      - eval_time: 47m
        alertname: OutboxArchiverFailing
        exp_alerts: []
      - eval_time: 47m
        alertname: OutboxMonitorDown
        exp_alerts: []
      - eval_time: 47m
        alertname: OutboxServerNotWatched
        exp_alerts: []
      - eval_time: 47m
        alertname: OutboxServerUnreachable
        exp_alerts: []
      - eval_time: 47m
        alertname: OutboxProbeFailing
        exp_alerts: []
      - eval_time: 47m
        alertname: OutboxAlertDeliveryFailing
        exp_alerts: []
      - eval_time: 70m
        alertname: OutboxSlotLost
        exp_alerts: []
      - eval_time: 70m
        alertname: OutboxSlotUnreserved
        exp_alerts: []
      - eval_time: 70m
        alertname: OutboxSlotMissing
        exp_alerts: []
      - eval_time: 70m
        alertname: OutboxSlotGap
        exp_alerts: []
      - eval_time: 70m
        alertname: OutboxPublicationWrong
        exp_alerts: []
      - eval_time: 70m
        alertname: OutboxSlotExhaustion
        exp_alerts: []
      - eval_time: 70m
        alertname: OutboxSlotNoConsumer
        exp_alerts: []
      - eval_time: 70m
        alertname: OutboxConsumerFrozen
        exp_alerts: []
      - eval_time: 70m
        alertname: OutboxCommitBlocked
        exp_alerts: []
      - eval_time: 70m
        alertname: OutboxTransactionPinned
        exp_alerts: []
      - eval_time: 70m
        alertname: OutboxIdlePinned
        exp_alerts: []
      - eval_time: 70m
        alertname: OutboxSlotLagging
        exp_alerts: []
      - eval_time: 70m
        alertname: OutboxSlotHorizon
        exp_alerts: []
      - eval_time: 70m
        alertname: OutboxSlotUnexpected
        exp_alerts: []
      - eval_time: 70m
        alertname: OutboxSlotTooSmall
        exp_alerts: []
      - eval_time: 70m
        alertname: OutboxOldestUnpublishedTooOld
        exp_alerts: []
      - eval_time: 70m
        alertname: OutboxCanaryLate
        exp_alerts: []
      - eval_time: 70m
        alertname: OutboxCanaryNotArriving
        exp_alerts: []
      - eval_time: 70m
        alertname: OutboxTaskFailed
        exp_alerts: []
      - eval_time: 70m
        alertname: OutboxTaskNotRunning
        exp_alerts: []
      - eval_time: 70m
        alertname: OutboxConnectUnreachable
        exp_alerts: []
      - eval_time: 70m
        alertname: OutboxTaskRestartLoop
        exp_alerts: []
      - eval_time: 70m
        alertname: OutboxArchiverFailing
        exp_alerts: []
      - eval_time: 70m
        alertname: OutboxMonitorDown
        exp_alerts: []
      - eval_time: 70m
        alertname: OutboxServerNotWatched
        exp_alerts: []
      - eval_time: 70m
        alertname: OutboxServerUnreachable
        exp_alerts: []
      - eval_time: 70m
        alertname: OutboxProbeFailing
        exp_alerts: []
      - eval_time: 70m
        alertname: OutboxAlertDeliveryFailing
        exp_alerts: []
      - eval_time: 100m
        alertname: OutboxSlotLost
        exp_alerts: []
      - eval_time: 100m
        alertname: OutboxSlotUnreserved
        exp_alerts: []
      - eval_time: 100m
        alertname: OutboxSlotMissing
        exp_alerts: []
      - eval_time: 100m
        alertname: OutboxSlotGap
        exp_alerts: []
      - eval_time: 100m
        alertname: OutboxPublicationWrong
        exp_alerts: []
      - eval_time: 100m
        alertname: OutboxSlotExhaustion
        exp_alerts: []
      - eval_time: 100m
        alertname: OutboxSlotNoConsumer
        exp_alerts: []
      - eval_time: 100m
        alertname: OutboxConsumerFrozen
        exp_alerts: []
      - eval_time: 100m
        alertname: OutboxCommitBlocked
        exp_alerts: []
      - eval_time: 100m
        alertname: OutboxTransactionPinned
        exp_alerts: []
      - eval_time: 100m
        alertname: OutboxIdlePinned
        exp_alerts: []
      - eval_time: 100m
        alertname: OutboxSlotLagging
        exp_alerts: []
      - eval_time: 100m
        alertname: OutboxSlotHorizon
        exp_alerts: []
      - eval_time: 100m
        alertname: OutboxSlotUnexpected
        exp_alerts: []
      - eval_time: 100m
        alertname: OutboxSlotTooSmall
        exp_alerts: []
      - eval_time: 100m
        alertname: OutboxOldestUnpublishedTooOld
        exp_alerts: []
      - eval_time: 100m
        alertname: OutboxCanaryLate
        exp_alerts: []
      - eval_time: 100m
        alertname: OutboxCanaryNotArriving
        exp_alerts: []
      - eval_time: 100m
        alertname: OutboxTaskFailed
        exp_alerts: []
      - eval_time: 100m
        alertname: OutboxTaskNotRunning
        exp_alerts: []
      - eval_time: 100m
        alertname: OutboxConnectUnreachable
        exp_alerts: []
      - eval_time: 100m
        alertname: OutboxTaskRestartLoop
        exp_alerts: []
      - eval_time: 100m
        alertname: OutboxArchiverFailing
        exp_alerts: []
      - eval_time: 100m
        alertname: OutboxMonitorDown
        exp_alerts: []
      - eval_time: 100m
        alertname: OutboxServerNotWatched
        exp_alerts: []
      - eval_time: 100m
        alertname: OutboxServerUnreachable
        exp_alerts: []
      - eval_time: 100m
        alertname: OutboxProbeFailing
        exp_alerts: []
      - eval_time: 100m
        alertname: OutboxAlertDeliveryFailing
        exp_alerts: []
  - name: 'a failover: no answer for a minute, the old address is a standby for five, then a primary'
    interval: 1m
    input_series:
      - {series: 'outbox_monitor_build_info{version="1"}', values: '1+0x40'}
      - {series: 'outbox_monitor_poll_interval_seconds', values: '15+0x40'}
      - {series: 'outbox_monitor_up{server="main"}', values: '1+0x9 0+0x1 1+0x30'}
      - {series: 'outbox_monitor_status_stale{server="main"}', values: '0+0x40'}
      - {series: 'outbox_monitor_last_success_timestamp_seconds{server="main"}', values: '0+60x9 540 540 720+60x30'}
      - {series: 'outbox_monitor_probe_success{server="main",probe="publication"}', values: '1+0x40'}
      - {series: 'outbox_server_standby{server="main"}', values: '0+0x9 _x2 1+0x4 0+0x25'}
      - {series: 'outbox_server_archiver_failing{server="main"}', values: '0+0x40'}
      - {series: 'outbox_server_wal_written_bytes_total{server="main"}', values: '0+60000000x40'}
      - {series: 'outbox_slot_expected{server="main",slot="outbox"}', values: '1+0x40'}
      - {series: 'outbox_slot_active{server="main",slot="outbox"}', values: '1+0x9 _x2 0+0x4 1+0x25'}
      - {series: 'outbox_slot_retained_wal_bytes{server="main",slot="outbox"}', values: '2000000+0x9 _x7 2000000+0x24'}
      - {series: 'outbox_slot_headroom_bytes{server="main",slot="outbox"}', values: '100000000000+0x40'}
      - {series: 'outbox_slot_time_to_exhaustion_seconds{server="main",slot="outbox"}', values: '+Inf+0x40'}
      - {series: 'outbox_slot_catalog_xmin_age_transactions{server="main",slot="outbox"}', values: '900+0x40'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="healthy"}', values: '1+0x11 0+0x4 0+0x2 1+0x19'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="idle"}', values: '0+0x11 0+0x4 0+0x2 0+0x19'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="catching_up"}', values: '0+0x11 0+0x4 1+0x2 0+0x19'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="lagging"}', values: '0+0x11 0+0x4 0+0x2 0+0x19'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="giant_transaction"}', values: '0+0x11 0+0x4 0+0x2 0+0x19'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="transaction_pinned"}', values: '0+0x11 0+0x4 0+0x2 0+0x19'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="idle_pinned"}', values: '0+0x11 0+0x4 0+0x2 0+0x19'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="frozen_consumer"}', values: '0+0x11 0+0x4 0+0x2 0+0x19'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="commit_blocked"}', values: '0+0x11 0+0x4 0+0x2 0+0x19'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="no_consumer"}', values: '0+0x11 0+0x4 0+0x2 0+0x19'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="task_failed"}', values: '0+0x11 0+0x4 0+0x2 0+0x19'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="slot_missing"}', values: '0+0x11 0+0x4 0+0x2 0+0x19'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="slot_lost"}', values: '0+0x11 0+0x4 0+0x2 0+0x19'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="gap"}', values: '0+0x11 0+0x4 0+0x2 0+0x19'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="publication_wrong"}', values: '0+0x11 0+0x4 0+0x2 0+0x19'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="horizon"}', values: '0+0x11 0+0x4 0+0x2 0+0x19'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="unknown"}', values: '0+0x11 1+0x4 0+0x2 0+0x19'}
      - {series: 'outbox_slot_severity{server="main",slot="outbox",outbox_slot_severity="ok"}', values: '1+0x11 0+0x7 1+0x19'}
      - {series: 'outbox_slot_severity{server="main",slot="outbox",outbox_slot_severity="info"}', values: '0+0x11 1+0x7 0+0x19'}
      - {series: 'outbox_slot_severity{server="main",slot="outbox",outbox_slot_severity="warning"}', values: '0+0x11 0+0x7 0+0x19'}
      - {series: 'outbox_slot_severity{server="main",slot="outbox",outbox_slot_severity="critical"}', values: '0+0x11 0+0x7 0+0x19'}
      - {series: 'outbox_slot_wal_status{server="main",slot="outbox",outbox_slot_wal_status="reserved"}', values: '1+0x39'}
      - {series: 'outbox_slot_wal_status{server="main",slot="outbox",outbox_slot_wal_status="extended"}', values: '0+0x39'}
      - {series: 'outbox_slot_wal_status{server="main",slot="outbox",outbox_slot_wal_status="unreserved"}', values: '0+0x39'}
      - {series: 'outbox_slot_wal_status{server="main",slot="outbox",outbox_slot_wal_status="lost"}', values: '0+0x39'}
      - {series: 'outbox_table_oldest_unpublished_age_seconds{server="main",schema="public",table="outbox"}', values: '1+0x9 _x7 20 1+0x23'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="running"}', values: '1+0x9 0+0x2 1+0x26'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="failed"}', values: '0+0x9 0+0x2 0+0x26'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="paused"}', values: '0+0x9 0+0x2 0+0x26'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="unassigned"}', values: '0+0x9 0+0x2 0+0x26'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="restarting"}', values: '0+0x9 1+0x2 0+0x26'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="destroyed"}', values: '0+0x9 0+0x2 0+0x26'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="unknown"}', values: '0+0x9 0+0x2 0+0x26'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="running"}', values: '1+0x39'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="failed"}', values: '0+0x39'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="paused"}', values: '0+0x39'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="stopped"}', values: '0+0x39'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="unassigned"}', values: '0+0x39'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="restarting"}', values: '0+0x39'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="unknown"}', values: '0+0x39'}
      - {series: 'outbox_connector_probe_success{connect_cluster="main",connector="outbox"}', values: '1+0x40'}
      - {series: 'outbox_connector_task_restarts_total{connect_cluster="main",connector="outbox"}', values: '0+0x40'}
      - {series: 'outbox_canary_waiting_seconds{server="main",slot="outbox"}', values: '0+0x9 _x7 0+0x24'}
      - {series: 'outbox_alert_delivery_failures_total{webhook="chat"}', values: '0+0x40'}
      - {series: 'outbox_alert_deliveries_total{webhook="chat"}', values: '2+0x40'}
    alert_rule_test:
      - eval_time: 11m
        alertname: OutboxSlotLost
        exp_alerts: []
      - eval_time: 11m
        alertname: OutboxSlotUnreserved
        exp_alerts: []
      - eval_time: 11m
        alertname: OutboxSlotMissing
        exp_alerts: []
      - eval_time: 11m
        alertname: OutboxSlotGap
        exp_alerts: []
      - eval_time: 11m
        alertname: OutboxPublicationWrong
        exp_alerts: []
      - eval_time: 11m
        alertname: OutboxSlotExhaustion
        exp_alerts: []
      - eval_time: 11m
        alertname: OutboxSlotNoConsumer
        exp_alerts: []
      - eval_time: 11m
        alertname: OutboxConsumerFrozen
        exp_alerts: []
      - eval_time: 11m
        alertname: OutboxCommitBlocked
        exp_alerts: []
      - eval_time: 11m
        alertname: OutboxTransactionPinned
        exp_alerts: []
      - eval_time: 11m
        alertname: OutboxIdlePinned
        exp_alerts: []
      - eval_time: 11m
        alertname: OutboxSlotLagging
        exp_alerts: []
      - eval_time: 11m
        alertname: OutboxSlotHorizon
        exp_alerts: []
      - eval_time: 11m
        alertname: OutboxSlotUnexpected
        exp_alerts: []
      - eval_time: 11m
        alertname: OutboxSlotTooSmall
        exp_alerts: []
      - eval_time: 11m
        alertname: OutboxOldestUnpublishedTooOld
        exp_alerts: []
      - eval_time: 11m
        alertname: OutboxCanaryLate
        exp_alerts: []
      - eval_time: 11m
        alertname: OutboxCanaryNotArriving
        exp_alerts: []
      - eval_time: 11m
        alertname: OutboxTaskFailed
        exp_alerts: []
      - eval_time: 11m
        alertname: OutboxTaskNotRunning
        exp_alerts: []
      - eval_time: 11m
        alertname: OutboxConnectUnreachable
        exp_alerts: []
      - eval_time: 11m
        alertname: OutboxTaskRestartLoop
        exp_alerts: []
      - eval_time: 11m
        alertname: OutboxArchiverFailing
        exp_alerts: []
      - eval_time: 11m
        alertname: OutboxMonitorDown
        exp_alerts: []
      - eval_time: 11m
        alertname: OutboxServerNotWatched
        exp_alerts: []
      - eval_time: 11m
        alertname: OutboxServerUnreachable
        exp_alerts: []
      - eval_time: 11m
        alertname: OutboxProbeFailing
        exp_alerts: []
      - eval_time: 11m
        alertname: OutboxAlertDeliveryFailing
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxSlotLost
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxSlotUnreserved
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxSlotMissing
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxSlotGap
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxPublicationWrong
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxSlotExhaustion
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxSlotNoConsumer
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxConsumerFrozen
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxCommitBlocked
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxTransactionPinned
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxIdlePinned
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxSlotLagging
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxSlotHorizon
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxSlotUnexpected
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxSlotTooSmall
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxOldestUnpublishedTooOld
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxCanaryLate
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxCanaryNotArriving
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxTaskFailed
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxTaskNotRunning
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxConnectUnreachable
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxTaskRestartLoop
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxArchiverFailing
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxMonitorDown
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxServerNotWatched
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxServerUnreachable
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxProbeFailing
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxAlertDeliveryFailing
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxSlotLost
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxSlotUnreserved
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxSlotMissing
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxSlotGap
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxPublicationWrong
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxSlotExhaustion
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxSlotNoConsumer
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxConsumerFrozen
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxCommitBlocked
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxTransactionPinned
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxIdlePinned
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxSlotLagging
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxSlotHorizon
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxSlotUnexpected
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxSlotTooSmall
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxOldestUnpublishedTooOld
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxCanaryLate
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxCanaryNotArriving
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxTaskFailed
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxTaskNotRunning
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxConnectUnreachable
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxTaskRestartLoop
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxArchiverFailing
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxMonitorDown
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxServerNotWatched
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxServerUnreachable
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxProbeFailing
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxAlertDeliveryFailing
        exp_alerts: []
      - eval_time: 18m
        alertname: OutboxSlotLost
        exp_alerts: []
      - eval_time: 18m
        alertname: OutboxSlotUnreserved
        exp_alerts: []
      - eval_time: 18m
        alertname: OutboxSlotMissing
        exp_alerts: []
      - eval_time: 18m
        alertname: OutboxSlotGap
        exp_alerts: []
      - eval_time: 18m
        alertname: OutboxPublicationWrong
        exp_alerts: []
      - eval_time: 18m
        alertname: OutboxSlotExhaustion
        exp_alerts: []
      - eval_time: 18m
        alertname: OutboxSlotNoConsumer
        exp_alerts: []
      - eval_time: 18m
        alertname: OutboxConsumerFrozen
        exp_alerts: []
      - eval_time: 18m
        alertname: OutboxCommitBlocked
        exp_alerts: []
      - eval_time: 18m
        alertname: OutboxTransactionPinned
        exp_alerts: []
      - eval_time: 18m
        alertname: OutboxIdlePinned
        exp_alerts: []
      - eval_time: 18m
        alertname: OutboxSlotLagging
        exp_alerts: []
      - eval_time: 18m
        alertname: OutboxSlotHorizon
        exp_alerts: []
      - eval_time: 18m
        alertname: OutboxSlotUnexpected
        exp_alerts: []
      - eval_time: 18m
        alertname: OutboxSlotTooSmall
        exp_alerts: []
      - eval_time: 18m
        alertname: OutboxOldestUnpublishedTooOld
        exp_alerts: []
      - eval_time: 18m
        alertname: OutboxCanaryLate
        exp_alerts: []
      - eval_time: 18m
        alertname: OutboxCanaryNotArriving
        exp_alerts: []
      - eval_time: 18m
        alertname: OutboxTaskFailed
        exp_alerts: []
      - eval_time: 18m
        alertname: OutboxTaskNotRunning
        exp_alerts: []
      - eval_time: 18m
        alertname: OutboxConnectUnreachable
        exp_alerts: []
      - eval_time: 18m
        alertname: OutboxTaskRestartLoop
        exp_alerts: []
      - eval_time: 18m
        alertname: OutboxArchiverFailing
        exp_alerts: []
      - eval_time: 18m
        alertname: OutboxMonitorDown
        exp_alerts: []
      - eval_time: 18m
        alertname: OutboxServerNotWatched
        exp_alerts: []
      - eval_time: 18m
        alertname: OutboxServerUnreachable
        exp_alerts: []
      - eval_time: 18m
        alertname: OutboxProbeFailing
        exp_alerts: []
      - eval_time: 18m
        alertname: OutboxAlertDeliveryFailing
        exp_alerts: []
      - eval_time: 35m
        alertname: OutboxSlotLost
        exp_alerts: []
      - eval_time: 35m
        alertname: OutboxSlotUnreserved
        exp_alerts: []
      - eval_time: 35m
        alertname: OutboxSlotMissing
        exp_alerts: []
      - eval_time: 35m
        alertname: OutboxSlotGap
        exp_alerts: []
      - eval_time: 35m
        alertname: OutboxPublicationWrong
        exp_alerts: []
      - eval_time: 35m
        alertname: OutboxSlotExhaustion
        exp_alerts: []
      - eval_time: 35m
        alertname: OutboxSlotNoConsumer
        exp_alerts: []
      - eval_time: 35m
        alertname: OutboxConsumerFrozen
        exp_alerts: []
      - eval_time: 35m
        alertname: OutboxCommitBlocked
        exp_alerts: []
      - eval_time: 35m
        alertname: OutboxTransactionPinned
        exp_alerts: []
      - eval_time: 35m
        alertname: OutboxIdlePinned
        exp_alerts: []
      - eval_time: 35m
        alertname: OutboxSlotLagging
        exp_alerts: []
      - eval_time: 35m
        alertname: OutboxSlotHorizon
        exp_alerts: []
      - eval_time: 35m
        alertname: OutboxSlotUnexpected
        exp_alerts: []
      - eval_time: 35m
        alertname: OutboxSlotTooSmall
        exp_alerts: []
      - eval_time: 35m
        alertname: OutboxOldestUnpublishedTooOld
        exp_alerts: []
      - eval_time: 35m
        alertname: OutboxCanaryLate
        exp_alerts: []
      - eval_time: 35m
        alertname: OutboxCanaryNotArriving
        exp_alerts: []
      - eval_time: 35m
        alertname: OutboxTaskFailed
        exp_alerts: []
      - eval_time: 35m
        alertname: OutboxTaskNotRunning
        exp_alerts: []
      - eval_time: 35m
        alertname: OutboxConnectUnreachable
        exp_alerts: []
      - eval_time: 35m
        alertname: OutboxTaskRestartLoop
        exp_alerts: []
      - eval_time: 35m
        alertname: OutboxArchiverFailing
        exp_alerts: []
      - eval_time: 35m
        alertname: OutboxMonitorDown
        exp_alerts: []
      - eval_time: 35m
        alertname: OutboxServerNotWatched
        exp_alerts: []
      - eval_time: 35m
        alertname: OutboxServerUnreachable
        exp_alerts: []
      - eval_time: 35m
        alertname: OutboxProbeFailing
        exp_alerts: []
      - eval_time: 35m
        alertname: OutboxAlertDeliveryFailing
        exp_alerts: []
  - name: 'an idle night: nothing is written, nothing moves, nothing is old'
    interval: 1m
    input_series:
      - {series: 'outbox_monitor_build_info{version="1"}', values: '1+0x480'}
      - {series: 'outbox_monitor_poll_interval_seconds', values: '15+0x480'}
      - {series: 'outbox_monitor_up{server="main"}', values: '1+0x480'}
      - {series: 'outbox_monitor_status_stale{server="main"}', values: '0+0x480'}
      - {series: 'outbox_monitor_last_success_timestamp_seconds{server="main"}', values: '0+60x480'}
      - {series: 'outbox_monitor_probe_success{server="main",probe="publication"}', values: '1+0x480'}
      - {series: 'outbox_server_standby{server="main"}', values: '0+0x480'}
      - {series: 'outbox_server_archiver_failing{server="main"}', values: '0+0x480'}
      - {series: 'outbox_server_wal_written_bytes_total{server="main"}', values: '1000+0x480'}
      - {series: 'outbox_slot_expected{server="main",slot="outbox"}', values: '1+0x480'}
      - {series: 'outbox_slot_active{server="main",slot="outbox"}', values: '1+0x480'}
      - {series: 'outbox_slot_retained_wal_bytes{server="main",slot="outbox"}', values: '408+0x480'}
      - {series: 'outbox_slot_headroom_bytes{server="main",slot="outbox"}', values: '100000000000+0x480'}
      - {series: 'outbox_slot_time_to_exhaustion_seconds{server="main",slot="outbox"}', values: '+Inf+0x480'}
      - {series: 'outbox_slot_catalog_xmin_age_transactions{server="main",slot="outbox"}', values: '900+0x480'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="healthy"}', values: '0+0x479'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="idle"}', values: '1+0x479'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="catching_up"}', values: '0+0x479'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="lagging"}', values: '0+0x479'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="giant_transaction"}', values: '0+0x479'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="transaction_pinned"}', values: '0+0x479'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="idle_pinned"}', values: '0+0x479'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="frozen_consumer"}', values: '0+0x479'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="commit_blocked"}', values: '0+0x479'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="no_consumer"}', values: '0+0x479'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="task_failed"}', values: '0+0x479'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="slot_missing"}', values: '0+0x479'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="slot_lost"}', values: '0+0x479'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="gap"}', values: '0+0x479'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="publication_wrong"}', values: '0+0x479'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="horizon"}', values: '0+0x479'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="unknown"}', values: '0+0x479'}
      - {series: 'outbox_slot_severity{server="main",slot="outbox",outbox_slot_severity="ok"}', values: '1+0x479'}
      - {series: 'outbox_slot_severity{server="main",slot="outbox",outbox_slot_severity="info"}', values: '0+0x479'}
      - {series: 'outbox_slot_severity{server="main",slot="outbox",outbox_slot_severity="warning"}', values: '0+0x479'}
      - {series: 'outbox_slot_severity{server="main",slot="outbox",outbox_slot_severity="critical"}', values: '0+0x479'}
      - {series: 'outbox_slot_wal_status{server="main",slot="outbox",outbox_slot_wal_status="reserved"}', values: '1+0x479'}
      - {series: 'outbox_slot_wal_status{server="main",slot="outbox",outbox_slot_wal_status="extended"}', values: '0+0x479'}
      - {series: 'outbox_slot_wal_status{server="main",slot="outbox",outbox_slot_wal_status="unreserved"}', values: '0+0x479'}
      - {series: 'outbox_slot_wal_status{server="main",slot="outbox",outbox_slot_wal_status="lost"}', values: '0+0x479'}
      - {series: 'outbox_table_oldest_unpublished_age_seconds{server="main",schema="public",table="outbox"}', values: '0+0x480'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="running"}', values: '1+0x479'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="failed"}', values: '0+0x479'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="paused"}', values: '0+0x479'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="unassigned"}', values: '0+0x479'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="restarting"}', values: '0+0x479'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="destroyed"}', values: '0+0x479'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="unknown"}', values: '0+0x479'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="running"}', values: '1+0x479'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="failed"}', values: '0+0x479'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="paused"}', values: '0+0x479'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="stopped"}', values: '0+0x479'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="unassigned"}', values: '0+0x479'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="restarting"}', values: '0+0x479'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="unknown"}', values: '0+0x479'}
      - {series: 'outbox_connector_probe_success{connect_cluster="main",connector="outbox"}', values: '1+0x480'}
      - {series: 'outbox_connector_task_restarts_total{connect_cluster="main",connector="outbox"}', values: '0+0x480'}
      - {series: 'outbox_canary_waiting_seconds{server="main",slot="outbox"}', values: '0+0x480'}
      - {series: 'outbox_alert_delivery_failures_total{webhook="chat"}', values: '0+0x480'}
      - {series: 'outbox_alert_deliveries_total{webhook="chat"}', values: '2+0x480'}
    alert_rule_test:
      - eval_time: 1h
        alertname: OutboxSlotLost
        exp_alerts: []
      - eval_time: 1h
        alertname: OutboxSlotUnreserved
        exp_alerts: []
      - eval_time: 1h
        alertname: OutboxSlotMissing
        exp_alerts: []
      - eval_time: 1h
        alertname: OutboxSlotGap
        exp_alerts: []
      - eval_time: 1h
        alertname: OutboxPublicationWrong
        exp_alerts: []
      - eval_time: 1h
        alertname: OutboxSlotExhaustion
        exp_alerts: []
      - eval_time: 1h
        alertname: OutboxSlotNoConsumer
        exp_alerts: []
      - eval_time: 1h
        alertname: OutboxConsumerFrozen
        exp_alerts: []
      - eval_time: 1h
        alertname: OutboxCommitBlocked
        exp_alerts: []
      - eval_time: 1h
        alertname: OutboxTransactionPinned
        exp_alerts: []
      - eval_time: 1h
        alertname: OutboxIdlePinned
        exp_alerts: []
      - eval_time: 1h
        alertname: OutboxSlotLagging
        exp_alerts: []
      - eval_time: 1h
        alertname: OutboxSlotHorizon
        exp_alerts: []
      - eval_time: 1h
        alertname: OutboxSlotUnexpected
        exp_alerts: []
      - eval_time: 1h
        alertname: OutboxSlotTooSmall
        exp_alerts: []
      - eval_time: 1h
        alertname: OutboxOldestUnpublishedTooOld
        exp_alerts: []
      - eval_time: 1h
        alertname: OutboxCanaryLate
        exp_alerts: []
      - eval_time: 1h
        alertname: OutboxCanaryNotArriving
        exp_alerts: []
      - eval_time: 1h
        alertname: OutboxTaskFailed
        exp_alerts: []
      - eval_time: 1h
        alertname: OutboxTaskNotRunning
        exp_alerts: []
      - eval_time: 1h
        alertname: OutboxConnectUnreachable
        exp_alerts: []
      - eval_time: 1h
        alertname: OutboxTaskRestartLoop
        exp_alerts: []
      - eval_time: 1h
        alertname: OutboxArchiverFailing
        exp_alerts: []
      - eval_time: 1h
        alertname: OutboxMonitorDown
        exp_alerts: []
      - eval_time: 1h
        alertname: OutboxServerNotWatched
        exp_alerts: []
      - eval_time: 1h
        alertname: OutboxServerUnreachable
        exp_alerts: []
      - eval_time: 1h
        alertname: OutboxProbeFailing
        exp_alerts: []
      - eval_time: 1h
        alertname: OutboxAlertDeliveryFailing
        exp_alerts: []
      - eval_time: 4h
        alertname: OutboxSlotLost
        exp_alerts: []
      - eval_time: 4h
        alertname: OutboxSlotUnreserved
        exp_alerts: []
      - eval_time: 4h
        alertname: OutboxSlotMissing
        exp_alerts: []
      - eval_time: 4h
        alertname: OutboxSlotGap
        exp_alerts: []
      - eval_time: 4h
        alertname: OutboxPublicationWrong
        exp_alerts: []
      - eval_time: 4h
        alertname: OutboxSlotExhaustion
        exp_alerts: []
      - eval_time: 4h
        alertname: OutboxSlotNoConsumer
        exp_alerts: []
      - eval_time: 4h
        alertname: OutboxConsumerFrozen
        exp_alerts: []
      - eval_time: 4h
        alertname: OutboxCommitBlocked
        exp_alerts: []
      - eval_time: 4h
        alertname: OutboxTransactionPinned
        exp_alerts: []
      - eval_time: 4h
        alertname: OutboxIdlePinned
        exp_alerts: []
      - eval_time: 4h
        alertname: OutboxSlotLagging
        exp_alerts: []
      - eval_time: 4h
        alertname: OutboxSlotHorizon
        exp_alerts: []
      - eval_time: 4h
        alertname: OutboxSlotUnexpected
        exp_alerts: []
      - eval_time: 4h
        alertname: OutboxSlotTooSmall
        exp_alerts: []
      - eval_time: 4h
        alertname: OutboxOldestUnpublishedTooOld
        exp_alerts: []
      - eval_time: 4h
        alertname: OutboxCanaryLate
        exp_alerts: []
      - eval_time: 4h
        alertname: OutboxCanaryNotArriving
        exp_alerts: []
      - eval_time: 4h
        alertname: OutboxTaskFailed
        exp_alerts: []
      - eval_time: 4h
        alertname: OutboxTaskNotRunning
        exp_alerts: []
      - eval_time: 4h
        alertname: OutboxConnectUnreachable
        exp_alerts: []
      - eval_time: 4h
        alertname: OutboxTaskRestartLoop
        exp_alerts: []
      - eval_time: 4h
        alertname: OutboxArchiverFailing
        exp_alerts: []
      - eval_time: 4h
        alertname: OutboxMonitorDown
        exp_alerts: []
      - eval_time: 4h
        alertname: OutboxServerNotWatched
        exp_alerts: []
      - eval_time: 4h
        alertname: OutboxServerUnreachable
        exp_alerts: []
      - eval_time: 4h
        alertname: OutboxProbeFailing
        exp_alerts: []
      - eval_time: 4h
        alertname: OutboxAlertDeliveryFailing
        exp_alerts: []
      - eval_time: 7h
        alertname: OutboxSlotLost
        exp_alerts: []
      - eval_time: 7h
        alertname: OutboxSlotUnreserved
        exp_alerts: []
      - eval_time: 7h
        alertname: OutboxSlotMissing
        exp_alerts: []
      - eval_time: 7h
        alertname: OutboxSlotGap
        exp_alerts: []
      - eval_time: 7h
        alertname: OutboxPublicationWrong
        exp_alerts: []
      - eval_time: 7h
        alertname: OutboxSlotExhaustion
        exp_alerts: []
      - eval_time: 7h
        alertname: OutboxSlotNoConsumer
        exp_alerts: []
      - eval_time: 7h
        alertname: OutboxConsumerFrozen
        exp_alerts: []
      - eval_time: 7h
        alertname: OutboxCommitBlocked
        exp_alerts: []
      - eval_time: 7h
        alertname: OutboxTransactionPinned
        exp_alerts: []
      - eval_time: 7h
        alertname: OutboxIdlePinned
        exp_alerts: []
      - eval_time: 7h
        alertname: OutboxSlotLagging
        exp_alerts: []
      - eval_time: 7h
        alertname: OutboxSlotHorizon
        exp_alerts: []
      - eval_time: 7h
        alertname: OutboxSlotUnexpected
        exp_alerts: []
      - eval_time: 7h
        alertname: OutboxSlotTooSmall
        exp_alerts: []
      - eval_time: 7h
        alertname: OutboxOldestUnpublishedTooOld
        exp_alerts: []
      - eval_time: 7h
        alertname: OutboxCanaryLate
        exp_alerts: []
      - eval_time: 7h
        alertname: OutboxCanaryNotArriving
        exp_alerts: []
      - eval_time: 7h
        alertname: OutboxTaskFailed
        exp_alerts: []
      - eval_time: 7h
        alertname: OutboxTaskNotRunning
        exp_alerts: []
      - eval_time: 7h
        alertname: OutboxConnectUnreachable
        exp_alerts: []
      - eval_time: 7h
        alertname: OutboxTaskRestartLoop
        exp_alerts: []
      - eval_time: 7h
        alertname: OutboxArchiverFailing
        exp_alerts: []
      - eval_time: 7h
        alertname: OutboxMonitorDown
        exp_alerts: []
      - eval_time: 7h
        alertname: OutboxServerNotWatched
        exp_alerts: []
      - eval_time: 7h
        alertname: OutboxServerUnreachable
        exp_alerts: []
      - eval_time: 7h
        alertname: OutboxProbeFailing
        exp_alerts: []
      - eval_time: 7h
        alertname: OutboxAlertDeliveryFailing
        exp_alerts: []
  - name: 'the monitor is restarted: three minutes without any series; counters restart'
    interval: 1m
    input_series:
      - {series: 'outbox_monitor_build_info{version="1"}', values: '1+0x20 stale _x2 1+0x20'}
      - {series: 'outbox_monitor_poll_interval_seconds', values: '15+0x20 stale _x2 15+0x20'}
      - {series: 'outbox_monitor_up{server="main"}', values: '1+0x20 stale _x2 1+0x20'}
      - {series: 'outbox_monitor_status_stale{server="main"}', values: '0+0x20 stale _x2 0+0x20'}
      - {series: 'outbox_monitor_probe_success{server="main",probe="publication"}', values: '1+0x20 stale _x2 1+0x20'}
      - {series: 'outbox_server_standby{server="main"}', values: '0+0x20 stale _x2 0+0x20'}
      - {series: 'outbox_server_archiver_failing{server="main"}', values: '0+0x20 stale _x2 0+0x20'}
      - {series: 'outbox_server_wal_written_bytes_total{server="main"}', values: '0+60000000x20 stale _x2 0+60000000x20'}
      - {series: 'outbox_slot_expected{server="main",slot="outbox"}', values: '1+0x20 stale _x2 1+0x20'}
      - {series: 'outbox_slot_active{server="main",slot="outbox"}', values: '1+0x20 stale _x2 1+0x20'}
      - {series: 'outbox_slot_retained_wal_bytes{server="main",slot="outbox"}', values: '2000000+0x20 stale _x2 2000000+0x20'}
      - {series: 'outbox_slot_headroom_bytes{server="main",slot="outbox"}', values: '100000000000+0x20 stale _x2 100000000000+0x20'}
      - {series: 'outbox_slot_time_to_exhaustion_seconds{server="main",slot="outbox"}', values: '+Inf+0x20 stale _x2 +Inf+0x20'}
      - {series: 'outbox_slot_catalog_xmin_age_transactions{server="main",slot="outbox"}', values: '900+0x20 stale _x2 900+0x20'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="healthy"}', values: '1+0x19 stale _x2 1+0x19'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="idle"}', values: '0+0x19 stale _x2 0+0x19'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="catching_up"}', values: '0+0x19 stale _x2 0+0x19'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="lagging"}', values: '0+0x19 stale _x2 0+0x19'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="giant_transaction"}', values: '0+0x19 stale _x2 0+0x19'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="transaction_pinned"}', values: '0+0x19 stale _x2 0+0x19'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="idle_pinned"}', values: '0+0x19 stale _x2 0+0x19'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="frozen_consumer"}', values: '0+0x19 stale _x2 0+0x19'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="commit_blocked"}', values: '0+0x19 stale _x2 0+0x19'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="no_consumer"}', values: '0+0x19 stale _x2 0+0x19'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="task_failed"}', values: '0+0x19 stale _x2 0+0x19'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="slot_missing"}', values: '0+0x19 stale _x2 0+0x19'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="slot_lost"}', values: '0+0x19 stale _x2 0+0x19'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="gap"}', values: '0+0x19 stale _x2 0+0x19'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="publication_wrong"}', values: '0+0x19 stale _x2 0+0x19'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="horizon"}', values: '0+0x19 stale _x2 0+0x19'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="unknown"}', values: '0+0x19 stale _x2 0+0x19'}
      - {series: 'outbox_slot_severity{server="main",slot="outbox",outbox_slot_severity="ok"}', values: '1+0x19 stale _x2 1+0x19'}
      - {series: 'outbox_slot_severity{server="main",slot="outbox",outbox_slot_severity="info"}', values: '0+0x19 stale _x2 0+0x19'}
      - {series: 'outbox_slot_severity{server="main",slot="outbox",outbox_slot_severity="warning"}', values: '0+0x19 stale _x2 0+0x19'}
      - {series: 'outbox_slot_severity{server="main",slot="outbox",outbox_slot_severity="critical"}', values: '0+0x19 stale _x2 0+0x19'}
      - {series: 'outbox_slot_wal_status{server="main",slot="outbox",outbox_slot_wal_status="reserved"}', values: '1+0x19 stale _x2 1+0x19'}
      - {series: 'outbox_slot_wal_status{server="main",slot="outbox",outbox_slot_wal_status="extended"}', values: '0+0x19 stale _x2 0+0x19'}
      - {series: 'outbox_slot_wal_status{server="main",slot="outbox",outbox_slot_wal_status="unreserved"}', values: '0+0x19 stale _x2 0+0x19'}
      - {series: 'outbox_slot_wal_status{server="main",slot="outbox",outbox_slot_wal_status="lost"}', values: '0+0x19 stale _x2 0+0x19'}
      - {series: 'outbox_table_oldest_unpublished_age_seconds{server="main",schema="public",table="outbox"}', values: '1+0x20 stale _x2 1+0x20'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="running"}', values: '1+0x19 stale _x2 1+0x19'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="failed"}', values: '0+0x19 stale _x2 0+0x19'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="paused"}', values: '0+0x19 stale _x2 0+0x19'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="unassigned"}', values: '0+0x19 stale _x2 0+0x19'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="restarting"}', values: '0+0x19 stale _x2 0+0x19'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="destroyed"}', values: '0+0x19 stale _x2 0+0x19'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="unknown"}', values: '0+0x19 stale _x2 0+0x19'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="running"}', values: '1+0x19 stale _x2 1+0x19'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="failed"}', values: '0+0x19 stale _x2 0+0x19'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="paused"}', values: '0+0x19 stale _x2 0+0x19'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="stopped"}', values: '0+0x19 stale _x2 0+0x19'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="unassigned"}', values: '0+0x19 stale _x2 0+0x19'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="restarting"}', values: '0+0x19 stale _x2 0+0x19'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="unknown"}', values: '0+0x19 stale _x2 0+0x19'}
      - {series: 'outbox_connector_probe_success{connect_cluster="main",connector="outbox"}', values: '1+0x20 stale _x2 1+0x20'}
      - {series: 'outbox_connector_task_restarts_total{connect_cluster="main",connector="outbox"}', values: '0+0x20 stale _x2 0+0x20'}
      - {series: 'outbox_canary_waiting_seconds{server="main",slot="outbox"}', values: '0+0x20 stale _x2 0+0x20'}
      - {series: 'outbox_alert_delivery_failures_total{webhook="chat"}', values: '0+0x20 stale _x2 0+0x20'}
      - {series: 'outbox_alert_deliveries_total{webhook="chat"}', values: '2+0x20 stale _x2 2+0x20'}
      - {series: 'outbox_monitor_last_success_timestamp_seconds{server="main"}', values: '0+60x20 stale _x2 1440+60x20'}
    alert_rule_test:
      - eval_time: 20m
        alertname: OutboxSlotLost
        exp_alerts: []
      - eval_time: 20m
        alertname: OutboxSlotUnreserved
        exp_alerts: []
      - eval_time: 20m
        alertname: OutboxSlotMissing
        exp_alerts: []
      - eval_time: 20m
        alertname: OutboxSlotGap
        exp_alerts: []
      - eval_time: 20m
        alertname: OutboxPublicationWrong
        exp_alerts: []
      - eval_time: 20m
        alertname: OutboxSlotExhaustion
        exp_alerts: []
      - eval_time: 20m
        alertname: OutboxSlotNoConsumer
        exp_alerts: []
      - eval_time: 20m
        alertname: OutboxConsumerFrozen
        exp_alerts: []
      - eval_time: 20m
        alertname: OutboxCommitBlocked
        exp_alerts: []
      - eval_time: 20m
        alertname: OutboxTransactionPinned
        exp_alerts: []
      - eval_time: 20m
        alertname: OutboxIdlePinned
        exp_alerts: []
      - eval_time: 20m
        alertname: OutboxSlotLagging
        exp_alerts: []
      - eval_time: 20m
        alertname: OutboxSlotHorizon
        exp_alerts: []
      - eval_time: 20m
        alertname: OutboxSlotUnexpected
        exp_alerts: []
      - eval_time: 20m
        alertname: OutboxSlotTooSmall
        exp_alerts: []
      - eval_time: 20m
        alertname: OutboxOldestUnpublishedTooOld
        exp_alerts: []
      - eval_time: 20m
        alertname: OutboxCanaryLate
        exp_alerts: []
      - eval_time: 20m
        alertname: OutboxCanaryNotArriving
        exp_alerts: []
      - eval_time: 20m
        alertname: OutboxTaskFailed
        exp_alerts: []
      - eval_time: 20m
        alertname: OutboxTaskNotRunning
        exp_alerts: []
      - eval_time: 20m
        alertname: OutboxConnectUnreachable
        exp_alerts: []
      - eval_time: 20m
        alertname: OutboxTaskRestartLoop
        exp_alerts: []
      - eval_time: 20m
        alertname: OutboxArchiverFailing
        exp_alerts: []
      - eval_time: 20m
        alertname: OutboxMonitorDown
        exp_alerts: []
      - eval_time: 20m
        alertname: OutboxServerNotWatched
        exp_alerts: []
      - eval_time: 20m
        alertname: OutboxServerUnreachable
        exp_alerts: []
      - eval_time: 20m
        alertname: OutboxProbeFailing
        exp_alerts: []
      - eval_time: 20m
        alertname: OutboxAlertDeliveryFailing
        exp_alerts: []
      - eval_time: 23m
        alertname: OutboxSlotLost
        exp_alerts: []
      - eval_time: 23m
        alertname: OutboxSlotUnreserved
        exp_alerts: []
      - eval_time: 23m
        alertname: OutboxSlotMissing
        exp_alerts: []
      - eval_time: 23m
        alertname: OutboxSlotGap
        exp_alerts: []
      - eval_time: 23m
        alertname: OutboxPublicationWrong
        exp_alerts: []
      - eval_time: 23m
        alertname: OutboxSlotExhaustion
        exp_alerts: []
      - eval_time: 23m
        alertname: OutboxSlotNoConsumer
        exp_alerts: []
      - eval_time: 23m
        alertname: OutboxConsumerFrozen
        exp_alerts: []
      - eval_time: 23m
        alertname: OutboxCommitBlocked
        exp_alerts: []
      - eval_time: 23m
        alertname: OutboxTransactionPinned
        exp_alerts: []
      - eval_time: 23m
        alertname: OutboxIdlePinned
        exp_alerts: []
      - eval_time: 23m
        alertname: OutboxSlotLagging
        exp_alerts: []
      - eval_time: 23m
        alertname: OutboxSlotHorizon
        exp_alerts: []
      - eval_time: 23m
        alertname: OutboxSlotUnexpected
        exp_alerts: []
      - eval_time: 23m
        alertname: OutboxSlotTooSmall
        exp_alerts: []
      - eval_time: 23m
        alertname: OutboxOldestUnpublishedTooOld
        exp_alerts: []
      - eval_time: 23m
        alertname: OutboxCanaryLate
        exp_alerts: []
      - eval_time: 23m
        alertname: OutboxCanaryNotArriving
        exp_alerts: []
      - eval_time: 23m
        alertname: OutboxTaskFailed
        exp_alerts: []
      - eval_time: 23m
        alertname: OutboxTaskNotRunning
        exp_alerts: []
      - eval_time: 23m
        alertname: OutboxConnectUnreachable
        exp_alerts: []
      - eval_time: 23m
        alertname: OutboxTaskRestartLoop
        exp_alerts: []
      - eval_time: 23m
        alertname: OutboxArchiverFailing
        exp_alerts: []
      - eval_time: 23m
        alertname: OutboxMonitorDown
        exp_alerts: []
      - eval_time: 23m
        alertname: OutboxServerNotWatched
        exp_alerts: []
      - eval_time: 23m
        alertname: OutboxServerUnreachable
        exp_alerts: []
      - eval_time: 23m
        alertname: OutboxProbeFailing
        exp_alerts: []
      - eval_time: 23m
        alertname: OutboxAlertDeliveryFailing
        exp_alerts: []
      - eval_time: 24m
        alertname: OutboxSlotLost
        exp_alerts: []
      - eval_time: 24m
        alertname: OutboxSlotUnreserved
        exp_alerts: []
      - eval_time: 24m
        alertname: OutboxSlotMissing
        exp_alerts: []
      - eval_time: 24m
        alertname: OutboxSlotGap
        exp_alerts: []
      - eval_time: 24m
        alertname: OutboxPublicationWrong
        exp_alerts: []
      - eval_time: 24m
        alertname: OutboxSlotExhaustion
        exp_alerts: []
      - eval_time: 24m
        alertname: OutboxSlotNoConsumer
        exp_alerts: []
      - eval_time: 24m
        alertname: OutboxConsumerFrozen
        exp_alerts: []
      - eval_time: 24m
        alertname: OutboxCommitBlocked
        exp_alerts: []
      - eval_time: 24m
        alertname: OutboxTransactionPinned
        exp_alerts: []
      - eval_time: 24m
        alertname: OutboxIdlePinned
        exp_alerts: []
      - eval_time: 24m
        alertname: OutboxSlotLagging
        exp_alerts: []
      - eval_time: 24m
        alertname: OutboxSlotHorizon
        exp_alerts: []
      - eval_time: 24m
        alertname: OutboxSlotUnexpected
        exp_alerts: []
      - eval_time: 24m
        alertname: OutboxSlotTooSmall
        exp_alerts: []
      - eval_time: 24m
        alertname: OutboxOldestUnpublishedTooOld
        exp_alerts: []
      - eval_time: 24m
        alertname: OutboxCanaryLate
        exp_alerts: []
      - eval_time: 24m
        alertname: OutboxCanaryNotArriving
        exp_alerts: []
      - eval_time: 24m
        alertname: OutboxTaskFailed
        exp_alerts: []
      - eval_time: 24m
        alertname: OutboxTaskNotRunning
        exp_alerts: []
      - eval_time: 24m
        alertname: OutboxConnectUnreachable
        exp_alerts: []
      - eval_time: 24m
        alertname: OutboxTaskRestartLoop
        exp_alerts: []
      - eval_time: 24m
        alertname: OutboxArchiverFailing
        exp_alerts: []
      - eval_time: 24m
        alertname: OutboxMonitorDown
        exp_alerts: []
      - eval_time: 24m
        alertname: OutboxServerNotWatched
        exp_alerts: []
      - eval_time: 24m
        alertname: OutboxServerUnreachable
        exp_alerts: []
      - eval_time: 24m
        alertname: OutboxProbeFailing
        exp_alerts: []
      - eval_time: 24m
        alertname: OutboxAlertDeliveryFailing
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxSlotLost
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxSlotUnreserved
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxSlotMissing
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxSlotGap
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxPublicationWrong
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxSlotExhaustion
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxSlotNoConsumer
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxConsumerFrozen
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxCommitBlocked
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxTransactionPinned
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxIdlePinned
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxSlotLagging
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxSlotHorizon
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxSlotUnexpected
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxSlotTooSmall
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxOldestUnpublishedTooOld
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxCanaryLate
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxCanaryNotArriving
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxTaskFailed
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxTaskNotRunning
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxConnectUnreachable
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxTaskRestartLoop
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxArchiverFailing
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxMonitorDown
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxServerNotWatched
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxServerUnreachable
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxProbeFailing
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxAlertDeliveryFailing
        exp_alerts: []
  - name: 'a monitor without slots, outboxes and connectors'
    interval: 1m
    input_series:
      - {series: 'outbox_monitor_build_info{version="1"}', values: '1+0x60'}
      - {series: 'outbox_monitor_poll_interval_seconds', values: '15+0x60'}
      - {series: 'outbox_monitor_up{server="main"}', values: '1+0x60'}
      - {series: 'outbox_monitor_status_stale{server="main"}', values: '0+0x60'}
      - {series: 'outbox_monitor_last_success_timestamp_seconds{server="main"}', values: '0+60x60'}
    alert_rule_test:
      - eval_time: 5m
        alertname: OutboxSlotLost
        exp_alerts: []
      - eval_time: 5m
        alertname: OutboxSlotUnreserved
        exp_alerts: []
      - eval_time: 5m
        alertname: OutboxSlotMissing
        exp_alerts: []
      - eval_time: 5m
        alertname: OutboxSlotGap
        exp_alerts: []
      - eval_time: 5m
        alertname: OutboxPublicationWrong
        exp_alerts: []
      - eval_time: 5m
        alertname: OutboxSlotExhaustion
        exp_alerts: []
      - eval_time: 5m
        alertname: OutboxSlotNoConsumer
        exp_alerts: []
      - eval_time: 5m
        alertname: OutboxConsumerFrozen
        exp_alerts: []
      - eval_time: 5m
        alertname: OutboxCommitBlocked
        exp_alerts: []
      - eval_time: 5m
        alertname: OutboxTransactionPinned
        exp_alerts: []
      - eval_time: 5m
        alertname: OutboxIdlePinned
        exp_alerts: []
      - eval_time: 5m
        alertname: OutboxSlotLagging
        exp_alerts: []
      - eval_time: 5m
        alertname: OutboxSlotHorizon
        exp_alerts: []
      - eval_time: 5m
        alertname: OutboxSlotUnexpected
        exp_alerts: []
      - eval_time: 5m
        alertname: OutboxSlotTooSmall
        exp_alerts: []
      - eval_time: 5m
        alertname: OutboxOldestUnpublishedTooOld
        exp_alerts: []
      - eval_time: 5m
        alertname: OutboxCanaryLate
        exp_alerts: []
      - eval_time: 5m
        alertname: OutboxCanaryNotArriving
        exp_alerts: []
      - eval_time: 5m
        alertname: OutboxTaskFailed
        exp_alerts: []
      - eval_time: 5m
        alertname: OutboxTaskNotRunning
        exp_alerts: []
      - eval_time: 5m
        alertname: OutboxConnectUnreachable
        exp_alerts: []
      - eval_time: 5m
        alertname: OutboxTaskRestartLoop
        exp_alerts: []
      - eval_time: 5m
        alertname: OutboxArchiverFailing
        exp_alerts: []
      - eval_time: 5m
        alertname: OutboxMonitorDown
        exp_alerts: []
      - eval_time: 5m
        alertname: OutboxServerNotWatched
        exp_alerts: []
      - eval_time: 5m
        alertname: OutboxServerUnreachable
        exp_alerts: []
      - eval_time: 5m
        alertname: OutboxProbeFailing
        exp_alerts: []
      - eval_time: 5m
        alertname: OutboxAlertDeliveryFailing
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxSlotLost
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxSlotUnreserved
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxSlotMissing
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxSlotGap
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxPublicationWrong
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxSlotExhaustion
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxSlotNoConsumer
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxConsumerFrozen
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxCommitBlocked
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxTransactionPinned
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxIdlePinned
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxSlotLagging
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxSlotHorizon
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxSlotUnexpected
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxSlotTooSmall
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxOldestUnpublishedTooOld
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxCanaryLate
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxCanaryNotArriving
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxTaskFailed
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxTaskNotRunning
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxConnectUnreachable
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxTaskRestartLoop
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxArchiverFailing
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxMonitorDown
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxServerNotWatched
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxServerUnreachable
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxProbeFailing
        exp_alerts: []
      - eval_time: 30m
        alertname: OutboxAlertDeliveryFailing
        exp_alerts: []
      - eval_time: 60m
        alertname: OutboxSlotLost
        exp_alerts: []
      - eval_time: 60m
        alertname: OutboxSlotUnreserved
        exp_alerts: []
      - eval_time: 60m
        alertname: OutboxSlotMissing
        exp_alerts: []
      - eval_time: 60m
        alertname: OutboxSlotGap
        exp_alerts: []
      - eval_time: 60m
        alertname: OutboxPublicationWrong
        exp_alerts: []
      - eval_time: 60m
        alertname: OutboxSlotExhaustion
        exp_alerts: []
      - eval_time: 60m
        alertname: OutboxSlotNoConsumer
        exp_alerts: []
      - eval_time: 60m
        alertname: OutboxConsumerFrozen
        exp_alerts: []
      - eval_time: 60m
        alertname: OutboxCommitBlocked
        exp_alerts: []
      - eval_time: 60m
        alertname: OutboxTransactionPinned
        exp_alerts: []
      - eval_time: 60m
        alertname: OutboxIdlePinned
        exp_alerts: []
      - eval_time: 60m
        alertname: OutboxSlotLagging
        exp_alerts: []
      - eval_time: 60m
        alertname: OutboxSlotHorizon
        exp_alerts: []
      - eval_time: 60m
        alertname: OutboxSlotUnexpected
        exp_alerts: []
      - eval_time: 60m
        alertname: OutboxSlotTooSmall
        exp_alerts: []
      - eval_time: 60m
        alertname: OutboxOldestUnpublishedTooOld
        exp_alerts: []
      - eval_time: 60m
        alertname: OutboxCanaryLate
        exp_alerts: []
      - eval_time: 60m
        alertname: OutboxCanaryNotArriving
        exp_alerts: []
      - eval_time: 60m
        alertname: OutboxTaskFailed
        exp_alerts: []
      - eval_time: 60m
        alertname: OutboxTaskNotRunning
        exp_alerts: []
      - eval_time: 60m
        alertname: OutboxConnectUnreachable
        exp_alerts: []
      - eval_time: 60m
        alertname: OutboxTaskRestartLoop
        exp_alerts: []
      - eval_time: 60m
        alertname: OutboxArchiverFailing
        exp_alerts: []
      - eval_time: 60m
        alertname: OutboxMonitorDown
        exp_alerts: []
      - eval_time: 60m
        alertname: OutboxServerNotWatched
        exp_alerts: []
      - eval_time: 60m
        alertname: OutboxServerUnreachable
        exp_alerts: []
      - eval_time: 60m
        alertname: OutboxProbeFailing
        exp_alerts: []
      - eval_time: 60m
        alertname: OutboxAlertDeliveryFailing
        exp_alerts: []
  - name: 'a lost slot: its bytes, ages and forecast vanish, and of all alerts this one speaks'
    interval: 1m
    input_series:
      - {series: 'outbox_monitor_build_info{version="1"}', values: '1+0x60'}
      - {series: 'outbox_monitor_poll_interval_seconds', values: '15+0x60'}
      - {series: 'outbox_monitor_up{server="main"}', values: '1+0x60'}
      - {series: 'outbox_monitor_status_stale{server="main"}', values: '0+0x60'}
      - {series: 'outbox_monitor_last_success_timestamp_seconds{server="main"}', values: '0+60x60'}
      - {series: 'outbox_monitor_probe_success{server="main",probe="publication"}', values: '1+0x60'}
      - {series: 'outbox_server_standby{server="main"}', values: '0+0x60'}
      - {series: 'outbox_server_archiver_failing{server="main"}', values: '0+0x60'}
      - {series: 'outbox_server_wal_written_bytes_total{server="main"}', values: '0+60000000x60'}
      - {series: 'outbox_finding_severity{server="main",finding="slot_lost",slot="outbox"}', values: '_x10 3+0x49'}
      - {series: 'outbox_slot_expected{server="main",slot="outbox"}', values: '1+0x60'}
      - {series: 'outbox_slot_active{server="main",slot="outbox"}', values: '1+0x9 0+0x50'}
      - {series: 'outbox_slot_retained_wal_bytes{server="main",slot="outbox"}', values: '2000000+0x9 stale'}
      - {series: 'outbox_slot_headroom_bytes{server="main",slot="outbox"}', values: '100000000000+0x9 stale'}
      - {series: 'outbox_slot_time_to_exhaustion_seconds{server="main",slot="outbox"}', values: '+Inf+0x9 stale'}
      - {series: 'outbox_slot_catalog_xmin_age_transactions{server="main",slot="outbox"}', values: '900+0x60'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="healthy"}', values: '1+0x9 0+0x49'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="idle"}', values: '0+0x9 0+0x49'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="catching_up"}', values: '0+0x9 0+0x49'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="lagging"}', values: '0+0x9 0+0x49'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="giant_transaction"}', values: '0+0x9 0+0x49'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="transaction_pinned"}', values: '0+0x9 0+0x49'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="idle_pinned"}', values: '0+0x9 0+0x49'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="frozen_consumer"}', values: '0+0x9 0+0x49'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="commit_blocked"}', values: '0+0x9 0+0x49'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="no_consumer"}', values: '0+0x9 0+0x49'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="task_failed"}', values: '0+0x9 0+0x49'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="slot_missing"}', values: '0+0x9 0+0x49'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="slot_lost"}', values: '0+0x9 1+0x49'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="gap"}', values: '0+0x9 0+0x49'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="publication_wrong"}', values: '0+0x9 0+0x49'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="horizon"}', values: '0+0x9 0+0x49'}
      - {series: 'outbox_slot_verdict{server="main",slot="outbox",outbox_slot_verdict="unknown"}', values: '0+0x9 0+0x49'}
      - {series: 'outbox_slot_severity{server="main",slot="outbox",outbox_slot_severity="ok"}', values: '1+0x9 0+0x49'}
      - {series: 'outbox_slot_severity{server="main",slot="outbox",outbox_slot_severity="info"}', values: '0+0x9 0+0x49'}
      - {series: 'outbox_slot_severity{server="main",slot="outbox",outbox_slot_severity="warning"}', values: '0+0x9 0+0x49'}
      - {series: 'outbox_slot_severity{server="main",slot="outbox",outbox_slot_severity="critical"}', values: '0+0x9 1+0x49'}
      - {series: 'outbox_slot_wal_status{server="main",slot="outbox",outbox_slot_wal_status="reserved"}', values: '1+0x9 0+0x49'}
      - {series: 'outbox_slot_wal_status{server="main",slot="outbox",outbox_slot_wal_status="extended"}', values: '0+0x9 0+0x49'}
      - {series: 'outbox_slot_wal_status{server="main",slot="outbox",outbox_slot_wal_status="unreserved"}', values: '0+0x9 0+0x49'}
      - {series: 'outbox_slot_wal_status{server="main",slot="outbox",outbox_slot_wal_status="lost"}', values: '0+0x9 1+0x49'}
      - {series: 'outbox_table_oldest_unpublished_age_seconds{server="main",schema="public",table="outbox"}', values: '1+0x9 stale'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="running"}', values: '1+0x59'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="failed"}', values: '0+0x59'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="paused"}', values: '0+0x59'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="unassigned"}', values: '0+0x59'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="restarting"}', values: '0+0x59'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="destroyed"}', values: '0+0x59'}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="unknown"}', values: '0+0x59'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="running"}', values: '1+0x59'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="failed"}', values: '0+0x59'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="paused"}', values: '0+0x59'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="stopped"}', values: '0+0x59'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="unassigned"}', values: '0+0x59'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="restarting"}', values: '0+0x59'}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="unknown"}', values: '0+0x59'}
      - {series: 'outbox_connector_probe_success{connect_cluster="main",connector="outbox"}', values: '1+0x60'}
      - {series: 'outbox_connector_task_restarts_total{connect_cluster="main",connector="outbox"}', values: '0+0x60'}
      - {series: 'outbox_canary_waiting_seconds{server="main",slot="outbox"}', values: '0+0x9 stale'}
      - {series: 'outbox_alert_delivery_failures_total{webhook="chat"}', values: '0+0x60'}
      - {series: 'outbox_alert_deliveries_total{webhook="chat"}', values: '2+0x60'}
    alert_rule_test:
      - eval_time: 15m
        alertname: OutboxSlotUnreserved
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxSlotMissing
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxSlotGap
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxPublicationWrong
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxSlotExhaustion
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxSlotNoConsumer
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxConsumerFrozen
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxCommitBlocked
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxTransactionPinned
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxIdlePinned
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxSlotLagging
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxSlotHorizon
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxSlotUnexpected
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxSlotTooSmall
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxOldestUnpublishedTooOld
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxCanaryLate
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxCanaryNotArriving
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxTaskFailed
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxTaskNotRunning
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxConnectUnreachable
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxTaskRestartLoop
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxArchiverFailing
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxMonitorDown
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxServerNotWatched
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxServerUnreachable
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxProbeFailing
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxAlertDeliveryFailing
        exp_alerts: []
      - eval_time: 50m
        alertname: OutboxSlotUnreserved
        exp_alerts: []
      - eval_time: 50m
        alertname: OutboxSlotMissing
        exp_alerts: []
      - eval_time: 50m
        alertname: OutboxSlotGap
        exp_alerts: []
      - eval_time: 50m
        alertname: OutboxPublicationWrong
        exp_alerts: []
      - eval_time: 50m
        alertname: OutboxSlotExhaustion
        exp_alerts: []
      - eval_time: 50m
        alertname: OutboxSlotNoConsumer
        exp_alerts: []
      - eval_time: 50m
        alertname: OutboxConsumerFrozen
        exp_alerts: []
      - eval_time: 50m
        alertname: OutboxCommitBlocked
        exp_alerts: []
      - eval_time: 50m
        alertname: OutboxTransactionPinned
        exp_alerts: []
      - eval_time: 50m
        alertname: OutboxIdlePinned
        exp_alerts: []
      - eval_time: 50m
        alertname: OutboxSlotLagging
        exp_alerts: []
      - eval_time: 50m
        alertname: OutboxSlotHorizon
        exp_alerts: []
      - eval_time: 50m
        alertname: OutboxSlotUnexpected
        exp_alerts: []
      - eval_time: 50m
        alertname: OutboxSlotTooSmall
        exp_alerts: []
      - eval_time: 50m
        alertname: OutboxOldestUnpublishedTooOld
        exp_alerts: []
      - eval_time: 50m
        alertname: OutboxCanaryLate
        exp_alerts: []
      - eval_time: 50m
        alertname: OutboxCanaryNotArriving
        exp_alerts: []
      - eval_time: 50m
        alertname: OutboxTaskFailed
        exp_alerts: []
      - eval_time: 50m
        alertname: OutboxTaskNotRunning
        exp_alerts: []
      - eval_time: 50m
        alertname: OutboxConnectUnreachable
        exp_alerts: []
      - eval_time: 50m
        alertname: OutboxTaskRestartLoop
        exp_alerts: []
      - eval_time: 50m
        alertname: OutboxArchiverFailing
        exp_alerts: []
      - eval_time: 50m
        alertname: OutboxMonitorDown
        exp_alerts: []
      - eval_time: 50m
        alertname: OutboxServerNotWatched
        exp_alerts: []
      - eval_time: 50m
        alertname: OutboxServerUnreachable
        exp_alerts: []
      - eval_time: 50m
        alertname: OutboxProbeFailing
        exp_alerts: []
      - eval_time: 50m
        alertname: OutboxAlertDeliveryFailing
        exp_alerts: []
      - eval_time: 15m
        alertname: OutboxSlotLost
        exp_alerts:
          - exp_labels: {severity: critical, server: main, slot: outbox, outbox_slot_wal_status: lost}
            exp_annotations:
              summary: 'Delivery has stopped: slot outbox on main is invalidated'
              description: 'PostgreSQL removed WAL that the slot needed, or invalidated it for another reason. In the one-table setup, the events that waited in the slot are lost, and later ones stay as rows until you run schema/one-table/repair.sql.'
              runbook_url: docs/runbooks/OutboxSlotLost.md
      - eval_time: 50m
        alertname: OutboxSlotLost
        exp_alerts:
          - exp_labels: {severity: critical, server: main, slot: outbox, outbox_slot_wal_status: lost}
            exp_annotations:
              summary: 'Delivery has stopped: slot outbox on main is invalidated'
              description: 'PostgreSQL removed WAL that the slot needed, or invalidated it for another reason. In the one-table setup, the events that waited in the slot are lost, and later ones stay as rows until you run schema/one-table/repair.sql.'
              runbook_url: docs/runbooks/OutboxSlotLost.md
