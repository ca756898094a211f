# payments is ten minutes behind; reports is a little late.
# The group abandoned has been without members for days, so its findings call for no alert.
rule_files: [rules.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - series: kraftside_group_lag_seconds{kafka_cluster="prod", group="payments", instance="10.0.0.1:9464"}
        values: 600x40
      - series: kraftside_group_lag_seconds{kafka_cluster="prod", group="reports", instance="10.0.0.1:9464"}
        values: 40x40
      - series: kraftside_group_finding{kafka_cluster="prod", group="payments", kind="stuck", severity="critical", instance="10.0.0.1:9464"}
        values: 1x40
      - series: kraftside_group_finding{kafka_cluster="prod", group="reports", kind="stuck", severity="critical", instance="10.0.0.1:9464"}
        values: 1x40
      - series: kraftside_group_lag_seconds{kafka_cluster="prod", group="abandoned", instance="10.0.0.1:9464"}
        values: 9000x40
      - series: kraftside_group_finding{kafka_cluster="prod", group="abandoned", kind="noConsumers", severity="info", instance="10.0.0.1:9464"}
        values: 1x40
    alert_rule_test:
      - alertname: KraftsideGroupBehind
        eval_time: 9m
        exp_alerts: []
      - alertname: KraftsideGroupBehind
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, kafka_cluster: prod, group: payments}
            exp_annotations:
              summary: Group payments is 10m 0s behind
              description: "This is the age of the oldest message that the group has not committed. Run: kraftside groups 'payments'"
              runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideGroupBehind.md
