rule_files: [rules.yaml]
evaluation_interval: 1m
tests:
  # One sidecar disappears at minute 10, and the last one, which is not ready, at minute 30. The sidecar of another
  # cluster keeps running.
  - interval: 1m
    input_series:
      - series: kraftside_ready{kafka_cluster="prod", instance="10.0.0.1:9464"}
        values: 1x9 stale
      - series: kraftside_ready{kafka_cluster="prod", instance="10.0.0.2:9464"}
        values: 0x29 stale
      - series: kraftside_ready{kafka_cluster="staging", instance="10.0.1.1:9464"}
        values: 1x60
    alert_rule_test:
      - alertname: KraftsideAbsent
        eval_time: 29m
        exp_alerts: []
      - alertname: KraftsideAbsent
        eval_time: 44m
        exp_alerts: []
      - alertname: KraftsideAbsent
        eval_time: 46m
        exp_alerts:
          - exp_labels: {severity: critical, kafka_cluster: prod}
            exp_annotations:
              summary: Prometheus has no metrics from any kraftside instance of this cluster
              description: "No other kraftside alert can fire for this cluster. Run: kraftside status"
              runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideAbsent.md
