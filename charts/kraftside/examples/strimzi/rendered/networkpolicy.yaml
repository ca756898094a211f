apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: ks-kraftside-brokers-68c12ce5
  namespace: kafka
  labels:
    app.kubernetes.io/name: kraftside
    app.kubernetes.io/instance: ks
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: kraftside-0.7.0
  ownerReferences:
    - apiVersion: networking.k8s.io/v1
      kind: NetworkPolicy
      name: prod-network-policy-kafka
      uid: "2"
spec:
  podSelector:
    matchLabels:
      strimzi.io/broker-role: "true"
      strimzi.io/cluster: prod
      strimzi.io/name: prod-kafka
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              strimzi.io/broker-role: "true"
              strimzi.io/cluster: prod
      ports:
        - {protocol: TCP, port: 9464}
    - from:
        - namespaceSelector: {}
          podSelector:
            matchLabels:
              app.kubernetes.io/name: prometheus
      ports:
        - {protocol: TCP, port: 9464}
