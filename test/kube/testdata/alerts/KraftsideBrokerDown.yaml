# A broker that only restarts is no reason.
rule_files: [rules.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - series: kraftside_brokers_down{kafka_cluster="prod", instance="10.0.0.1:9464"}
        values: 1x30
      - series: kraftside_brokers_down{kafka_cluster="test", instance="10.1.0.1:9464"}
        values: 1x5 0x25
    alert_rule_test:
      - alertname: KraftsideBrokerDown
        eval_time: 14m
        exp_alerts: []
      - alertname: KraftsideBrokerDown
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, kafka_cluster: prod}
            exp_annotations:
              summary: 1 registered brokers are down
              description: "Restarting other brokers may be unsafe until these brokers are back. Run: kraftside status"
              runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideBrokerDown.md
