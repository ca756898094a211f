{{- /* A token that the chart generated would change with each render, unless it could look up the old one, which Argo CD and
`helm template` cannot. Kubernetes fills a Secret of this type once, so its manifest never changes. */ -}}
{{- with include "kraftside.generatedToken" . -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ . }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "kraftside.labels" $ | nindent 4 }}
automountServiceAccountToken: false
---
apiVersion: v1
kind: Secret
type: kubernetes.io/service-account-token
metadata:
  name: {{ . }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "kraftside.labels" $ | nindent 4 }}
  annotations:
    kubernetes.io/service-account.name: {{ . }}
{{- end }}
