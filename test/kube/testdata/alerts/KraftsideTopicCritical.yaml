# Every sidecar reports the finding, which pages once. A warning does not page.
rule_files: [rules.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - series: kraftside_topic_finding{kafka_cluster="prod", instance="10.0.0.1:9464", topic="payments", kind="topicSilent", severity="critical"}
        values: 1x30
      - series: kraftside_topic_finding{kafka_cluster="prod", instance="10.0.0.2:9464", topic="payments", kind="topicSilent", severity="critical"}
        values: 1x30
      - series: kraftside_topic_finding{kafka_cluster="prod", instance="10.0.0.1:9464", topic="clicks", kind="topicSilent", severity="warning"}
        values: 1x30
    alert_rule_test:
      - alertname: KraftsideTopicCritical
        eval_time: 0m
        exp_alerts: []
      - alertname: KraftsideTopicCritical
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, kafka_cluster: prod, topic: payments, kind: topicSilent}
            exp_annotations:
              summary: Topic payments has the critical finding topicSilent
              description: "Its messages have stopped. Run: kraftside explain --topic=payments"
              runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideTopicCritical.md
