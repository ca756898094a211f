# Two processes of payments have one group.instance.id; a process of reports needed three attempts to start.
# The group stopped has no members left, so its findings call for no alert.
rule_files: [rules.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - series: kraftside_group_takeovers{kafka_cluster="prod", group="payments", instance="10.0.0.1:9464"}
        values: 27x20
      - series: kraftside_group_takeovers{kafka_cluster="prod", group="reports", instance="10.0.0.1:9464"}
        values: 3x20
      - series: kraftside_group_finding{kafka_cluster="prod", group="payments", kind="instanceIdConflict", severity="warning", instance="10.0.0.1:9464"}
        values: 1x40
      - series: kraftside_group_finding{kafka_cluster="prod", group="reports", kind="instanceIdConflict", severity="warning", instance="10.0.0.1:9464"}
        values: 1x40
      - series: kraftside_group_takeovers{kafka_cluster="prod", group="stopped", instance="10.0.0.1:9464"}
        values: 27x20
    alert_rule_test:
      - alertname: KraftsideInstanceIdTwice
        eval_time: 1m
        exp_alerts: []
      - alertname: KraftsideInstanceIdTwice
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, kafka_cluster: prod, group: payments}
            exp_annotations:
              summary: Static members of group payments have been replaced 27 times
              description: "Either two consumers share a group.instance.id, or one is in a crash loop. Run: kraftside explain 'payments'"
              runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideInstanceIdTwice.md
