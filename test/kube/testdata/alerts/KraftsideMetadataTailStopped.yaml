# The first sidecar lags more and more, the second cannot read a record, the third lags for a moment, the fourth is fine.
rule_files: [rules.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - series: kraftside_metadata_lag_seconds{kafka_cluster="prod", instance="10.0.0.1:9464"}
        values: 61+60x20
      - series: kraftside_metadata_lag_seconds{kafka_cluster="prod", instance="10.0.0.2:9464"}
        values: 0x20
      - series: kraftside_metadata_problem{kafka_cluster="prod", instance="10.0.0.2:9464", kind="refused"}
        values: 1x20
      - series: kraftside_metadata_problem{kafka_cluster="prod", instance="10.0.0.2:9464", kind="unreachable"}
        values: 0x20
      - series: kraftside_metadata_lag_seconds{kafka_cluster="prod", instance="10.0.0.3:9464"}
        values: 61+60x3 0x16
      - series: kraftside_metadata_lag_seconds{kafka_cluster="prod", instance="10.0.0.4:9464"}
        values: 60x20
    alert_rule_test:
      - alertname: KraftsideMetadataTailStopped
        eval_time: 4m
        exp_alerts: []
      - alertname: KraftsideMetadataTailStopped
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, kafka_cluster: prod, instance: "10.0.0.1:9464"}
            exp_annotations:
              summary: The instance 10.0.0.1:9464 is not receiving metadata updates
              description: "Its view of topics and brokers is outdated. Run: curl http://10.0.0.1:9464/readyz"
              runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideMetadataTailStopped.md
          - exp_labels: {severity: critical, kafka_cluster: prod, instance: "10.0.0.2:9464"}
            exp_annotations:
              summary: The instance 10.0.0.2:9464 is not receiving metadata updates
              description: "Its view of topics and brokers is outdated. Run: curl http://10.0.0.2:9464/readyz"
              runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideMetadataTailStopped.md
  # Two sidecars poll the metadata, so they report no offsets. The lag of the second is absent because its polls fail.
  - interval: 1m
    input_series:
      - series: kraftside_metadata_lag_seconds{kafka_cluster="prod", instance="10.0.0.1:9464"}
        values: 0x20
      - series: kraftside_metadata_problem{kafka_cluster="prod", instance="10.0.0.1:9464", kind="unreachable"}
        values: 0x20
      - series: kraftside_metadata_problem{kafka_cluster="prod", instance="10.0.0.2:9464", kind="unreachable"}
        values: 1x20
    alert_rule_test:
      - alertname: KraftsideMetadataTailStopped
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: critical, kafka_cluster: prod, instance: "10.0.0.2:9464"}
            exp_annotations:
              summary: The instance 10.0.0.2:9464 is not receiving metadata updates
              description: "Its view of topics and brokers is outdated. Run: curl http://10.0.0.2:9464/readyz"
              runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideMetadataTailStopped.md
