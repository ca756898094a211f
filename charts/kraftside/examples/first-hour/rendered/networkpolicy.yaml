apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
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
  podSelector:
    matchLabels:
      app.kubernetes.io/name: kraftside
      app.kubernetes.io/instance: ks
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - namespaceSelector: {}
          podSelector:
            matchLabels:
              app.kubernetes.io/name: prometheus
      ports:
        - {protocol: TCP, port: 9464}
  egress:
    - ports:
        - {protocol: UDP, port: 53}
        - {protocol: TCP, port: 53}
    - ports:
        - {protocol: TCP, port: 9092}
        - {protocol: TCP, port: 9090}
    - ports:
        - {protocol: TCP, port: 4317}
        - {protocol: TCP, port: 4318}
