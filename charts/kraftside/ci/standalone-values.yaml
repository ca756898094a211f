# One sidecar beside no broker, with all that its pod may have.
injection: {mode: none}
kafka:
  bootstrap: [kafka:9092]
  controllers: [controllers:9093]
image: {pullSecrets: [registry]}
secrets: [kraftside-login]
extraVolumes:
  - {name: certificates, configMap: {name: certificates}}
extraVolumeMounts:
  - {name: certificates, mountPath: /etc/certificates, readOnly: true}
config:
  admin: {listen: ":9192", allow-anonymous: true}
standalone:
  enabled: true
  podAnnotations: {example.org/team: kafka}
  podLabels: {team: kafka, app.kubernetes.io/name: ignored}
  priorityClassName: monitoring
  nodeSelector: {kubernetes.io/os: linux}
  tolerations:
    - {key: dedicated, operator: Equal, value: kafka, effect: NoSchedule}
  affinity:
    nodeAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
        - weight: 1
          preference:
            matchExpressions: [{key: disk, operator: In, values: [ssd]}]
  topologySpreadConstraints:
    - maxSkew: 1
      topologyKey: topology.kubernetes.io/zone
      whenUnsatisfiable: ScheduleAnyway
      labelSelector: {matchLabels: {team: kafka}}
monitoring:
  podMonitor:
    enabled: true
    tlsConfig: {ca: {secret: {name: kraftside-tls, key: ca.crt}}, serverName: kraftside.kafka.svc}
networkPolicy:
  enabled: true
  adminFrom:
    - podSelector: {matchLabels: {app: kafka-ui}}
  kafkaTo:
    - podSelector: {matchLabels: {app: kafka}}
  kafkaPorts: [9094]
  otlpTo:
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: telemetry}}
podDisruptionBudget: {enabled: true}
extraObjects:
  - apiVersion: v1
    kind: ConfigMap
    metadata:
      name: '{{ include "kraftside.fullname" . }}-extra'
      namespace: '{{ .Release.Namespace }}'
      labels:
        app.kubernetes.io/name: kraftside
        app.kubernetes.io/instance: '{{ .Release.Name }}'
        app.kubernetes.io/managed-by: '{{ .Release.Service }}'
        app.kubernetes.io/version: '{{ .Chart.AppVersion }}'
        helm.sh/chart: '{{ .Chart.Name }}-{{ .Chart.Version }}'
    data: {kafka: '{{ .Values.kafka.bootstrap | first }}'}
  - |
    apiVersion: v1
    kind: ConfigMap
    metadata:
      name: {{ include "kraftside.fullname" . }}-text
      namespace: {{ .Release.Namespace }}
      labels:
        {{- include "kraftside.labels" . | nindent 8 }}
