{{- if .Values.standalone.enabled -}}
{{- $v := .Values -}}
{{- /* The value is missing after `helm upgrade --reuse-values` from an earlier release. */ -}}
{{- $account := $v.standalone.serviceAccount | default dict -}}
{{- $accountName := $account.name -}}
{{- if $account.create -}}
{{- $accountName = $accountName | default (include "kraftside.fullname" .) -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $accountName | quote }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "kraftside.labels" . | nindent 4 }}
  {{- with $account.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
---
{{ end -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "kraftside.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "kraftside.labels" . | nindent 4 }}
spec:
  selector:
    {{- include "kraftside.selector" . | nindent 4 }}
  ports:
    - {name: http, port: {{ $v.ports.http }}, targetPort: ks-http}
{{- /* Listens only on loopback, unless the configuration overrides it. */}}
{{- if and $v.ports.admin (dig "admin" "listen" "" $v.config) }}
    - {name: admin, port: {{ $v.ports.admin }}, targetPort: ks-admin}
{{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "kraftside.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "kraftside.labels" . | nindent 4 }}
spec:
  serviceName: {{ include "kraftside.fullname" . }}
  replicas: 1
  selector:
    matchLabels:
      {{- include "kraftside.selector" . | nindent 6 }}
  template:
    metadata:
      {{- with $v.standalone.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- /* The chart's labels take precedence, because the Service and the StatefulSet select on them. */}}
      labels:
        {{- mergeOverwrite (deepCopy $v.standalone.podLabels) (fromYaml (include "kraftside.labels" .)) | toYaml | nindent 8 }}
    spec:
      {{- with $accountName }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      {{- /* IRSA and EKS Pod Identity mount their own tokens. */}}
      automountServiceAccountToken: false
      {{- range $field, $value := pick $v.standalone "priorityClassName" "nodeSelector" "tolerations" "affinity" "topologySpreadConstraints" }}
      {{- if $value }}
      {{- toYaml (dict $field $value) | nindent 6 }}
      {{- end }}
      {{- end }}
{{- with $v.image.pullSecrets }}
      imagePullSecrets:
{{- range . }}
        - name: {{ . }}
{{- end }}
{{- end }}
      securityContext:
        runAsNonRoot: true
        {{- with $v.standalone.user }}
        runAsUser: {{ int . }}
        fsGroup: {{ int . }}
        {{- end }}
        seccompProfile: {type: RuntimeDefault}
      containers:
        - {{- include "kraftside.container" (dict "root" . "target" "standalone") | nindent 10 }}
      volumes:
        {{- include "kraftside.fileVolumes" (dict "root" . "target" "standalone") | nindent 8 }}
{{- with $v.extraVolumes }}
{{ toYaml . | indent 8 }}
{{- end }}
{{- if not $v.standalone.storage }}
        - name: kraftside-state
          emptyDir: {}
{{- else }}
  volumeClaimTemplates:
    - metadata:
        name: kraftside-state
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: {{ $v.standalone.storage }}
{{- end }}
{{- end }}
