# payments is stuck from the start, seen by two sidecars; reports is slow once, and done after ten minutes.
# The group idle waits for no member, so its findings call for no alert.
rule_files: [rules.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - series: kraftside_rebalance_open_seconds{kafka_cluster="prod", group="payments", instance="10.0.0.1:9464"}
        values: 0+60x20
      - series: kraftside_rebalance_open_seconds{kafka_cluster="prod", group="payments", instance="10.0.0.2:9464"}
        values: 0+60x20
      - series: kraftside_rebalance_open_seconds{kafka_cluster="prod", group="reports", instance="10.0.0.1:9464"}
        values: 0+60x10 stale
      - series: kraftside_group_finding{kafka_cluster="prod", group="payments", kind="rebalanceWaiting", severity="warning", instance="10.0.0.1:9464"}
        values: 1x40
      - series: kraftside_group_finding{kafka_cluster="prod", group="reports", kind="rebalanceWaiting", severity="warning", instance="10.0.0.1:9464"}
        values: 1x40
      - series: kraftside_rebalance_open_seconds{kafka_cluster="prod", group="idle", instance="10.0.0.1:9464"}
        values: 0+60x20
    alert_rule_test:
      - alertname: KraftsideRebalanceStuck
        eval_time: 12m
        exp_alerts: []
      - alertname: KraftsideRebalanceStuck
        eval_time: 13m
        exp_alerts:
          - exp_labels: {severity: critical, kafka_cluster: prod, group: payments}
            exp_annotations:
              summary: Group payments has been rebalancing for 13m 0s
              description: "Some members have not reached their target assignment. Run: kraftside explain 'payments'"
              runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideRebalanceStuck.md
