# A standalone pod for Strimzi, without access to the controllers.
cluster: prod
injection: {mode: none}
kafka:
  bootstrap: [prod-kafka-bootstrap:9093]
standalone: {enabled: true}
kafkaUser: {enabled: true}
networkPolicy: {enabled: true, brokersIsolated: true}
