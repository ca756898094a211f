# A trial for a Strimzi Kafka resource named "my-cluster": one standalone pod, with no changes to the brokers. Strimzi's
# controllers accept certificates signed by the cluster CA, so the pod borrows the operator's certificate, which has full
# access to Kafka. kraftside only reads. After the trial, uninstall it or continue without these Secrets.
cluster: my-cluster
injection: {mode: none}
standalone: {enabled: true, storage: ""}
kafka:
  bootstrap: [my-cluster-kafka-bootstrap:9092]
  # This name also resolves to the brokers, which drop connections to port 9090. kraftside tries the next address every
  # 250 ms until a controller responds. To avoid that delay, list the controllers:
  # POD.my-cluster-kafka-brokers.NAMESPACE.svc:9090
  controllers: [my-cluster-kafka-brokers:9090]
secrets: [my-cluster-cluster-ca-cert, my-cluster-cluster-operator-certs]
config:
  controllers:
    tls:
      ca-file: /etc/kraftside-secrets/my-cluster-cluster-ca-cert/ca.crt
      cert-file: /etc/kraftside-secrets/my-cluster-cluster-operator-certs/cluster-operator.crt
      key-file: /etc/kraftside-secrets/my-cluster-cluster-operator-certs/cluster-operator.key
# Strimzi's policies allow only its own pods to reach the controllers. The policies below are additive.
networkPolicy: {enabled: true}
image: {repository: registry.example.com/kraftside}
