# Retention has overtaken payments.
# The group abandoned has been without members for days, so its findings call for no alert.
rule_files: [rules.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - series: kraftside_group_lost_messages{kafka_cluster="prod", group="payments", instance="10.0.0.1:9464"}
        values: 1200x40
      - series: kraftside_group_finding{kafka_cluster="prod", group="payments", kind="messagesLost", severity="critical", instance="10.0.0.1:9464"}
        values: 1x40
      - series: kraftside_group_lost_messages{kafka_cluster="prod", group="abandoned", instance="10.0.0.1:9464"}
        values: 1200x40
      - series: kraftside_group_finding{kafka_cluster="prod", group="abandoned", kind="messagesLost", severity="info", instance="10.0.0.1:9464"}
        values: 1x40
    alert_rule_test:
      - alertname: KraftsideMessagesLost
        eval_time: 0m
        exp_alerts: []
      - alertname: KraftsideMessagesLost
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, kafka_cluster: prod, group: payments}
            exp_annotations:
              summary: Group payments had 1200 messages deleted before it committed them
              description: "Kafka deleted these messages before the group committed them. Run: kraftside groups 'payments'"
              runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideMessagesLost.md
