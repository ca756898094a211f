{{- if .Values.monitoring.podMonitor.enabled -}}
{{- $m := .Values.monitoring.podMonitor -}}
{{- $targets := dict -}}
{{- if ne .Values.injection.mode "none" -}}
{{- $_ := set $targets "brokers" (fromYaml (include "kraftside.flavour" .)).labels -}}
{{- end -}}
{{- if .Values.standalone.enabled -}}
{{- $_ := set $targets "standalone" (fromYaml (include "kraftside.selector" .)) -}}
{{- end -}}
{{- range $name, $labels := $targets -}}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "kraftside.fullname" $ }}-{{ $name }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "kraftside.labels" $ | nindent 4 }}
    {{- with $m.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- toYaml $labels | nindent 6 }}
  podMetricsEndpoints:
    - port: ks-http
      path: /metrics
      {{- include "kraftside.scrape" (dict "root" $ "monitor" $m) | nindent 6 }}
    {{- if and (eq $name "brokers") (ne $.Values.injection.mode "snippet") }}
    {{- $relabelings := concat (fromYamlArray (include "kraftside.hostNetworkTargets" $)) ($m.relabelings | default list) }}
    - path: /metrics
      {{- include "kraftside.scrape" (dict "root" $ "monitor" (set (deepCopy $m) "relabelings" $relabelings)) | nindent 6 }}
    {{- end }}
---
{{ end -}}
{{- end }}
