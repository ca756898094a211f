# Sidecars beside brokers, and one of its own; all ask the quorum.
cluster: prod
source: quorum
kafka:
  bootstrap: [prod-kafka-bootstrap:9092]
  controllers: [prod-controllers:9090]
standalone: {enabled: true}
extraEnv:
  - {name: OTEL_EXPORTER_OTLP_ENDPOINT, value: "http://collector:4317"}
monitoring:
  serviceMonitor:
    enabled: true
    labels: {release: prometheus}
networkPolicy:
  enabled: true
  brokersIsolated: true
image: {repository: registry.example.com/kraftside}
