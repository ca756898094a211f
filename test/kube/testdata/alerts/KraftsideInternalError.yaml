# The first sidecar panics once at minute 10. The second one quarantined a partition before its first scrape.
rule_files: [rules.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - series: kraftside_panics_total{kafka_cluster="prod", component="lag", instance="10.0.0.1:9464"}
        values: 0x9 1x40
      - series: kraftside_quarantined{kafka_cluster="prod", component="lag", instance="10.0.0.1:9464"}
        values: 0x50
    alert_rule_test:
      - alertname: KraftsideInternalError
        eval_time: 5m
        exp_alerts: []
      - alertname: KraftsideInternalError
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning, kafka_cluster: prod, instance: "10.0.0.1:9464", component: lag}
            exp_annotations:
              summary: The instance 10.0.0.1:9464 recovered from a panic in lag
              description: "Some results may be unavailable. Run: kraftside status"
              runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideInternalError.md
      - alertname: KraftsideInternalError
        eval_time: 40m
        exp_alerts: []
  - interval: 1m
    input_series:
      - series: kraftside_panics_total{kafka_cluster="prod", component="groups", instance="10.0.0.2:9464"}
        values: 2x50
      - series: kraftside_quarantined{kafka_cluster="prod", component="groups", instance="10.0.0.2:9464"}
        values: 1x50
    alert_rule_test:
      - alertname: KraftsideInternalError
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: warning, kafka_cluster: prod, instance: "10.0.0.2:9464", component: groups}
            exp_annotations:
              summary: The instance 10.0.0.2:9464 recovered from a panic in groups
              description: "Some results may be unavailable. Run: kraftside status"
              runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideInternalError.md
