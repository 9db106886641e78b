# Alerts about the server.
# Each check lists every alert that is firing.
rule_files: [../outbox-alerts.rules.yml]
evaluation_interval: 1m
tests:
  - name: archiving fails for longer than a retry
    interval: 1m
    input_series:
      - &monitor {series: outbox_monitor_build_info, values: 1+0x120}
      - &up {series: 'outbox_monitor_up{server="main"}', values: 1+0x120}
      - {series: 'outbox_server_archiver_failing{server="main"}', values: 1+0x4 0 1+0x20}
    promql_expr_test:
      - eval_time: 15m
        expr: &firing count by (alertname, severity) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 16m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxArchiverFailing",severity="warning"}', value: 1}
  - name: the connector can become, and then becomes, a synchronous standby
    interval: 1m
    input_series:
      - *monitor
      - *up
      - {series: 'outbox_finding_severity{server="main",finding="synchronous_standby"}', values: 2 2 2 3 3 3 stale}
    promql_expr_test:
      - eval_time: 2m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxSynchronousStandby",severity="warning"}', value: 1}
      - eval_time: 5m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxSynchronousStandby",severity="warning"}', value: 1}
          - {labels: '{alertname="OutboxSynchronousStandby",severity="critical"}', value: 1}
      - {eval_time: 8m, expr: *firing, exp_samples: []}
  - name: the only synchronous standby is down, and no relay polls an idle outbox
    interval: 1m
    input_series:
      - *monitor
      - *up
      - {series: 'outbox_finding_severity{server="main",finding="standby_blocks_commits"}', values: 3 3 3 stale}
      - {series: 'outbox_finding_severity{server="main",finding="no_relay",schema="public",table="outbox"}', values: 2 2 2 stale}
    promql_expr_test:
      - {eval_time: 0m, expr: *firing, exp_samples: []}
      - eval_time: 2m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxNoRelay",severity="warning"}', value: 1}
          - {labels: '{alertname="OutboxStandbyBlocksCommits",severity="critical"}', value: 1}
      - {eval_time: 5m, expr: *firing, exp_samples: []}
  - name: the WAL directory is too large
    interval: 1m
    input_series:
      - *monitor
      - *up
      - {series: 'outbox_finding_severity{server="main",finding="wal_unexplained",slot="outbox"}', values: 1+0x20}
    promql_expr_test:
      - {eval_time: 14m, expr: *firing, exp_samples: []}
      - eval_time: 15m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxWalUnexplained",severity="info"}', value: 1}
