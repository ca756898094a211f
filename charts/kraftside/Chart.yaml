apiVersion: v2
name: kraftside
description: A sidecar for Apache Kafka brokers that diagnoses consumer groups and explains their rebalances
type: application
# The binaries, the packages and the image take their version from this line.
version: &release "0.7.0"
appVersion: *release
kubeVersion: ">=1.29.0-0"
keywords: [kafka, kraft, rebalance, opentelemetry, sidecar]
annotations:
  artifacthub.io/license: Apache-2.0
