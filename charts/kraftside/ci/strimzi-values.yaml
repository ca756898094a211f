# Strimzi, with all there is for monitoring.
cluster: prod
flavour: strimzi
injection: {enabled: true}
peers: {tokenSecret: prod-token}
config:
  log: {level: debug}
monitoring:
  podMonitor:
    enabled: true
    labels: {release: prometheus}
    relabelings:
      - {action: replace, targetLabel: strimzi_io_cluster, replacement: my-cluster}
    metricRelabelings:
      - {action: drop, sourceLabels: [consumergroup], regex: console-consumer-.*}
  rules:
    enabled: true
    labels: {release: prometheus}
    exclude: [KraftsideStale, NoSuchAlert]
  dashboard:
    enabled: true
    annotations: {grafana_folder: Kafka}
    page: https://tools.example/kraftside/
networkPolicy:
  enabled: true
  brokersIsolated: true
image: {repository: registry.example.com/kraftside}
