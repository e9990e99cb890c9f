groups:
  - name: rookery
    rules:
      - alert: RookeryProblem
        expr: rookery_problems{severity="critical"} > 0
        annotations:
          summary: "{{ $labels.kind }}: run rookery problems on {{ $labels.instance }}"
          runbook_url: "https://example.com/rookery/docs/reference/problems.md#{{ $labels.kind }}"
      - alert: RookeryNodeDown
        expr: up{job="rookery"} == 0
        for: 5m
  - name: rookery-application
    rules:
      - alert: RookeryOperationFailing
        expr: >
          sum by (job, type, operation) (increase(rookery_operations_total{outcome="failed"}[5m]))
          > 2 + sum by (job, type, operation) (increase(rookery_operations_total{outcome="ok"}[5m]))
        for: 5m
      - alert: RookeryEventsRefused
        expr: sum by (job, type) (increase(rookery_events_refused_total[10m])) > 0
  - name: rookery-size
    rules:
      - alert: RookeryPartition
        expr: sum by (instance) (rookery_connections{job="rookery"}) < 2
        for: 5m
      - alert: RookeryMembersMissing
        expr: rookery_members{job="rookery", overlay="office", state="reachable"} < 1
        for: 5m
  - name: rookery-durable
    rules:
      - alert: RookeryStoreDown
        expr: rookery_store_up == 0
        for: 1m
        annotations:
          summary: "{{ $labels.instance }} can't use its store"
      - alert: RookeryStoreRewound
        expr: increase(rookery_store_rewinds_total[1h]) > 0
        annotations:
          summary: "The database of {{ $labels.instance }} has lost writes"
      - alert: RookeryActorsParked
        expr: max by (job, type) (rookery_durable_parked) > 0
        annotations:
          summary: "{{ $value }} actors of {{ $labels.type }} wait for a retry"
      - alert: RookeryWorkFailing
        expr: max by (job, type) (rookery_durable_failing) > 0
        for: 5m
        annotations:
          summary: "Work of {{ $labels.type }} keeps failing"
      - alert: RookeryAsksUnanswered
        expr: >
          sum by (job, type) (rate(rookery_ask_seconds_count{outcome=~"timeout|busy|noproc"}[5m]))
          / sum by (job, type) (rate(rookery_ask_seconds_count[5m])) > 0.05
        for: 5m
        annotations:
          summary: "Over 5 % of the requests reach no {{ $labels.type }} in time"
      - alert: RookeryTimersLate
        expr: >
          histogram_quantile(0.99,
          sum by (job, type, le) (rate(rookery_timer_lateness_seconds_bucket[5m]))) > 5
        for: 10m
        annotations:
          summary: "Timers of {{ $labels.type }} fire more than 5 s late"
      - alert: RookeryAsksFailing
        expr: >
          sum by (job, type) (rate(rookery_ask_seconds_count{outcome="error"}[5m]))
          / sum by (job, type) (rate(rookery_ask_seconds_count[5m])) > 0.5
        for: 5m
        annotations:
          summary: "Most requests to {{ $labels.type }} end in an error"
