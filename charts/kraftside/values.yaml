# -- Name of the Kafka cluster: the name of the Kafka resource (strimzi), the Kafka custom resource (cfk), the
# KafkaCluster resource (koperator) or the Helm release (bitnami). Required unless you use only standalone mode or the
# custom flavour.
cluster: ""

# -- Tool that creates the broker pods: strimzi, cfk, koperator, bitnami or custom. It determines how the chart finds
# the pods, the broker container, the log directories and the node ID.
flavour: strimzi

# -- Namespace of the brokers. If set, installing the chart in any other namespace fails.
brokersNamespace: ""

injection:
  # -- How the sidecar container is added to broker pods. `policy` uses a MutatingAdmissionPolicy and requires
  # Kubernetes 1.36 or later, or 1.34 with its beta API enabled. `kyverno` installs the same policy as a MutatingPolicy
  # and requires Kyverno. `snippet` prints configuration in the installation notes for you to pass to the tool that
  # creates the pods. `none` adds no sidecar.
  mode: policy
  # -- Enable the injection policy. While this is false, the policy applies only to the pod copies that `kraftside
  # preflight` tests, so you can try a single broker first (see the installation notes). Pods get the container when
  # they are re-created.
  enabled: false
  # -- Set this with `snippet` if the broker pods have no CPU or memory requests or limits. The sidecar then has none
  # either, and enforces its memory limit itself, so that the pods stay BestEffort. A policy detects such pods by itself.
  bestEffort: false

# Used only by the custom flavour.
custom:
  # -- Labels that select the broker pods.
  labels: {}
  # -- Name of the broker container.
  container: kafka
  # -- Common prefix of the mount paths of the broker's data volumes. With injection.mode=snippet, this is the mount
  # path of dataVolume.
  dataPrefix: /var/lib/kafka
  # -- Name of the broker's data volume. Used with injection.mode=snippet.
  dataVolume: data
  # -- subPath of the broker's volumeMount for dataVolume. Used with injection.mode=snippet.
  dataSubPath: ""
  # -- Log directory, relative to the mount path of each data volume.
  logDirectory: ""
  # -- Offset added to the pod ordinal (the number at the end of the pod name) to get the node ID.
  nodeIdOffset: 0

# -- Where the sidecar reads the logs from. `dir` reads the broker's disk, mounted read-only. `quorum` fetches from the
# controllers and brokers listed under `kafka`, and needs credentials.
source: dir

# Addresses of the controllers and brokers.
kafka:
  # -- Broker listeners (host:port). With `source: dir`, the sidecar queries its local broker for how much of the log is
  # committed, by default at localhost:9092 (localhost:29092 with koperator). This requires no ACLs.
  bootstrap: []
  # -- Controller listeners (host:port). Required with `source: quorum`. If empty, the standalone pod uses the best
  # access level that the cluster allows (see docs/access-levels.md).
  controllers: []

# Storage for data that survives container restarts: the state of both logs and the rebalance history.
state:
  # -- Type of storage. `emptyDir` loses the state when the pod is re-created. It has no size limit, because exceeding
  # one would make the kubelet evict the broker too; store.max-bytes limits the store instead. `claims` keeps the state
  # on a PersistentVolumeClaim that the chart creates for each pod in `pods`. `claim` uses an ephemeral volume claim
  # that is deleted with the pod. `volume` uses a persistent volume that the pods already have, such as one from a
  # StatefulSet's volumeClaimTemplates; pods without that volume get no sidecar.
  kind: emptyDir
  # -- Names of the broker pods that each get a PersistentVolumeClaim. Other brokers get an emptyDir.
  pods: []
  # -- Name of the existing volume. Used with state.kind=volume.
  volume: ""
  # -- Subdirectory to use on that volume, if the volume is shared.
  subPath: ""
  # -- Size of each volume claim.
  size: 2Gi
  # -- Storage class of the volume claims. If empty, the cluster's default is used. Its volumeBindingMode must be
  # WaitForFirstConsumer. With Immediate, the volume may be provisioned in a different zone from the broker's data,
  # which makes the broker pod unschedulable.
  storageClass: ""

# -- Names of Secrets to mount at /etc/kraftside-secrets/NAME. Refer to their files in `config` for passwords, keys and
# certificates, or for a client.properties file (`config.kafka.command-config`).
secrets: []

# Sidecars query each other, so that any one of them can serve results for the whole cluster.
peers:
  # -- Name of a Secret that contains a token shared by the sidecars. The token grants read access to their entire HTTP
  # API. If empty, Kubernetes generates one in the Secret RELEASE-peers, as the token of a ServiceAccount that has no role.
  tokenSecret: ""
  # -- Key in tokenSecret that contains the token.
  tokenKey: token

