groups:
  - name: rookery-saved
    rules:
      - alert: RookeryChangesUnsaved
        expr: rookery_keyed_unsaved_seconds > rookery_keyed_save_interval_seconds + 30
        annotations:
          summary: "{{ $labels.instance }} can't save changes of {{ $labels.type }}"
