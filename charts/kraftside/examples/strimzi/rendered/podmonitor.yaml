apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: ks-kraftside-brokers
  namespace: kafka
  labels:
    app.kubernetes.io/name: kraftside
    app.kubernetes.io/instance: ks
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: kraftside-0.7.0
spec:
  selector:
    matchLabels:
      strimzi.io/broker-role: "true"
      strimzi.io/cluster: prod
  podMetricsEndpoints:
    - port: ks-http
      path: /metrics
      interval: 30s
    - path: /metrics
      interval: 30s
      relabelings:
        - action: keep
          regex: kraftside;
          sourceLabels:
          - __meta_kubernetes_pod_container_name
          - __meta_kubernetes_pod_container_port_number
        - action: replace
          regex: ([^:]+)
          replacement: $1:9464
          sourceLabels:
          - __meta_kubernetes_pod_ip
          targetLabel: __address__
        - action: replace
          regex: (.*:.*)
          replacement: '[$1]:9464'
          sourceLabels:
          - __meta_kubernetes_pod_ip
          targetLabel: __address__
