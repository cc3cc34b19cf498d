# Alert rules for a job named "flotilla" that scrapes /metrics of each node. docs/monitoring.md shows the job.
# The annotation "docs" names the section of docs/troubleshooting.md with the next steps.
groups:
  - name: flotilla
    rules:
      - alert: FlotillaNodeDown
        expr: up{job="flotilla"} == 0
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "The node {{ $labels.instance }} does not answer: start it again."
          docs: "#a-node-is-down"
      - alert: FlotillaNoMajority
        expr: flotilla_majority_silence_seconds > 10
        labels: {severity: critical}
        annotations:
          summary: "The node {{ $labels.instance }} reaches no majority and serves no statements: start the missing nodes."
          docs: "#a-node-is-down"
      - alert: FlotillaRegionsLackReplicas
        expr: max by (job) (flotilla_regions_incomplete) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} Regions lack replicas: start the missing node, or add one."
          docs: "#a-node-is-down"
      - alert: FlotillaDiskFillsUp
        expr: flotilla_disk_available_bytes < 0.15 * flotilla_disk_capacity_bytes
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} has only {{ $value | humanize1024 }}B free."
          docs: "#a-disk-is-full-or-slow"
      - alert: FlotillaDiskIsSlow
        expr: flotilla_sync_duration_seconds > 0.05 and rate(flotilla_syncs_total[5m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "An fsync at {{ $labels.instance }} takes {{ $value | humanizeDuration }}, and delays commits."
          docs: "#a-disk-is-full-or-slow"
      - alert: FlotillaNodeDelaysCommits
        expr: flotilla_leases_suspended > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The node {{ $labels.instance }} has delayed commits and reads at the leader: check its disk, garbage collections and network."
          docs: "#reads-are-not-local"
      - alert: FlotillaLocksTimeOut
        expr: increase(flotilla_lock_timeouts_total[5m]) > 10 or min_over_time(flotilla_transactions_waiting[5m]) > 10
        labels: {severity: warning}
        annotations:
          summary: "Transactions at {{ $labels.instance }} wait for locks: look at FLOTILLA.LOCKS."
          docs: "#a-statement-waits-for-a-lock"
      # Adapt the age to your schedule. This one suits a backup each day.
      - alert: FlotillaBackupIsMissing
        expr: max by (job) (flotilla_backup_age_seconds) > 26 * 3600 or max by (job) (flotilla_backups_failed) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The backups of a database have failed, are missing or are too old: FLOTILLA_BACKUP_STATUS() has the cause."
      - alert: FlotillaBackupLogIsBehind
        expr: max by (job) (flotilla_backup_log_lag_seconds) > 120
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The loss of all disks would cost {{ if gt $value 1e15 }}everything{{ else }}{{ $value | humanizeDuration }} of commits{{ end }}: see FLOTILLA_BACKUP_STATUS()."
      - alert: FlotillaSubscriptionIsBehind
        expr: max by (job) (flotilla_subscription_lag_seconds) > 600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A subscription is ten minutes behind, and loses its changes after a day: see FLOTILLA.SUBSCRIPTIONS."
      - alert: FlotillaHistoryIsHeldBack
        expr: max by (job) (flotilla_safe_point_held_back_seconds) > 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Deleted rows stay {{ $value | humanizeDuration }} too long: the row safe_point_held_back_by of FLOTILLA.PLACEMENT says for whom."
          docs: "#a-disk-is-full-or-slow"
      - alert: FlotillaCertificateExpires
        expr: flotilla_certificate_validity_seconds < 30 * 86400
        labels: {severity: warning}
        annotations:
          summary: "A certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}: flotilla certs --renew."
