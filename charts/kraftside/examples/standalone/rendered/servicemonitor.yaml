apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: ks-kraftside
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
      app.kubernetes.io/name: kraftside
      app.kubernetes.io/instance: ks
  endpoints:
    - port: http
      path: /metrics
      interval: 30s
