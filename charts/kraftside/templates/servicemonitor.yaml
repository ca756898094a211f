{{- if .Values.monitoring.serviceMonitor.enabled -}}
{{- $m := .Values.monitoring.serviceMonitor -}}
{{- if ne .Values.injection.mode "none" -}}
{{- /* The Service is headless and includes unready pods, because a sidecar's metrics matter most when it is not ready.
Pods without the container have no port with this name, and are skipped. */ -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "kraftside.fullname" . }}-brokers
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "kraftside.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- toYaml (fromYaml (include "kraftside.flavour" .)).labels | nindent 4 }}
  ports:
    - {name: http, port: {{ .Values.ports.http }}, targetPort: ks-http}
---
{{ end -}}
{{- /* Selects this release's Services: the one for injected sidecars, the standalone one, or both. */ -}}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "kraftside.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "kraftside.labels" . | nindent 4 }}
    {{- with $m.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "kraftside.selector" . | nindent 6 }}
  endpoints:
    - port: http
      path: /metrics
      {{- include "kraftside.scrape" (dict "root" $ "monitor" $m) | nindent 6 }}
{{- end }}
