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
    cluster-name: ""
    kafka:
      bootstrap:
      - kafka.example.org:9092
    log:
      format: json
    metadata:
      controllers:
      - controller-1.example.org:9093
      - controller-2.example.org:9093
      source: quorum
    store:
      dir: /var/lib/kraftside/store
      max-bytes: 512MiB
