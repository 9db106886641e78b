# Alerts about slots.
# Each check lists every alert that is firing.
rule_files: [../outbox-alerts.rules.yml]
evaluation_interval: 1m
tests:
  - name: a slot is extended, then unreserved, then lost
    interval: 1m
    input_series:
      - &monitor {series: outbox_monitor_build_info, values: 1+0x120}
      - &up {series: 'outbox_monitor_up{server="main"}', values: 1+0x120}
      - {series: 'outbox_slot_wal_status{server="main",slot="outbox",outbox_slot_wal_status="extended"}', values: 1 0 0}
      - {series: 'outbox_slot_wal_status{server="main",slot="outbox",outbox_slot_wal_status="unreserved"}', values: 0 1 0}
      - {series: 'outbox_slot_wal_status{server="main",slot="outbox",outbox_slot_wal_status="lost"}', values: 0 0 1}
      - {series: 'outbox_finding_severity{server="main",finding="slot_lost",slot="outbox"}', values: _ _ 3}
    promql_expr_test:
      - eval_time: 0m
        expr: &firing count by (alertname, severity) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 1m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxSlotUnreserved",severity="critical"}', value: 1}
      - eval_time: 2m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxSlotLost",severity="critical"}', value: 1}
  - name: a fault that loses no event is only a warning, and resolves when the slot is healed
    interval: 1m
    input_series:
      - *monitor
      - *up
      - {series: 'outbox_slot_wal_status{server="main",slot="a",outbox_slot_wal_status="lost"}', values: 1 1 0}
      - {series: 'outbox_finding_severity{server="main",finding="slot_lost",slot="a"}', values: 2 2 stale}
      - {series: 'outbox_finding_severity{server="main",finding="slot_missing",slot="b"}', values: 2 2 stale}
      - {series: 'outbox_finding_severity{server="main",finding="publication_wrong",slot="c"}', values: 2 2 stale}
    promql_expr_test:
      - {eval_time: 0m, expr: *firing, exp_samples: []}
      - eval_time: 1m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxSlotLost",severity="warning"}', value: 1}
          - {labels: '{alertname="OutboxSlotMissing",severity="warning"}', value: 1}
          - {labels: '{alertname="OutboxPublicationWrong",severity="warning"}', value: 1}
      - {eval_time: 2m, expr: *firing, exp_samples: []}
  - name: a gap does not hide another finding about the same slot
    interval: 1m
    input_series:
      - *monitor
      - *up
      - {series: 'outbox_finding_severity{server="main",finding="gap",slot="outbox"}', values: 3+0x9}
      - {series: 'outbox_finding_severity{server="main",finding="offset_beyond_wal",slot="outbox"}', values: 3 stale}
      - {series: 'outbox_finding_severity{server="main",finding="commit_blocked",slot="outbox"}', values: _ 3 stale}
    promql_expr_test:
      - eval_time: 0m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxSlotGap",severity="critical"}', value: 1}
          - {labels: '{alertname="OutboxOffsetBeyondWal",severity="critical"}', value: 1}
      - eval_time: 1m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxSlotGap",severity="critical"}', value: 1}
          - {labels: '{alertname="OutboxCommitBlocked",severity="critical"}', value: 1}
  - name: a missing slot or wrong publication alerts once it has lasted a minute
    interval: 1m
    input_series:
      - *monitor
      - *up
      - {series: 'outbox_finding_severity{server="main",finding="slot_missing",slot="outbox"}', values: 3 stale 3 3}
      - {series: 'outbox_finding_severity{server="main",finding="publication_wrong",slot="outbox"}', values: 3 stale 3 3}
      - {series: 'outbox_finding_severity{server="main",finding="connector_skips_outbox",slot="outbox"}', values: 3 stale 3 3}
    promql_expr_test:
      - {eval_time: 2m, expr: *firing, exp_samples: []}
      - eval_time: 3m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxSlotMissing",severity="critical"}', value: 1}
          - {labels: '{alertname="OutboxPublicationWrong",severity="critical"}', value: 1}
          - {labels: '{alertname="OutboxConnectorSkipsOutbox",severity="critical"}', value: 1}
  - name: the time to exhaustion shrinks until the slot catches up
    interval: 1m
    input_series:
      - *monitor
      - *up
      - {series: 'outbox_slot_time_to_exhaustion_seconds{server="main",slot="outbox"}', values: 7200 +Inf 80000+0x19 7200+0x5 +Inf}
    promql_expr_test:
      - {eval_time: 16m, expr: *firing, exp_samples: []}
      - eval_time: 17m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxSlotExhaustion",severity="warning"}', value: 1}
      - eval_time: 27m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxSlotExhaustion",severity="warning"}', value: 1}
          - {labels: '{alertname="OutboxSlotExhaustion",severity="critical"}', value: 1}
      - {eval_time: 28m, expr: *firing, exp_samples: []}
  - name: the thresholds of exhaustion apply to the servers of the monitor that exports them
    interval: 1m
    input_series:
      - *monitor
      - *up
      - {series: 'outbox_monitor_up{server="other"}', values: 1+0x40}
      - {series: 'outbox_monitor_exhaustion_warning_seconds{server="main"}', values: 259200+0x40}
      - {series: 'outbox_monitor_exhaustion_critical_seconds{server="main"}', values: 3600+0x40}
      - {series: 'outbox_slot_time_to_exhaustion_seconds{server="main",slot="outbox"}', values: 200000+0x19 7200+0x9 3000+0x9}
      - {series: 'outbox_slot_time_to_exhaustion_seconds{server="other",slot="outbox"}', values: 200000+0x40}
    promql_expr_test:
      - eval_time: 16m
        expr: ALERTS{alertstate="firing"}
        exp_samples:
          - {labels: 'ALERTS{alertname="OutboxSlotExhaustion",alertstate="firing",severity="warning",server="main",slot="outbox"}', value: 1}
      - eval_time: 29m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxSlotExhaustion",severity="warning"}', value: 1}
      - eval_time: 36m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxSlotExhaustion",severity="warning"}', value: 1}
          - {labels: '{alertname="OutboxSlotExhaustion",severity="critical"}', value: 1}
  - name: the connector is disconnected
    interval: 1m
    input_series:
      - *monitor
      - *up
      - {series: 'outbox_finding_severity{server="main",finding="no_consumer",slot="outbox"}', values: 1 2 3 stale}
    promql_expr_test:
      - {eval_time: 0m, expr: *firing, exp_samples: []}
      - eval_time: 1m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxSlotNoConsumer",severity="warning"}', value: 1}
      - eval_time: 2m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxSlotNoConsumer",severity="warning"}', value: 1}
          - {labels: '{alertname="OutboxSlotNoConsumer",severity="critical"}', value: 1}
      - {eval_time: 3m, expr: *firing, exp_samples: []}
  - name: a silent connector alerts only when that is critical
    interval: 1m
    input_series:
      - *monitor
      - *up
      - {series: 'outbox_finding_severity{server="main",finding="frozen_consumer",slot="outbox"}', values: 2 3}
    promql_expr_test:
      - {eval_time: 0m, expr: *firing, exp_samples: []}
      - eval_time: 1m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxConsumerFrozen",severity="critical"}', value: 1}
  - name: pinned WAL alerts only as a warning
    interval: 1m
    input_series:
      - *monitor
      - *up
      - {series: 'outbox_finding_severity{server="main",finding="idle_pinned",slot="outbox"}', values: 1+0x9 2+0x9}
      - {series: 'outbox_finding_severity{server="main",finding="transaction_pinned",slot="outbox"}', values: _x10 2+0x9}
    promql_expr_test:
      - {eval_time: 9m, expr: *firing, exp_samples: []}
      - eval_time: 15m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxIdlePinned",severity="warning"}', value: 1}
          - {labels: '{alertname="OutboxTransactionPinned",severity="warning"}', value: 1}
  - name: lagging and a large transaction are one alert
    interval: 1m
    input_series:
      - *monitor
      - *up
      - {series: 'outbox_finding_severity{server="main",finding="giant_transaction",slot="outbox"}', values: 1+0x9 2 2 2 stale}
      - {series: 'outbox_finding_severity{server="main",finding="lagging",slot="outbox"}', values: _x13 2+0x9}
    promql_expr_test:
      - {eval_time: 14m, expr: *firing, exp_samples: []}
      - eval_time: 15m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxSlotLagging",severity="warning"}', value: 1}
  - name: the horizon grows old
    interval: 1m
    input_series:
      - *monitor
      - *up
      - {series: 'outbox_finding_severity{server="main",finding="horizon",slot="outbox"}', values: 2+0x19 3+0x9}
    promql_expr_test:
      - {eval_time: 14m, expr: *firing, exp_samples: []}
      - eval_time: 15m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxSlotHorizon",severity="warning"}', value: 1}
      - eval_time: 25m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxSlotHorizon",severity="warning"}', value: 1}
          - {labels: '{alertname="OutboxSlotHorizon",severity="critical"}', value: 1}
  - name: findings with the verdict unknown alert too
    interval: 1m
    input_series:
      - *monitor
      - *up
      - {series: 'outbox_finding_severity{server="main",finding="slot_shared",slot="outbox"}', values: 2+0x20}
      - {series: 'outbox_finding_severity{server="main",finding="slot_orphaned",slot="outbox"}', values: 2+0x20}
      - {series: 'outbox_finding_severity{server="main",finding="slot_unexpected",slot="outbox"}', values: 2+0x20}
    promql_expr_test:
      - {eval_time: 4m, expr: *firing, exp_samples: []}
      - eval_time: 15m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxSlotShared",severity="warning"}', value: 1}
          - {labels: '{alertname="OutboxSlotOrphaned",severity="warning"}', value: 1}
          - {labels: '{alertname="OutboxSlotUnexpected",severity="warning"}', value: 1}
