# A problem for which another alert pages does not page twice.
rule_files: [rules.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - series: kraftside_cluster_finding{kafka_cluster="prod", instance="10.0.0.1:9464", kind="quorumLost", severity="critical"}
        values: 1x30
      - series: kraftside_cluster_finding{kafka_cluster="prod", instance="10.0.0.1:9464", broker="2", kind="clientsCannotConnect", severity="critical"}
        values: 1x30
      - series: kraftside_cluster_finding{kafka_cluster="prod", instance="10.0.0.1:9464", broker="3", kind="diskFilling", severity="critical"}
        values: 1x30
      - series: kraftside_cluster_finding{kafka_cluster="test", instance="10.0.0.1:9464", broker="1", kind="brokerDown", severity="critical"}
        values: 1x30
      - series: kraftside_partitions_unhealthy{kafka_cluster="test", lacks="min_isr"}
        values: 4x30
      - series: kraftside_partitions_unhealthy{kafka_cluster="prod", lacks="min_isr"}
        values: 0x30
    alert_rule_test:
      - alertname: KraftsideClusterCritical
        eval_time: 1m
        exp_alerts: []
      - alertname: KraftsideClusterCritical
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, kafka_cluster: prod, kind: quorumLost}
            exp_annotations:
              summary: The cluster has the critical finding quorumLost
              description: "Clients are affected, or soon will be. Run: kraftside status"
              runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideClusterCritical.md
          - exp_labels: {severity: critical, kafka_cluster: prod, broker: "2", kind: clientsCannotConnect}
            exp_annotations:
              summary: Broker 2 has the critical finding clientsCannotConnect
              description: "Clients are affected, or soon will be. Run: kraftside status"
              runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideClusterCritical.md
