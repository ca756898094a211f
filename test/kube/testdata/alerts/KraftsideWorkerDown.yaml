# The first sidecar is in a crash loop, and every third scrape reaches a worker. The second one restarted once.
rule_files: [rules.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - series: kraftside_worker_down{kafka_cluster="prod", cause="memory", instance="10.0.0.1:9464"}
        values: 1 1 stale 1 1 stale 1 1 stale 1 1 stale 1 1 stale
      - series: kraftside_worker_down{kafka_cluster="prod", cause="signal", instance="10.0.0.2:9464"}
        values: 1 stale
    alert_rule_test:
      - alertname: KraftsideWorkerDown
        eval_time: 9m
        exp_alerts: []
      - alertname: KraftsideWorkerDown
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: critical, kafka_cluster: prod, instance: "10.0.0.1:9464", cause: memory}
            exp_annotations:
              summary: The instance 10.0.0.1:9464 is idle or keeps restarting (memory)
              description: "No other kraftside alert can fire for the groups that it serves. Run: curl http://10.0.0.1:9464/readyz"
              runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideWorkerDown.md
      - alertname: KraftsideWorkerDown
        eval_time: 20m
        exp_alerts: []
