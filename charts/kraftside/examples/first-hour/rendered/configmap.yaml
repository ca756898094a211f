apiVersion: v1
kind: ConfigMap
metadata:
  name: ks-kraftside-standalone
  namespace: kafka
  labels:
    app.kubernetes.io/name: kraftside
    app.kubernetes.io/instance: ks
    app.kubernetes.io/version: "0.6.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: kraftside-0.6.0
data:
  kraftside.yaml: |
    admin:
      listen: 127.0.0.1:9192
    cluster-name: my-cluster
    controllers:
      tls:
        ca-file: /etc/kraftside-secrets/my-cluster-cluster-ca-cert/ca.crt
        cert-file: /etc/kraftside-secrets/my-cluster-cluster-operator-certs/cluster-operator.crt
        key-file: /etc/kraftside-secrets/my-cluster-cluster-operator-certs/cluster-operator.key
    kafka:
      bootstrap:
      - my-cluster-kafka-bootstrap:9092
    log:
      format: json
    metadata:
      controllers:
      - my-cluster-kafka-brokers:9090
      source: quorum
    store:
      dir: /var/lib/kraftside/store
      max-bytes: 512MiB
