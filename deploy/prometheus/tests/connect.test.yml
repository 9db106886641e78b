# Alerts about connectors.
# Each check lists every alert that is firing.
rule_files: [../outbox-alerts.rules.yml]
evaluation_interval: 1m
tests:
  - name: a failed task alerts unless it is restarted within a minute
    interval: 1m
    input_series:
      - &monitor {series: outbox_monitor_build_info, values: 1+0x120}
      - &up {series: 'outbox_monitor_up{server="main"}', values: 1+0x120}
      - {series: 'outbox_finding_severity{server="main",finding="task_failed",connector="outbox"}', values: 3 stale 3+0x19 stale}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="running"}', values: 1+0x30}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="failed"}', values: 1 0 1+0x19 0}
    promql_expr_test:
      - eval_time: 2m
        expr: &firing count by (alertname, severity) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 15m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxTaskFailed",severity="critical"}', value: 1}
      - {eval_time: 22m, expr: *firing, exp_samples: []}
  - name: a failed task only warns while the other task reads, and an unassigned one is silent
    interval: 1m
    input_series:
      - *monitor
      - *up
      - {series: 'outbox_finding_severity{server="main",finding="task_failed",connector="outbox"}', values: 2+0x4 stale}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="running"}', values: 1+0x30}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="running"}', values: 0+0x30}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="1",outbox_connector_task_state="running"}', values: 1+0x30}
    promql_expr_test:
      - eval_time: 3m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxTaskFailed",severity="warning"}', value: 1}
      - {eval_time: 25m, expr: *firing, exp_samples: []}
  - name: a failed task stays failed while Kafka Connect does not answer
    interval: 1m
    input_series:
      - *monitor
      - *up
      - {series: 'outbox_finding_severity{server="main",finding="task_failed",connector="outbox"}', values: 3 3 stale}
      - {series: 'outbox_finding_severity{server="main",finding="connect_unreachable",connector="outbox"}', values: _ _ 1+0x9 stale}
    promql_expr_test:
      - eval_time: 6m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxTaskFailed",severity="critical"}', value: 1}
      - eval_time: 7m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxTaskFailed",severity="critical"}', value: 1}
          - {labels: '{alertname="OutboxConnectUnreachable",severity="warning"}', value: 1}
      - {eval_time: 12m, expr: *firing, exp_samples: []}
  - name: so does a deleted connector
    interval: 1m
    input_series:
      - *monitor
      - *up
      - {series: 'outbox_finding_severity{server="main",finding="connector_missing",slot="outbox"}', values: 2 2 stale}
      - {series: 'outbox_finding_severity{server="main",finding="connect_unreachable",connector="outbox"}', values: _ _ 1 1 1 stale}
    promql_expr_test:
      - {eval_time: 1m, expr: *firing, exp_samples: []}
      - eval_time: 4m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxConnectorMissing",severity="warning"}', value: 1}
      - {eval_time: 7m, expr: *firing, exp_samples: []}
  - name: so does the failed task of a slot
    interval: 1m
    input_series:
      - *monitor
      - *up
      - {series: 'outbox_finding_severity{server="main",finding="task_failed",slot="outbox"}', values: 3 3 stale}
      - {series: 'outbox_finding_severity{server="main",finding="connect_unreachable",connector="outbox"}', values: _ _ 1 1 stale}
    promql_expr_test:
      - eval_time: 3m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxTaskFailed",severity="critical"}', value: 1}
      - {eval_time: 4m, expr: *firing, exp_samples: []}
  - name: a rolling restart raises no alert
    interval: 1m
    input_series:
      - *monitor
      - *up
      - {series: 'outbox_finding_severity{server="main",finding="connect_unreachable",connector="outbox"}', values: 1+0x3 stale}
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="running"}', values: _x4 1+0x20}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="running"}', values: _x4 0+0x5 1+0x20}
    promql_expr_test:
      - {eval_time: 3m, expr: *firing, exp_samples: []}
      - {eval_time: 9m, expr: *firing, exp_samples: []}
      - {eval_time: 20m, expr: *firing, exp_samples: []}
  - name: no worker takes the task
    interval: 1m
    input_series:
      - *monitor
      - *up
      - {series: 'outbox_connector_state{connect_cluster="main",connector="outbox",outbox_connector_state="running"}', values: 1+0x20}
      - {series: 'outbox_connector_task_state{connect_cluster="main",connector="outbox",task="0",outbox_connector_task_state="running"}', values: 0+0x20}
    promql_expr_test:
      - {eval_time: 9m, expr: *firing, exp_samples: []}
      - eval_time: 10m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxTaskNotRunning",severity="warning"}', value: 1}
  - name: the connector stays paused
    interval: 1m
    input_series:
      - *monitor
      - *up
      - {series: 'outbox_finding_severity{server="main",finding="connector_stopped",connector="outbox"}', values: 2+0x9}
    promql_expr_test:
      - {eval_time: 1m, expr: *firing, exp_samples: []}
      - eval_time: 2m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxConnectorStopped",severity="warning"}', value: 1}
  - name: the monitor restarts the task every ten minutes
    interval: 1m
    input_series:
      - *monitor
      - *up
      - {series: 'outbox_connector_task_restarts_total{connect_cluster="main",connector="outbox"}', values: 0+0x9 1+0x9 2+0x9 3+0x9}
    promql_expr_test:
      - {eval_time: 15m, expr: *firing, exp_samples: []}
      - eval_time: 35m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="OutboxTaskRestartLoop",severity="warning"}', value: 1}
