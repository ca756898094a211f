# -- Name of the Kafka cluster, as the tool that makes its pods calls it: the name of the Kafka resource (strimzi), of
# the Kafka custom resource (cfk), of the KafkaCluster (koperator), or of the Helm release (bitnami). Required, unless
# you only use standalone.
cluster: ""

# -- The tool that makes the brokers' pods: strimzi, cfk, koperator, bitnami or custom. It decides how the chart finds
# the pods, the broker's container, its log directories and its node id.
flavour: strimzi

# -- Namespace of the brokers, as a safeguard: the chart refuses to be installed in another one.
brokersNamespace: ""

injection:
  # -- How the container gets into the brokers' pods. policy: by a MutatingAdmissionPolicy, from Kubernetes 1.36 on.
  # kyverno: by the same as a MutatingPolicy, which needs Kyverno. snippet: by the tool that makes the pods; the notes
  # show what to give it. none: not at all.
  mode: policy
  # -- Whether the policy is in effect. While it is false, the policy acts only on the copies of pods that `kraftside
  # preflight` tries, so that you can try one broker first (see the notes after installing). Pods get the container when
  # they are created again.
  enabled: false

# Needed for the flavour custom only.
custom:
  # -- Labels of the brokers' pods.
  labels: {}
  # -- Name of the broker's container.
  container: kafka
  # -- Common beginning of the paths where the broker's data volumes are mounted. With injection.mode snippet it is the
  # path of dataVolume.
  dataPrefix: /var/lib/kafka
  # -- Name of the broker's data volume, for injection.mode snippet.
  dataVolume: data
  # -- Directory on that volume which is mounted there (subPath of the broker's volumeMount), for injection.mode snippet.
  dataSubPath: ""
  # -- Log directory below the path of each data volume.
  logDirectory: ""
  # -- Number to add to the ordinal at the end of a pod's name to get the node id.
  nodeIdOffset: 0

# -- Where the sidecar reads the logs. dir: from the broker's disk, read-only. quorum: from controllers and brokers,
# with the credential under `kafka`.
source: dir

# How controllers and brokers are reached.
kafka:
  # -- Brokers' listeners (host:port). With the source dir the sidecar asks its broker how much of the log is committed,
  # by default at localhost:9092, with koperator at localhost:29092. This needs no permission.
  bootstrap: []
  # -- Controllers' listeners (host:port).
  controllers: []

# What is kept across restarts of the container: the state of both logs, the history of rebalances.
state:
  # -- emptyDir: the state is lost when the pod is created again. The emptyDir has no size limit, because the kubelet would
  # evict the broker with it; the store limits itself (store.max-bytes). claims: the state is kept, on a volume claim
  # for each pod in `pods`, which the chart makes. claim: a volume claim of the pod's own, which is deleted with the
  # pod. volume: a volume that the pods have already and keep, such as one of a StatefulSet's volumeClaimTemplates; a
  # pod without it gets no sidecar.
  kind: emptyDir
  # -- Names of the brokers' pods that get a claim each. Other brokers get an emptyDir.
  pods: []
  # -- Name of the volume, for the kind volume.
  volume: ""
  # -- Directory on that volume, if others use the volume too.
  subPath: ""
  # -- Size of a claim.
  size: 2Gi
  # -- Storage class of a claim; the cluster's default if empty. Its volumeBindingMode must be WaitForFirstConsumer.
  # With Immediate the volume may be in another zone than the broker's data, and the broker would find no node.
  storageClass: ""

# -- Names of Secrets to mount under /etc/kraftside-secrets/NAME. Use their files in `config` for passwords, keys and
# certificates.
secrets: []

# The sidecars ask each other, so that any of them answers for the whole cluster.
peers:
  # -- Name of a Secret with a token that the sidecars share. Anyone who has the token may read everything at their HTTP
  # API. Without a token, a sidecar answers only for the groups that its own broker coordinates. With `source: dir`
  # it then knows their lag only in partitions of which that broker has a replica.
  tokenSecret: ""
  # -- Key of the token in the Secret.
  tokenKey: token

# -- More settings of `kraftside run`, as in its YAML file. They win over what the chart sets.
config: {}

image:
  # -- Registry and repository of an image that the nodes can pull (docs/image.md). Required for sidecars beside
  # brokers, because a broker does not start before its sidecar.
  repository: ""
  # -- Tag; the chart's appVersion if empty.
  tag: ""
  # -- Digest (sha256:…), which wins over the tag.
  digest: ""
  # -- When the image is pulled.
  pullPolicy: IfNotPresent
  # -- Names of Secrets with credentials for the registry. For injected containers the pods must have them already.
  pullSecrets: []

ports:
  # -- Port of health, metrics and the HTTP API.
  http: 9464
  # -- Port of the endpoint for Kafka's protocol; 0 switches it off.
  admin: 9192

# -- Size of the sidecar: s, m or l, for up to 100, 1,000 or 10,000 groups (docs/cost.md).
size: m

# -- Requests and limits of cpu and memory (Mi or Gi), instead of those of the size. Beside a broker whose pod is
# Guaranteed, the limits are also the requests. A limit of ephemeral-storage applies only if the broker's pod has one.
resources: {}

