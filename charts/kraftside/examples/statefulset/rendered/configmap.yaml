apiVersion: v1
kind: ConfigMap
metadata:
  name: ks-kraftside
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
      - localhost:9092
    log:
      format: json
    metadata:
      source: dir
    offsets:
      source: dir
    store:
      dir: /var/lib/kraftside/store
      max-bytes: 512MiB
