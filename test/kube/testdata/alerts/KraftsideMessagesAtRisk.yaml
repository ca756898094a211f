# payments has two hours left; reports has twenty.
# The group expiring loses its offsets first, so its findings call for no alert.
rule_files: [rules.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - series: kraftside_group_until_loss_seconds{kafka_cluster="prod", group="payments", instance="10.0.0.1:9464"}
        values: 7200x40
      - series: kraftside_group_until_loss_seconds{kafka_cluster="prod", group="reports", instance="10.0.0.1:9464"}
        values: 72000x40
      - series: kraftside_group_finding{kafka_cluster="prod", group="payments", kind="retentionRisk", severity="warning", instance="10.0.0.1:9464"}
        values: 1x40
      - series: kraftside_group_finding{kafka_cluster="prod", group="reports", kind="retentionRisk", severity="warning", instance="10.0.0.1:9464"}
        values: 1x40
      - series: kraftside_group_until_loss_seconds{kafka_cluster="prod", group="expiring", instance="10.0.0.1:9464"}
        values: 7200x40
      - series: kraftside_group_finding{kafka_cluster="prod", group="expiring", kind="offsetsExpiring", severity="info", instance="10.0.0.1:9464"}
        values: 1x40
    alert_rule_test:
      - alertname: KraftsideMessagesAtRisk
        eval_time: 9m
        exp_alerts: []
      - alertname: KraftsideMessagesAtRisk
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, kafka_cluster: prod, group: payments}
            exp_annotations:
              summary: Group payments may lose messages in 2h 0m 0s
              description: "Retention may delete messages that the group has not committed. Run: kraftside groups 'payments'"
              runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideMessagesAtRisk.md
