# Alerts about the progress of relays.
rule_files:
  - ../outbox-alerts.rules.yml
evaluation_interval: 1m
tests:
  - name: 'the relay stands still: the oldest event gets old, and the alert ends when it is published'
    interval: 1m
    input_series:
      - {series: 'outbox_table_oldest_unpublished_age_seconds{server="main",schema="public",table="outbox"}', values: '0+0x5 0+60x10 2+0x5'}
    alert_rule_test:
      - eval_time: 8m
        alertname: OutboxOldestUnpublishedTooOld
        exp_alerts: []
      - eval_time: 12m
        alertname: OutboxOldestUnpublishedTooOld
        exp_alerts:
          - exp_labels: {severity: warning, server: main, schema: public, table: outbox}
            exp_annotations:
              summary: 'Events of public.outbox on server main are not published'
              description: 'The oldest event has waited for 6m 0s. Whatever shows green, events do not arrive.'
              runbook_url: docs/runbooks/OutboxOldestUnpublishedTooOld.md
      - eval_time: 14m
        alertname: OutboxOldestUnpublishedTooOld
        exp_alerts:
          - exp_labels: {severity: warning, server: main, schema: public, table: outbox}
            exp_annotations:
              summary: 'Events of public.outbox on server main are not published'
              description: 'The oldest event has waited for 8m 0s. Whatever shows green, events do not arrive.'
              runbook_url: docs/runbooks/OutboxOldestUnpublishedTooOld.md
          - exp_labels: {severity: critical, server: main, schema: public, table: outbox}
            exp_annotations:
              summary: 'Events of public.outbox on server main are not published'
              description: 'The oldest event has waited for 8m 0s. Whatever shows green, events do not arrive.'
              runbook_url: docs/runbooks/OutboxOldestUnpublishedTooOld.md
      - eval_time: 18m
        alertname: OutboxOldestUnpublishedTooOld
        exp_alerts: []
  - name: 'a backlog of two and a half minutes, or one of four minutes that lasts a minute, calls nobody'
    interval: 1m
    input_series:
      - {series: 'outbox_table_oldest_unpublished_age_seconds{server="main",schema="public",table="outbox"}', values: '150+0x30 240+0x1 10+0x10'}
    alert_rule_test:
      - eval_time: 30m
        alertname: OutboxOldestUnpublishedTooOld
        exp_alerts: []
      - eval_time: 32m
        alertname: OutboxOldestUnpublishedTooOld
        exp_alerts: []
      - eval_time: 35m
        alertname: OutboxOldestUnpublishedTooOld
        exp_alerts: []
  - name: 'the age vanishes because the server cannot be polled: the alert stays; nothing was late before: it stays silent'
    interval: 1m
    input_series:
      - {series: 'outbox_table_oldest_unpublished_age_seconds{server="main",schema="public",table="outbox"}', values: '600+0x10 stale'}
      - {series: 'outbox_table_oldest_unpublished_age_seconds{server="other",schema="public",table="outbox"}', values: '3+0x10 stale'}
      - {series: 'outbox_monitor_status_stale{server="main"}', values: '0+0x10 1+0x60'}
      - {series: 'outbox_monitor_status_stale{server="other"}', values: '0+0x10 1+0x60'}
    alert_rule_test:
      - eval_time: 40m
        alertname: OutboxOldestUnpublishedTooOld
        exp_alerts:
          - exp_labels: {severity: warning, server: main, schema: public, table: outbox}
            exp_annotations:
              summary: 'Events of public.outbox on server main are not published'
              description: 'The oldest event has waited for 10m 0s. Whatever shows green, events do not arrive.'
              runbook_url: docs/runbooks/OutboxOldestUnpublishedTooOld.md
          - exp_labels: {severity: critical, server: main, schema: public, table: outbox}
            exp_annotations:
              summary: 'Events of public.outbox on server main are not published'
              description: 'The oldest event has waited for 10m 0s. Whatever shows green, events do not arrive.'
              runbook_url: docs/runbooks/OutboxOldestUnpublishedTooOld.md
  - name: 'the canary waits'
    interval: 1m
    input_series:
      - {series: 'outbox_canary_waiting_seconds{server="main",slot="outbox"}', values: '0+0x5 0+60x10 0+0x5'}
    alert_rule_test:
      - eval_time: 10m
        alertname: OutboxCanaryLate
        exp_alerts: []
      - eval_time: 13m
        alertname: OutboxCanaryLate
        exp_alerts:
          - exp_labels: {severity: warning, server: main, slot: outbox}
            exp_annotations:
              summary: 'The canary of slot outbox of server main is not confirmed'
              description: 'A WAL position that the monitor noted has been unconfirmed for 7m 0s.'
              runbook_url: docs/runbooks/OutboxCanaryLate.md
      - eval_time: 18m
        alertname: OutboxCanaryLate
        exp_alerts: []
  - name: 'the canary waits, then the server cannot be polled'
    interval: 1m
    input_series:
      - {series: 'outbox_canary_waiting_seconds{server="main",slot="outbox"}', values: '400+0x5 stale'}
      - {series: 'outbox_monitor_status_stale{server="main"}', values: '0+0x5 1+0x30'}
    alert_rule_test:
      - eval_time: 30m
        alertname: OutboxCanaryLate
        exp_alerts:
          - exp_labels: {severity: warning, server: main, slot: outbox}
            exp_annotations:
              summary: 'The canary of slot outbox of server main is not confirmed'
              description: 'A WAL position that the monitor noted has been unconfirmed for 6m 40s.'
              runbook_url: docs/runbooks/OutboxCanaryLate.md
  - name: 'the canary waits for one slow commit of offsets'
    interval: 1m
    input_series:
      - {series: 'outbox_canary_waiting_seconds{server="main",slot="outbox"}', values: '0 60 120 180 0 60 120 180 0+0x20'}
    alert_rule_test:
      - eval_time: 8m
        alertname: OutboxCanaryLate
        exp_alerts: []
      - eval_time: 20m
        alertname: OutboxCanaryLate
        exp_alerts: []
  - name: 'the connector confirms and sends nothing: only Kafka shows it'
    interval: 1m
    input_series:
      - {series: 'outbox_canary_waiting_seconds{server="main",slot="outbox"}', values: '0+0x40'}
      - {series: 'outbox_canary_arrival_waiting_seconds{server="main",slot="outbox"}', values: '0+0x5 0+60x10 0+0x20'}
    alert_rule_test:
      - eval_time: 9m
        alertname: OutboxCanaryNotArriving
        exp_alerts: []
      - eval_time: 13m
        alertname: OutboxCanaryNotArriving
        exp_alerts:
          - exp_labels: {severity: critical, server: main, slot: outbox}
            exp_annotations:
              summary: 'The canary of slot outbox of server main does not come to Kafka'
              description: 'A message that the monitor wrote has not been seen in Kafka for 7m 0s, whatever the slot confirms.'
              runbook_url: docs/runbooks/OutboxCanaryNotArriving.md
      - eval_time: 13m
        alertname: OutboxCanaryLate
        exp_alerts: []
      - eval_time: 20m
        alertname: OutboxCanaryNotArriving
        exp_alerts: []
  - name: 'Kafka cannot be read any more: nothing is known of arrivals'
    interval: 1m
    input_series:
      - {series: 'outbox_canary_arrival_waiting_seconds{server="main",slot="outbox"}', values: '200+0x5 stale'}
    alert_rule_test:
      - eval_time: 30m
        alertname: OutboxCanaryNotArriving
        exp_alerts: []
