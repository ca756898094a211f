# payments rebalances again and again; reports often, for a deployment; mailer for a moment.
# The group large deploys 20 members, so its findings call for no alert.
rule_files: [rules.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - series: kraftside_group_bumps{kafka_cluster="prod", group="payments", instance="10.0.0.1:9464"}
        values: 25x20
      - series: kraftside_group_bumps{kafka_cluster="prod", group="reports", instance="10.0.0.1:9464"}
        values: 20x20
      - series: kraftside_group_bumps{kafka_cluster="prod", group="mailer", instance="10.0.0.2:9464"}
        values: 21x3 8x10
      - series: kraftside_group_finding{kafka_cluster="prod", group="payments", kind="rebalanceStorm", severity="warning", instance="10.0.0.1:9464"}
        values: 1x40
      - series: kraftside_group_finding{kafka_cluster="prod", group="reports", kind="rebalanceStorm", severity="warning", instance="10.0.0.1:9464"}
        values: 1x40
      - series: kraftside_group_finding{kafka_cluster="prod", group="mailer", kind="rebalanceStorm", severity="warning", instance="10.0.0.1:9464"}
        values: 1x40
      - series: kraftside_group_bumps{kafka_cluster="prod", group="large", instance="10.0.0.1:9464"}
        values: 40x20
    alert_rule_test:
      - alertname: KraftsideRebalanceStorm
        eval_time: 4m
        exp_alerts: []
      - alertname: KraftsideRebalanceStorm
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, kafka_cluster: prod, group: payments}
            exp_annotations:
              summary: Group payments has rebalanced 25 times in 15 minutes
              description: "The group is in a rebalance storm. Run: kraftside explain 'payments' --last 20"
              runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideRebalanceStorm.md
  # A group ID cannot end the shell quote, become a flag, or start chat markup.
  - interval: 1m
    input_series:
      - series: |-
          kraftside_group_bumps{kafka_cluster="prod", group="-a-b'; $(id) `id` <!here> @all [x](y)"}
        values: 25x20
      - series: |-
          kraftside_group_finding{kafka_cluster="prod", group="-a-b'; $(id) `id` <!here> @all [x](y)", kind="rebalanceStorm"}
        values: 1x20
    alert_rule_test:
      - alertname: KraftsideRebalanceStorm
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, kafka_cluster: prod, group: "-a-b'; $(id) `id` <!here> @all [x](y)"}
            exp_annotations:
              summary: |-
                Group \u002Da-b\u0027; $(id) \u0060id\u0060 \u003C!here> \u0040all \u005Bx](y) has rebalanced 25 times in 15 minutes
              description: |-
                The group is in a rebalance storm. Run: kraftside explain '\u002Da-b\u0027; $(id) \u0060id\u0060 \u003C!here> \u0040all \u005Bx](y)' --last 20
              runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideRebalanceStorm.md
