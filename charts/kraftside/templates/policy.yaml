{{- if eq .Values.injection.mode "policy" -}}
apiVersion: {{ include "kraftside.policyAPI" . }}
kind: MutatingAdmissionPolicy
metadata:
  name: {{ include "kraftside.policyName" . }}
  labels:
    {{- include "kraftside.labels" . | nindent 4 }}
spec:
  {{- include "kraftside.policySpec" . | nindent 2 }}
---
apiVersion: {{ include "kraftside.policyAPI" . }}
kind: MutatingAdmissionPolicyBinding
metadata:
  name: {{ include "kraftside.policyName" . }}
  labels:
    {{- include "kraftside.labels" . | nindent 4 }}
spec:
  policyName: {{ include "kraftside.policyName" . }}
{{- if not .Values.injection.enabled }}
  matchResources:
    objectSelector:
      matchLabels:
        {{- include "kraftside.preflightLabel" . | nindent 8 }}
{{- end }}
{{- end }}
