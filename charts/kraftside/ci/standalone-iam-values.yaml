# A standalone pod for Amazon MSK, with a bootstrap address, client.properties from a Secret, and IRSA.
injection: {mode: none}
kafka:
  bootstrap: [b-1.prod.kafka.eu-west-1.amazonaws.com:9098]
secrets: [kafka-client]
config:
  kafka: {command-config: /etc/kraftside-secrets/kafka-client/client.properties}
standalone:
  enabled: true
  serviceAccount:
    create: true
    annotations: {eks.amazonaws.com/role-arn: "arn:aws:iam::123456789012:role/kraftside"}
networkPolicy:
  enabled: true
  extraEgress:
    - ports: [{protocol: TCP, port: 443}]
