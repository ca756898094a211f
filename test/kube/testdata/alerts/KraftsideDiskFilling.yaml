# Every sidecar reports the finding, which is one alert. A warning does not page.
rule_files: [rules.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - series: kraftside_cluster_finding{kafka_cluster="prod", instance="10.0.0.1:9464", broker="3", kind="diskFilling", severity="critical"}
        values: 1x30
      - series: kraftside_cluster_finding{kafka_cluster="prod", instance="10.0.0.2:9464", broker="3", kind="diskFilling", severity="critical"}
        values: 1x30
      - series: kraftside_cluster_finding{kafka_cluster="prod", instance="10.0.0.1:9464", broker="2", kind="diskFilling", severity="warning"}
        values: 1x30
    alert_rule_test:
      - alertname: KraftsideDiskFilling
        eval_time: 1m
        exp_alerts: []
      - alertname: KraftsideDiskFilling
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, kafka_cluster: prod, broker: "3"}
            exp_annotations:
              summary: The disk of broker 3 is full, or will be within an hour
              description: "A broker stops when a write fails. Run: kraftside status"
              runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideDiskFilling.md
