rule_files: [rules.yaml]
evaluation_interval: 1m
tests:
  # Three brokers: the sidecar of the third comes after 10 minutes, goes at minute 20 and does not come back. That of a whole
  # cluster, beside no broker, does not count.
  - interval: 1m
    input_series:
      - series: kraftside_brokers{kafka_cluster="prod", instance="10.0.0.1:9464"}
        values: 3x60
      - series: kraftside_brokers{kafka_cluster="prod", instance="10.0.0.2:9464"}
        values: 3x60
      - series: kraftside_brokers{kafka_cluster="prod", instance="10.0.0.9:9464"}
        values: 3x60
      - series: kraftside_cluster_info{kafka_cluster="prod", cluster_id="MkU3", node_id="1", metadata_version="4.4-IV0", scope="local", instance="10.0.0.1:9464"}
        values: 1x60
      - series: kraftside_cluster_info{kafka_cluster="prod", cluster_id="MkU3", node_id="2", metadata_version="4.4-IV0", scope="local", instance="10.0.0.2:9464"}
        values: 1x60
      - series: kraftside_cluster_info{kafka_cluster="prod", cluster_id="MkU3", node_id="3", metadata_version="4.4-IV0", scope="local", instance="10.0.0.3:9464"}
        values: _x10 1x9 stale
      - series: kraftside_cluster_info{kafka_cluster="prod", cluster_id="MkU3", node_id="", metadata_version="4.4-IV0", scope="all", instance="10.0.0.9:9464"}
        values: 1x60
    alert_rule_test:
      - alertname: KraftsideNoSidecar
        eval_time: 18m
        exp_alerts: []
      - alertname: KraftsideNoSidecar
        eval_time: 34m
        exp_alerts: []
      - alertname: KraftsideNoSidecar
        eval_time: 37m
        exp_alerts:
          - exp_labels: {severity: critical, cluster_id: MkU3}
            exp_annotations:
              summary: A broker of cluster MkU3 has no sidecar
              description: "No sidecar serves the groups that this broker coordinates. Run: kraftside status"
              runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideNoSidecar.md
  # The third broker's pod is down until minute 30, and then returns without a sidecar.
  - interval: 1m
    input_series:
      - series: kraftside_brokers{kafka_cluster="prod", instance="10.0.0.1:9464"}
        values: 3x60
      - series: kraftside_brokers_down{kafka_cluster="prod", instance="10.0.0.1:9464"}
        values: 1x29 0x30
      - series: kraftside_cluster_info{kafka_cluster="prod", cluster_id="MkU3", node_id="1", metadata_version="4.4-IV0", scope="local", instance="10.0.0.1:9464"}
        values: 1x60
      - series: kraftside_brokers{kafka_cluster="prod", instance="10.0.0.2:9464"}
        values: 3x60
      - series: kraftside_brokers_down{kafka_cluster="prod", instance="10.0.0.2:9464"}
        values: 1x29 0x30
      - series: kraftside_cluster_info{kafka_cluster="prod", cluster_id="MkU3", node_id="2", metadata_version="4.4-IV0", scope="local", instance="10.0.0.2:9464"}
        values: 1x60
    alert_rule_test:
      - alertname: KraftsideNoSidecar
        eval_time: 29m
        exp_alerts: []
      - alertname: KraftsideNoSidecar
        eval_time: 44m
        exp_alerts: []
      - alertname: KraftsideNoSidecar
        eval_time: 46m
        exp_alerts:
          - exp_labels: {severity: critical, cluster_id: MkU3}
            exp_annotations:
              summary: A broker of cluster MkU3 has no sidecar
              description: "No sidecar serves the groups that this broker coordinates. Run: kraftside status"
              runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideNoSidecar.md
