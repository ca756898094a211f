# Consumer groups of two sidecars drift; a streams group does for ten minutes; a share group is stale, which is something else.
rule_files: [rules.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - series: kraftside_group_verdicts{kafka_cluster="prod", type="consumer", verdict="drift", instance="10.0.0.1:9464"}
        values: 2x30
      - series: kraftside_group_verdicts{kafka_cluster="prod", type="consumer", verdict="drift", instance="10.0.0.2:9464"}
        values: 1x30
      - series: kraftside_group_verdicts{kafka_cluster="prod", type="streams", verdict="drift", instance="10.0.0.1:9464"}
        values: 1x10 0x20
      - series: kraftside_group_verdicts{kafka_cluster="prod", type="share", verdict="stale", instance="10.0.0.1:9464"}
        values: 1x30
    alert_rule_test:
      - alertname: KraftsideDrift
        eval_time: 14m
        exp_alerts: []
      - alertname: KraftsideDrift
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, kafka_cluster: prod, type: consumer}
            exp_annotations:
              summary: 3 consumer groups have a hash that contradicts the metadata log
              description: "A broker and the metadata log disagree about topics or racks. Run: kraftside verify"
              runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideDrift.md
