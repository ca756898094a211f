# Strimzi with the quorum, a KafkaUser for it, and what more a container may need.
cluster: prod
brokersNamespace: kafka
source: quorum
kafka:
  bootstrap: [prod-kafka-bootstrap:9093]
  controllers: [prod-controllers:9090]
kafkaUser: {enabled: true, authentication: scram-sha-512, describe: true}
secrets: [ks-kraftside]
state: {kind: volume, volume: kraftside-data}
extraVolumes:
  - {name: certificates, configMap: {name: certificates}}
extraVolumeMounts:
  - {name: certificates, mountPath: /etc/certificates, readOnly: true}
image: {repository: registry.example.com/kraftside}
