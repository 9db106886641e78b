# Example routing for deploy/prometheus/outbox-alerts.rules.yml. Replace the receivers with your own.
route:
  receiver: on-call
  group_by: [server] # all alerts of one outage share one notification
  group_wait: 3s # the default, 30 s, would be added to the 95 s in which a stalled outbox is detected
  group_interval: 1m
  routes:
    - matchers: [severity = info]
      receiver: nobody

receivers:
  - name: on-call
    webhook_configs:
      - url: http://127.0.0.1:5001/
  - name: nobody

inhibit_rules:
  # A critical alert replaces its own warning.
  - source_matchers: [severity = critical]
    target_matchers: [severity = warning]
    equal: [alertname, server, slot, schema, table]
  # The cause of a slot's outage replaces its symptoms. A mere warning is not the cause, because the connector then reads the table.
  - source_matchers: ['alertname =~ "Outbox(SlotLost|SlotMissing|PublicationWrong|TaskFailed)"', severity = critical]
    target_matchers: ['alertname =~ "Outbox(SlotNoConsumer|ConsumerFrozen|CommitBlocked|SlotLagging|IdlePinned|Canary.*)"']
    equal: [server, slot]
  - source_matchers: [alertname = OutboxServerUnreachable]
    target_matchers: ['alertname =~ "Outbox(ProbeFailing|StatusUnknown)"']
    equal: [server]
