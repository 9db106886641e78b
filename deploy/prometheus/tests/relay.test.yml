# Alerts about outboxes, consumers and the canary.
# Each check lists every alert that is firing.
rule_files: [../outbox-alerts.rules.yml]
evaluation_interval: 1m
tests:
  - name: a stalled outbox alerts at once, escalates and resolves
    interval: 1m
    input_series:
      - &monitor {series: outbox_monitor_build_info, values: 1+0x120}
      - &up {series: 'outbox_monitor_up{server="main"}', values: 1+0x120}
      - {series: 'outbox_finding_severity{server="main",finding="oldest_unpublished_too_old",schema="public",table="outbox"}', values: _ 2+0x3 3 stale}
    promql_expr_test:
      - eval_time: 0m
        expr: &firing count by (alertname, severity) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 1m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxOldestUnpublishedTooOld",severity="warning"}', value: 1}
      - eval_time: 5m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxOldestUnpublishedTooOld",severity="warning"}', value: 1}
          - {labels: '{alertname="OutboxOldestUnpublishedTooOld",severity="critical"}', value: 1}
      - {eval_time: 6m, expr: *firing, exp_samples: []}
  - name: a past gap does not hide new failures
    interval: 1m
    input_series:
      - *monitor
      - *up
      - {series: 'outbox_finding_severity{server="main",finding="possible_gap",schema="public",table="outbox"}', values: 3+0x9}
      - {series: 'outbox_finding_severity{server="main",finding="publish_errors",schema="public",table="outbox"}', values: _ 2 stale}
      - {series: 'outbox_finding_severity{server="main",finding="events_quarantined",schema="public",table="outbox"}', values: _ 2 stale}
      - {series: 'outbox_finding_severity{server="main",finding="dead_letters",consumer="shipping"}', values: _ 2 stale}
      - {series: 'outbox_finding_severity{server="main",finding="events_parked",schema="public",table="outbox"}', values: _ _ 3 stale}
      - {series: 'outbox_finding_severity{server="main",finding="fallback_rows",schema="public",table="outbox"}', values: _ _ 3 stale}
    promql_expr_test:
      - eval_time: 1m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxPossibleGap",severity="critical"}', value: 1}
          - {labels: '{alertname="OutboxPublishErrors",severity="warning"}', value: 1}
          - {labels: '{alertname="OutboxEventsQuarantined",severity="warning"}', value: 1}
          - {labels: '{alertname="OutboxDeadLetters",severity="warning"}', value: 1}
      - eval_time: 2m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxPossibleGap",severity="critical"}', value: 1}
          - {labels: '{alertname="OutboxEventsParked",severity="warning"}', value: 1}
          - {labels: '{alertname="OutboxEventsParked",severity="critical"}', value: 1}
          - {labels: '{alertname="OutboxFallbackRows",severity="warning"}', value: 1}
          - {labels: '{alertname="OutboxFallbackRows",severity="critical"}', value: 1}
  - name: an old schema and a blocked vacuum alert once they have lasted 15 minutes
    interval: 1m
    input_series:
      - *monitor
      - *up
      - {series: 'outbox_finding_severity{server="main",finding="schema_outdated"}', values: 2+0x20}
      - {series: 'outbox_finding_severity{server="main",finding="vacuum_blocked",schema="public",table="outbox"}', values: 2+0x20}
    promql_expr_test:
      - {eval_time: 14m, expr: *firing, exp_samples: []}
      - eval_time: 15m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxSchemaOutdated",severity="warning"}', value: 1}
          - {labels: '{alertname="OutboxVacuumBlocked",severity="warning"}', value: 1}
  - name: a problem alerts once it has lasted a minute
    interval: 1m
    input_series:
      - *monitor
      - *up
      - {series: 'outbox_finding_severity{server="main",finding="needs_repair",schema="public",table="outbox"}', values: 3 stale 2 2 3 3}
    promql_expr_test:
      - {eval_time: 0m, expr: *firing, exp_samples: []}
      - eval_time: 3m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxNeedsRepair",severity="warning"}', value: 1}
      - eval_time: 5m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxNeedsRepair",severity="warning"}', value: 1}
          - {labels: '{alertname="OutboxNeedsRepair",severity="critical"}', value: 1}
  - name: an unknown status alerts unless it is brief
    interval: 1m
    input_series:
      - *monitor
      - *up
      - {series: 'outbox_finding_severity{server="main",finding="status_unknown",schema="public",table="outbox"}', values: 1+0x15 2+0x9}
    promql_expr_test:
      - {eval_time: 14m, expr: *firing, exp_samples: []}
      - eval_time: 15m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxStatusUnknown",severity="info"}', value: 1}
      - eval_time: 21m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxStatusUnknown",severity="warning"}', value: 1}
  - name: the canary is late, then it is confirmed but does not arrive
    interval: 1m
    input_series:
      - *monitor
      - *up
      - {series: 'outbox_canary_waiting_seconds{server="main",slot="outbox"}', values: 0+60x7 0+0x20}
      - {series: 'outbox_canary_arrival_waiting_seconds{server="main",slot="outbox"}', values: 0+0x7 0+60x7 stale}
    promql_expr_test:
      - {eval_time: 5m, expr: *firing, exp_samples: []}
      - eval_time: 7m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxCanaryLate",severity="warning"}', value: 1}
      - eval_time: 15m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxCanaryNotArriving",severity="critical"}', value: 1}
      - {eval_time: 16m, expr: *firing, exp_samples: []}
