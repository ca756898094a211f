# What the cases in podfaults.Platform need besides the controllers' own definitions.
apiVersion: v1
kind: List
items:
  # Strimzi publishes its operator and its definitions in no package registry, so this one has only the names.
  - apiVersion: apiextensions.k8s.io/v1
    kind: CustomResourceDefinition
    metadata: {name: strimzipodsets.core.strimzi.io}
    spec:
      group: core.strimzi.io
      scope: Namespaced
      names: {kind: StrimziPodSet, plural: strimzipodsets}
      versions:
        - {name: v1beta2, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
  # Argo Rollouts installs such a role. KEDA does not by default.
  - apiVersion: rbac.authorization.k8s.io/v1
    kind: ClusterRole
    metadata: {name: view-controllers, labels: {rbac.authorization.k8s.io/aggregate-to-view: "true"}}
    rules:
      - {apiGroups: [argoproj.io, keda.sh], resources: [rollouts, scaledobjects], verbs: [get, list]}
  - {apiVersion: v1, kind: Namespace, metadata: {name: controllers}}
