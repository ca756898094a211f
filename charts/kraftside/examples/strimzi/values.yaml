# Sidecars for a Strimzi Kafka resource named "prod". They read the logs from the brokers' disks, so they need no Kafka
# credentials. These are the values after the rollout.
cluster: prod
flavour: strimzi
injection: {enabled: true}
monitoring:
  podMonitor: {enabled: true}
  rules: {enabled: true}
networkPolicy: {enabled: true}
image: {repository: registry.example.com/kraftside}
