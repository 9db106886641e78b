# Alerts about monitoring, and what happens to the others while the monitor is down.
# Each check lists every alert that is firing.
rule_files: [../outbox-alerts.rules.yml]
evaluation_interval: 1m
tests:
  - name: alerts survive a restart of the monitor at another address, and resolve afterwards
    interval: 1m
    input_series:
      - {series: 'outbox_monitor_build_info{instance="a"}', values: 1+0x11 stale}
      - {series: 'outbox_monitor_up{server="main",instance="a"}', values: 1+0x11 stale}
      - {series: 'outbox_finding_severity{server="main",finding="oldest_unpublished_too_old",schema="public",table="outbox",instance="a"}', values: 2+0x11 stale}
      - {series: 'outbox_slot_wal_status{server="main",slot="outbox",outbox_slot_wal_status="lost",instance="a"}', values: 1+0x11 stale}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="running"}', values: 1+0x11 stale}
      - {series: 'outbox_monitor_build_info{instance="b"}', values: _x14 1+0x9}
      - {series: 'outbox_monitor_up{server="main",instance="b"}', values: _x14 0 1+0x9}
      - {series: 'outbox_finding_severity{server="main",finding="oldest_unpublished_too_old",schema="public",table="outbox",instance="b"}', values: _x15 2 stale}
    promql_expr_test:
      - eval_time: 13m
        expr: &firing count by (alertname, severity) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="OutboxOldestUnpublishedTooOld",severity="warning"}', value: 1}
          - {labels: '{alertname="OutboxSlotLost",severity="critical"}', value: 1}
          - {labels: '{alertname="OutboxTaskNotRunning",severity="warning"}', value: 1}
      - eval_time: 14m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxOldestUnpublishedTooOld",severity="warning"}', value: 1}
          - {labels: '{alertname="OutboxSlotLost",severity="critical"}', value: 1}
          - {labels: '{alertname="OutboxTaskNotRunning",severity="warning"}', value: 1}
      - eval_time: 15m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxOldestUnpublishedTooOld",severity="warning"}', value: 1}
      - {eval_time: 16m, expr: *firing, exp_samples: []}
  - name: a failed scrape does not bring back a resolved alert
    interval: 1m
    input_series:
      - {series: 'outbox_monitor_build_info', values: 1 1 stale 1}
      - {series: 'outbox_monitor_up{server="main"}', values: 1 1 stale 1}
      - {series: 'outbox_finding_severity{server="main",finding="oldest_unpublished_too_old",schema="public",table="outbox"}', values: 2 stale}
      - {series: 'outbox_slot_wal_status{server="main",slot="outbox",outbox_slot_wal_status="lost"}', values: 1 stale}
    promql_expr_test:
      - {eval_time: 1m, expr: *firing, exp_samples: []}
      - {eval_time: 2m, expr: *firing, exp_samples: []}
      - {eval_time: 3m, expr: *firing, exp_samples: []}
  - name: a finding that needs several polls keeps its severity while the restarted monitor detects it again
    interval: 1m
    input_series:
      - {series: 'outbox_monitor_build_info', values: 1 stale 1+0x20}
      - {series: 'outbox_monitor_up{server="main"}', values: 1 stale 1+0x20}
      - {series: 'outbox_monitor_poll_interval_seconds', values: 15+0x120}
      - {series: 'outbox_monitor_polls_total{server="main"}', values: 900 stale 1+4x20}
      - {series: 'outbox_finding_severity{server="main",finding="no_consumer",slot="outbox",instance="a"}', values: 3 stale _ 1 1 stale}
    promql_expr_test:
      - eval_time: 2m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxSlotNoConsumer",severity="warning"}', value: 1}
          - {labels: '{alertname="OutboxSlotNoConsumer",severity="critical"}', value: 1}
      - eval_time: 4m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxSlotNoConsumer",severity="warning"}', value: 1}
          - {labels: '{alertname="OutboxSlotNoConsumer",severity="critical"}', value: 1}
      - {eval_time: 8m, expr: *firing, exp_samples: []}
  - name: alerts stay for an hour after the monitor is gone
    interval: 1m
    input_series:
      - {series: 'outbox_monitor_build_info', values: 1 stale}
      - {series: 'outbox_monitor_up{server="main"}', values: 1 stale}
      - {series: 'outbox_finding_severity{server="main",finding="oldest_unpublished_too_old",schema="public",table="outbox"}', values: 2 stale}
      - {series: 'outbox_slot_wal_status{server="main",slot="outbox",outbox_slot_wal_status="lost"}', values: 1 stale}
    promql_expr_test:
      - eval_time: 59m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxMonitorDown",severity="critical"}', value: 1}
          - {labels: '{alertname="OutboxOldestUnpublishedTooOld",severity="warning"}', value: 1}
          - {labels: '{alertname="OutboxSlotLost",severity="critical"}', value: 1}
      - eval_time: 62m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxMonitorDown",severity="critical"}', value: 1}
  - name: each dead monitor alerts until it returns or is removed, and other targets of its job do not
    interval: 1m
    input_series:
      - {series: 'up{job="pods",instance="healthy"}', values: 1+0x80}
      - {series: 'outbox_monitor_build_info{job="pods",instance="healthy"}', values: 1+0x80}
      - {series: 'up{job="pods",instance="returns"}', values: 1 0+0x69 1+0x9}
      - {series: 'outbox_monitor_build_info{job="pods",instance="returns"}', values: 1 stale _x69 1+0x9}
      - {series: 'up{job="pods",instance="removed"}', values: 1 0+0x72 stale}
      - {series: 'outbox_monitor_build_info{job="pods",instance="removed"}', values: 1 stale}
      - {series: 'up{job="pods",instance="another-program"}', values: 1 0+0x79}
    promql_expr_test:
      - {eval_time: 5m, expr: *firing, exp_samples: []}
      - eval_time: 6m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxMonitorDown",severity="critical"}', value: 2}
      - eval_time: 70m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxMonitorDown",severity="critical"}', value: 2}
      - eval_time: 72m
        expr: count by (instance) (ALERTS)
        exp_samples:
          - {labels: '{instance="removed"}', value: 1}
      - {eval_time: 75m, expr: *firing, exp_samples: []}
  - name: measurements stay for an hour after the server stops answering
    interval: 1m
    input_series:
      - {series: 'outbox_monitor_build_info', values: 1+0x99}
      - {series: 'outbox_monitor_up{server="main"}', values: 1+0x19 0+0x79}
      - {series: 'outbox_slot_time_to_exhaustion_seconds{server="main",slot="outbox"}', values: 80000+0x19 stale}
    promql_expr_test:
      - eval_time: 21m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxSlotExhaustion",severity="warning"}', value: 1}
      - eval_time: 78m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxSlotExhaustion",severity="warning"}', value: 1}
          - {labels: '{alertname="OutboxServerUnreachable",severity="critical"}', value: 1}
      - eval_time: 81m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxServerUnreachable",severity="critical"}', value: 1}
  - name: an unreachable server stays unreachable during a restart of the monitor
    interval: 1m
    input_series:
      - {series: 'outbox_monitor_build_info', values: 1+0x4 stale}
      - {series: 'outbox_monitor_up{server="main"}', values: 0+0x4 stale}
      - {series: 'outbox_finding_severity{server="main",finding="server_unreachable"}', values: 3+0x4 stale}
    promql_expr_test:
      - {eval_time: 1m, expr: *firing, exp_samples: []}
      - eval_time: 6m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxServerUnreachable",severity="critical"}', value: 1}
  - name: polls hang
    interval: 1m
    input_series:
      - &monitor {series: outbox_monitor_build_info, values: 1+0x120}
      - &up {series: 'outbox_monitor_up{server="main"}', values: 1+0x120}
      - {series: 'outbox_monitor_poll_interval_seconds', values: 15+0x120}
      - {series: 'outbox_monitor_last_success_timestamp_seconds{server="main"}', values: 0+60x5 300+0x25}
    promql_expr_test:
      - {eval_time: 7m, expr: *firing, exp_samples: []}
      - eval_time: 15m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxServerUnreachable",severity="critical"}', value: 1}
  - name: a server is removed from the configuration
    interval: 1m
    input_series:
      - *monitor
      - *up
      - {series: 'outbox_monitor_up{server="other"}', values: 1 stale}
    promql_expr_test:
      - {eval_time: 5m, expr: *firing, exp_samples: []}
      - eval_time: 6m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxServerNotWatched",severity="warning"}', value: 1}
      - {eval_time: 62m, expr: *firing, exp_samples: []}
  - name: a probe fails for longer than a lock wait
    interval: 1m
    input_series:
      - *monitor
      - *up
      - {series: 'outbox_monitor_probe_success{server="main",probe="publication"}', values: 0+0x5 1 0+0x20}
    promql_expr_test:
      - {eval_time: 16m, expr: *firing, exp_samples: []}
      - eval_time: 17m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxProbeFailing",severity="warning"}', value: 1}
  - name: a webhook is down, then recovers
    interval: 1m
    input_series:
      - *monitor
      - *up
      - {series: 'outbox_alert_delivery_failures_total{webhook="chat"}', values: 0+0x5 1+1x10 11+0x9}
      - {series: 'outbox_alert_deliveries_total{webhook="chat"}', values: 3+0x16 4+0x9}
    promql_expr_test:
      - {eval_time: 5m, expr: *firing, exp_samples: []}
      - eval_time: 15m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxAlertDeliveryFailing",severity="warning"}', value: 1}
      - {eval_time: 20m, expr: *firing, exp_samples: []}