# -- (int) UID of the container, if neither the broker's container nor its pod has one. null: the flavour's. On
# OpenShift set it to 0: the chart then sets no UID, and the namespace's range decides.
runAsUser: null

# -- Environment variables of the container, as in a pod. Beside a broker, the ConfigMaps and Secrets that they name are
# optional.
extraEnv: []
# -- More volumes for the container's pod, as in a pod. Beside a broker, their ConfigMaps and Secrets are optional, too.
extraVolumes: []
# -- Where the container mounts these volumes, or volumes that the pods have already, as in a pod.
extraVolumeMounts: []

# A KafkaUser for Strimzi, to read over the network. It has the ACLs of docs/permissions.md and no others.
kafkaUser:
  # -- Whether to create it.
  enabled: false
  # -- tls or scram-sha-512. The operator creates a Secret with the name of the release for it: see `secrets`.
  authentication: tls
  # -- Whether it also gets the optional ACLs, which lag needs: it may describe all topics, all groups and the cluster.
  describe: false

standalone:
  # -- Whether to run one sidecar beside no broker, which answers for the whole cluster. It needs `kafka`.
  enabled: false
  # -- Size of the volume for its store; an emptyDir if empty.
  storage: 1Gi
  # -- UID of its pod, and group of its volume. 0: the chart sets neither. OpenShift needs this, which gives both itself.
  user: 65532
  # -- Annotations of its pod.
  podAnnotations: {}
  # -- Labels of its pod, in addition to the chart's.
  podLabels: {}
  # -- Name of its pod's PriorityClass.
  priorityClassName: ""
  # -- Labels of the nodes that its pod may run on.
  nodeSelector: {}
  # -- Taints of nodes that its pod tolerates, as in a pod.
  tolerations: []
  # -- Affinity of its pod, as in a pod.
  affinity: {}
  # -- Topology spread constraints of its pod, as in a pod.
  topologySpreadConstraints: []

monitoring:
  podMonitor:
    # -- Whether to create a PodMonitor for the Prometheus operator.
    enabled: false
    # -- How often Prometheus asks.
    interval: 30s
    # -- Labels by which Prometheus selects it.
    labels: {}
  serviceMonitor:
    # -- Whether to create a ServiceMonitor instead, with a headless Service of the brokers' pods.
    enabled: false
    # -- How often Prometheus asks.
    interval: 30s
    # -- Labels by which Prometheus selects it.
    labels: {}
  dashboard:
    # -- Whether to create a ConfigMap with the dashboard for Grafana.
    enabled: false
    # -- Labels by which Grafana's sidecar finds it.
    labels: {grafana_dashboard: "1"}
    # -- Annotations, for example the one that names the folder.
    annotations: {}
    # -- URL of the page, for the links of the dashboard. By default that of `kraftside ui`.
    page: ""
  rules:
    # -- Whether to create a PrometheusRule with the alerts.
    enabled: false
    # -- Labels by which Prometheus selects it.
    labels: {}
    # -- Names of alerts to leave out.
    exclude: []
    # -- URL of the folder with the runbooks, one page for each alert.
    runbooks: https://github.com/kraftside/kraftside/blob/main/docs/runbooks

networkPolicy:
  # -- Whether to create NetworkPolicies. They define who may reach the sidecars, and what standalone may reach. They
  # add to existing policies.
  enabled: false
  # -- (bool) Whether NetworkPolicies already select the brokers' pods for ingress. If none does, a policy for the
  # sidecars would be the first, and would cut the brokers off from their clients. So the chart refuses it. null: true
  # for strimzi and bitnami, else false. Strimzi's operator creates such policies unless STRIMZI_NETWORK_POLICY_GENERATION
  # is false, and Bitnami's chart unless its networkPolicy.enabled is; in these cases set this to false.
  brokersIsolated: null
  # -- Who may reach the port of metrics and of the HTTP API: peers as in a NetworkPolicy, by default the pods of the
  # Prometheus operator. The brokers' pods always may. `kubectl port-forward` does not need this.
  httpFrom:
    - namespaceSelector: {}
      podSelector: {matchLabels: {app.kubernetes.io/name: prometheus}}
  # -- Who may reach the endpoint for Kafka's protocol. It listens on loopback unless `config` sets admin.listen.
  adminFrom: []
  # -- Peers where standalone reaches brokers and controllers. If empty: anywhere, at the ports of their addresses.
  kafkaTo: []
  # -- More ports of brokers and controllers, if their pods have other ports than the addresses.
  kafkaPorts: []
  # -- Ports where the pods of the cluster's DNS listen; on OpenShift 5353.
  dnsPorts: [53]
  # -- Peers where standalone reaches OTLP receivers. If empty: anywhere.
  otlpTo: []
  # -- Ports of OTLP receivers.
  otlpPorts: [4317, 4318]

podDisruptionBudget:
  # -- Whether to create a PodDisruptionBudget for standalone. It always allows to evict the one pod, so no drain has to
  # wait. It is for clusters where every workload must have one.
  enabled: false

# -- More objects to install: maps, or strings with YAML. Both may be templates.
extraObjects: []
