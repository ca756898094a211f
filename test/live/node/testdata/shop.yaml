# What surrounds the workloads of test/podfaults: their users, a NodePort for the broker on the node, and two decoys.
apiVersion: v1
kind: List
items:
  - {apiVersion: v1, kind: Namespace, metadata: {name: shop}}
  - {apiVersion: v1, kind: Namespace, metadata: {name: staging}}
  - apiVersion: rbac.authorization.k8s.io/v1
    kind: ClusterRoleBinding
    metadata: {name: viewer}
    roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}
    subjects: [{kind: User, name: viewer}]
  - apiVersion: rbac.authorization.k8s.io/v1
    kind: RoleBinding
    metadata: {name: tenant, namespace: shop}
    roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}
    subjects: [{kind: User, name: tenant}]
  - apiVersion: v1
    kind: Service
    metadata: {name: external, namespace: shop}
    spec: {type: NodePort, ports: [{port: 9094, nodePort: 30092}]}
  - apiVersion: discovery.k8s.io/v1
    kind: EndpointSlice
    metadata: {name: external, namespace: shop, labels: {kubernetes.io/service-name: external}}
    addressType: IPv4
    ports: [{name: "", port: 9094}]
    endpoints: [{addresses: [10.244.0.1]}]
  - apiVersion: apps/v1
    kind: DaemonSet
    metadata: {name: bystander, namespace: shop}
    spec:
      selector: {matchLabels: {app: bystander}}
      template:
        metadata: {labels: {app: bystander}}
        spec: {hostNetwork: true, containers: [{name: agent, image: "localhost/kraftside:crashing"}]}
  - apiVersion: apps/v1
    kind: Deployment
    metadata: {name: twin, namespace: staging}
    spec:
      replicas: 0
      selector: {matchLabels: {app: twin}}
      template:
        metadata: {labels: {app: twin}}
        spec: {containers: [{name: consumer, image: "registry.example.com/billing:2.3", env: [{name: GROUP_ID, value: twin}]}]}
