{{- if .Values.monitoring.rules.enabled -}}
{{- $v := .Values -}}
{{- $rules := fromYamlArray (.Files.Get "files/rules.yaml") -}}
{{- $cluster := dig "cluster-name" $v.cluster ($v.config | default dict) | default "" | toString -}}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "kraftside.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "kraftside.labels" . | nindent 4 }}
    {{- with $v.monitoring.rules.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  groups:
    - name: {{ include "kraftside.fullname" . }}
      rules:
{{- range $rules }}
{{- if not (has .alert $v.monitoring.rules.exclude) }}
{{- if and $cluster (eq .alert "KraftsideAbsent") }}
{{- $_ := set . "expr" (printf "absent(kraftside_ready{kafka_cluster=%q})" $cluster) }}
{{- end }}
{{- $_ := set .annotations "runbook_url" (printf "%s/%s.md" $v.monitoring.rules.runbooks .alert) }}
        - {{- toYaml . | nindent 10 }}
{{- end }}
{{- end }}
{{- end }}
