# A broker that is down has its own alert.
rule_files: [rules.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - series: kraftside_cluster_finding{kafka_cluster="prod", instance="10.0.0.1:9464", broker="3", kind="diskFilling", severity="warning"}
        values: 1x30
      - series: kraftside_cluster_finding{kafka_cluster="prod", instance="10.0.0.1:9464", broker="1", kind="brokerDown", severity="warning"}
        values: 1x30
    alert_rule_test:
      - alertname: KraftsideClusterWarning
        eval_time: 14m
        exp_alerts: []
      - alertname: KraftsideClusterWarning
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, kafka_cluster: prod, broker: "3", kind: diskFilling}
            exp_annotations:
              summary: Broker 3 has the warning diskFilling
              description: "The problem has lasted for 15 minutes. Run: kraftside status"
              runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideClusterWarning.md