# Notifications are off until a receiver has a URL (see docs/notifications.md). Set thresholds and group filters under
# `config.notify`.
notify:
  # -- Name of the Secret that contains the keys named below.
  secret: ""
  alertmanager:
    # -- Base URL of each Alertmanager replica. They are stored in the ConfigMap, so use urlKey if they contain a
    # password.
    urls: []
    # -- Key in the Secret that contains the URLs, one per line, instead of `urls`.
    urlKey: ""
    # -- Key in the Secret that contains a bearer token.
    tokenKey: ""
  webhook:
    # -- Key in the Secret that contains the webhook URL.
    urlKey: ""
    # -- Key in the Secret that contains a bearer token.
    tokenKey: ""
    # -- Format of the request body: json or slack.
    format: json
  # -- URL of the web UI, used in links.
  uiUrl: ""

# -- Additional `kraftside run` settings, in the format of its YAML configuration file. They override the settings that
# the chart generates.
config: {}

image:
  # -- Image registry and repository, which the nodes must be able to pull from (see docs/image.md). Required in sidecar
  # mode, because a broker does not start until its sidecar has started.
  repository: ""
  # -- Image tag. Defaults to the chart's appVersion.
  tag: ""
  # -- Image digest (sha256:…). Takes precedence over the tag.
  digest: ""
  # -- Image pull policy.
  pullPolicy: IfNotPresent
  # -- Names of image pull Secrets. For injected containers, the broker pods must already reference them.
  pullSecrets: []

ports:
  # -- Port for health checks, metrics and the HTTP API.
  http: 9464
  # -- Port of the Admin API endpoint. Set to 0 to disable the endpoint.
  admin: 9192
  # -- UDP port on the pod's loopback address at which a sidecar receives its broker's log, such as 9466, or 0 for none.
  # The broker needs the appender in docs/broker-log.md.
  brokerLog: 0

# -- Resource preset: s, m or l, for up to 100, 1,000 or 10,000 groups (see docs/cost.md).
size: m

# -- CPU and memory (Mi or Gi) requests and limits. Each amount overrides the `size` preset, and the memory limit must be
# at least 32Mi. In a broker pod with the Guaranteed QoS class, the limits are also used as the requests. Unless you set
# requests or a CPU limit, a BestEffort pod stays BestEffort (see docs/broker-risk.md). An ephemeral-storage limit
# applies only if the broker pod has one.
resources: {}

# -- (int) UID of the container if neither the broker container nor its pod sets one. If null, the flavour's default is
# used. On OpenShift, set this to 0: the chart then sets no UID, and one is assigned from the namespace's range.
runAsUser: null

# -- Additional environment variables, in pod spec format. In sidecar mode, the ConfigMaps and Secrets that they
# reference are treated as optional.
extraEnv: []
# -- Additional volumes, in pod spec format. In sidecar mode, the ConfigMaps and Secrets that they reference are treated
# as optional.
extraVolumes: []
# -- Additional volume mounts, in pod spec format. They can refer to extraVolumes or to volumes that the pods already
# have.
extraVolumeMounts: []

# A Strimzi KafkaUser for reading the logs over the network. It has only the ACLs listed in docs/permissions.md.
kafkaUser:
  # -- Create the KafkaUser, which may read __consumer_offsets. If kafka.controllers is empty, it gets the ACLs for polling, and DescribeConfigs, instead of ClusterAction.
  enabled: false
  # -- Authentication type: tls or scram-sha-512. The operator creates a Secret named after the release, which you can
  # mount with `secrets`.
  authentication: tls
  # -- Also grant the optional ACLs for consumer lag, open rebalances and broker settings: Describe on all topics, all groups and the cluster, and DescribeConfigs on the cluster.
  describe: false

standalone:
  # -- Run a single kraftside pod, separate from the brokers, that serves the whole cluster. Requires
  # kafka.bootstrap.
  enabled: false
  # -- Size of the volume for the store. If empty, an emptyDir is used.
  storage: 1Gi
  # -- UID of the pod and group ID of its volume. If 0, the chart sets neither. Use 0 on OpenShift, which assigns both.
  user: 65532
  # The pod's ServiceAccount, which is needed only for cloud credentials, such as IAM authentication to Amazon MSK.
  serviceAccount:
    # -- Create a ServiceAccount for the pod. It has no Kubernetes permissions.
    create: false
    # -- Name of the ServiceAccount to create or use. If empty, a created ServiceAccount has the name of the
    # StatefulSet, and otherwise the pod uses the namespace's default ServiceAccount.
    name: ""
    # -- Annotations for the created ServiceAccount, such as eks.amazonaws.com/role-arn for IRSA.
    annotations: {}
  # -- Pod annotations.
  podAnnotations: {}
  # -- Additional pod labels.
  podLabels: {}
  # -- PriorityClass of the pod.
  priorityClassName: ""
  # -- Node selector of the pod.
  nodeSelector: {}
  # -- Tolerations, in pod spec format.
  tolerations: []
  # -- Affinity rules, in pod spec format.
  affinity: {}
  # -- Topology spread constraints, in pod spec format.
  topologySpreadConstraints: []

