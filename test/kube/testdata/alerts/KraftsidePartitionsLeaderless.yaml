# Two sidecars of one cluster say the same, and another cluster is in order.
rule_files: [rules.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - series: kraftside_partitions_unhealthy{kafka_cluster="prod", instance="10.0.0.1:9464", lacks="leader"}
        values: 4x20
      - series: kraftside_partitions_unhealthy{kafka_cluster="prod", instance="10.0.0.2:9464", lacks="leader"}
        values: 4x20
      - series: kraftside_partitions_unhealthy{kafka_cluster="test", instance="10.1.0.1:9464", lacks="leader"}
        values: 0x20
      - series: kraftside_partitions_unhealthy{kafka_cluster="test", instance="10.1.0.1:9464", lacks="replica"}
        values: 9x20
    alert_rule_test:
      - alertname: KraftsidePartitionsLeaderless
        eval_time: 1m
        exp_alerts: []
      - alertname: KraftsidePartitionsLeaderless
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, kafka_cluster: prod}
            exp_annotations:
              summary: 4 partitions have no leader
              description: "These partitions are offline, so produce and fetch requests fail. Run: kraftside status"
              runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsidePartitionsLeaderless.md
