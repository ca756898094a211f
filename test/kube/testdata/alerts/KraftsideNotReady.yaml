# The first sidecar lacks a file for 40 minutes, and has one brief metadata error. The second one loads its logs for 20 minutes.
# The others have alerts of their own.
rule_files: [rules.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - series: kraftside_ready{kafka_cluster="prod", instance="10.0.0.1:9464"}
        values: 0x40 1x5
      - series: kraftside_metadata_problem{kafka_cluster="prod", instance="10.0.0.1:9464"}
        values: 0x20 1 0x23
      - series: kraftside_ready{kafka_cluster="prod", instance="10.0.0.2:9464"}
        values: 0x20 1x25
      - series: kraftside_ready{kafka_cluster="prod", instance="10.0.0.3:9464"}
        values: 0x45
      - series: kraftside_worker_down{kafka_cluster="prod", cause="memory", instance="10.0.0.3:9464"}
        values: 1x45
      - series: kraftside_ready{kafka_cluster="prod", instance="10.0.0.4:9464"}
        values: 0x45
      - series: kraftside_metadata_lag_seconds{kafka_cluster="prod", instance="10.0.0.4:9464"}
        values: 0+60x45
      - series: kraftside_ready{kafka_cluster="prod", instance="10.0.0.5:9464"}
        values: 0x45
      - series: kraftside_quarantined{kafka_cluster="prod", instance="10.0.0.5:9464"}
        values: 1x45
    alert_rule_test:
      - alertname: KraftsideNotReady
        eval_time: 29m
        exp_alerts: []
      - alertname: KraftsideNotReady
        eval_time: 31m
        exp_alerts:
          - exp_labels: {severity: warning, kafka_cluster: prod, instance: "10.0.0.1:9464"}
            exp_annotations:
              summary: The instance 10.0.0.1:9464 is not ready
              description: "It may miss a problem, or send no notification for it. Run: curl http://10.0.0.1:9464/readyz"
              runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideNotReady.md
      - alertname: KraftsideNotReady
        eval_time: 42m
        exp_alerts: []