monitoring:
  podMonitor:
    # -- Create a PodMonitor for the Prometheus Operator.
    enabled: false
    # -- Scrape interval.
    interval: 30s
    # -- Labels that Prometheus uses to select the PodMonitor.
    labels: {}
    # -- TLS settings for scraping, such as `ca` and `serverName`. Setting this or `config.http.tls` selects https.
    tlsConfig: {}
    # -- Relabeling rules for the targets, for example to add `strimzi_io_cluster` for Strimzi's dashboards.
    relabelings: []
    # -- Relabeling rules for the samples, for example to drop the series of some groups or topics.
    metricRelabelings: []
  serviceMonitor:
    # -- Create a ServiceMonitor instead of a PodMonitor, along with a headless Service for the broker pods.
    enabled: false
    # -- Scrape interval.
    interval: 30s
    # -- Labels that Prometheus uses to select the ServiceMonitor.
    labels: {}
    # -- TLS settings for scraping, such as `ca` and `serverName`. Setting this or `config.http.tls` selects https.
    tlsConfig: {}
    # -- Relabeling rules for the targets, for example to add `strimzi_io_cluster` for Strimzi's dashboards.
    relabelings: []
    # -- Relabeling rules for the samples, for example to drop the series of some groups or topics.
    metricRelabelings: []
  dashboard:
    # -- Create a ConfigMap that contains the Grafana dashboard.
    enabled: false
    # -- Labels that Grafana's dashboard sidecar uses to discover the ConfigMap.
    labels: {grafana_dashboard: "1"}
    # -- Annotations for the ConfigMap, for example to set the Grafana folder.
    annotations: {}
    # -- URL of the web UI, used in dashboard links. Defaults to the URL that `kraftside ui` serves.
    page: ""
  rules:
    # -- Create a PrometheusRule that contains the alerts.
    enabled: false
    # -- Labels that Prometheus uses to select the PrometheusRule.
    labels: {}
    # -- Names of alerts to omit.
    exclude: []
    # -- Base URL of the runbooks. Each alert has its own page. If this is left at its default, `config.manual-url`
    # sets it.
    runbooks: https://github.com/kraftside/kraftside/blob/main/docs/runbooks

networkPolicy:
  # -- Let the peers below reach kraftside, and restrict the standalone pod's ingress and egress to what these values allow.
  # Sidecars may reach each other without this.
  enabled: false
  # -- (bool) Whether other NetworkPolicies already select the broker pods for ingress. Only then does the chart add policies
  # for those pods, because the first policy would cut them off from their clients. If null, the chart looks for such policies.
  # Argo CD and `helm template` cannot, so set it there.
  brokersIsolated: null
  # -- NetworkPolicy peers that may reach the metrics and HTTP API port. Defaults to the Prometheus pods that the
  # Prometheus Operator runs. Broker pods are always allowed, and `kubectl port-forward` needs no entry.
  httpFrom:
    - namespaceSelector: {}
      podSelector: {matchLabels: {app.kubernetes.io/name: prometheus}}
  # -- NetworkPolicy peers that may reach the Admin API endpoint. The endpoint listens on loopback unless `config` sets
  # admin.listen.
  adminFrom: []
  # -- NetworkPolicy peers that select the brokers and controllers for egress from the standalone pod. If empty, any
  # destination is allowed on the ports of their addresses.
  kafkaTo: []
  # -- Additional broker and controller ports, if the advertised ports or the pod ports differ from the ports in the
  # addresses under `kafka`.
  kafkaPorts: []
  # -- Ports that the cluster DNS pods listen on. Use 5353 on OpenShift.
  dnsPorts: [53]
  # -- NetworkPolicy peers that select the OTLP receivers for egress from the standalone pod. If empty, any destination
  # is allowed.
  otlpTo: []
  # -- OTLP receiver ports.
  otlpPorts: [4317, 4318]
  # -- Additional egress rules for the standalone pod, in NetworkPolicy format. Authentication needs one to reach AWS
  # STS, the EKS Pod Identity agent, a Kerberos KDC or an OAuth token endpoint, and notifications to reach their
  # receivers.
  extraEgress: []

podDisruptionBudget:
  # -- Create a PodDisruptionBudget for the standalone pod. It always allows eviction, so it never blocks a node drain.
  # Use it in clusters that require a budget for every workload.
  enabled: false

# -- Additional Kubernetes objects to install, as maps or YAML strings. Both forms are rendered as templates.
extraObjects: []
