# Prometheus alert rules for the output of `hamkor metrics`. Name this file under rule_files in prometheus.yml.
groups:
  - name: hamkor
    rules:
      - alert: HamkorDown
        expr: hamkor_up == 0 or time() - hamkor_metrics_timestamp_seconds > 600
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: The node on {{ $labels.instance }} is stopped or hangs, or its metrics are no longer written.

      - alert: HamkorNeedsAttention
        expr: hamkor_healthy == 0 and hamkor_up == 1
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: The node on {{ $labels.instance }} has a fault. Run hamkor status there.

      # A team may be out of reach for a shift or a night, so this waits for a day.
      - alert: HamkorPeerBehind
        expr: >
          (hamkor_peer_lag_seconds > 86400
            or (time() - hamkor_peer_last_contact_timestamp_seconds > 86400 and hamkor_peer_reachable == 0))
          unless hamkor_peer_unlinked == 1
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.peer }} has been silent or has lacked entries for a day. Run hamkor peers."

      # Below 1 GiB the node begins to ration the entries that it accepts.
      - alert: HamkorDiskLow
        expr: hamkor_disk_free_bytes < 2 * 1024 ^ 3 or hamkor_store_bytes > 0.8 * hamkor_store_limit_bytes
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The node on {{ $labels.instance }} is running out of space.

      - alert: HamkorClockWrong
        expr: abs(hamkor_clock_error_seconds) > 300
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: The clock on {{ $labels.instance }} differs from the linked nodes by more than five minutes.

      - alert: HamkorBackupOld
        expr: hamkor_backup_age_seconds > 7 * 86400 or (hamkor_up == 1 unless hamkor_backup_age_seconds)
        for: 1d
        labels:
          severity: warning
        annotations:
          summary: The node on {{ $labels.instance }} has had no backup for a week. Run hamkor backup there.
