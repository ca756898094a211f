{{/*
Once a NetworkPolicy selects a pod, all traffic that no policy allows is denied. A policy for Kafka's pods may therefore select only
pods that another policy isolates already.

This returns the policies to create for the pods with some labels, as a YAML list. Takes a dict with the root context and the labels.
Each entry has a suffix for the name, a podSelector, and ownerReferences. The selector includes that of the existing policy, which also
owns the new one. So Kubernetes deletes the new policy before it can be the only one.
*/}}
{{- define "kraftside.isolated" -}}
{{- $labels := .labels -}}
{{- $namespace := .root.Release.Namespace -}}
{{- $n := .root.Values.networkPolicy -}}
{{- $found := list -}}
{{- if $n.brokersIsolated -}}
{{- $found = list (dict "suffix" "" "podSelector" (dict "matchLabels" $labels)) -}}
{{- else if kindIs "invalid" $n.brokersIsolated -}}
{{- $policies := lookup "networking.k8s.io/v1" "NetworkPolicy" $namespace "" -}}
{{- include "kraftside.requireLookup" (dict "networkPolicy" $n "policies" $policies) -}}
{{- /* A pod that does not exist yet has at least these labels. */ -}}
{{- $pods := list $labels -}}
{{- range (empty $policies.items | ternary dict (lookup "v1" "Pod" $namespace "")).items -}}
{{- if include "kraftside.hasLabels" (list (.metadata.labels | default dict) $labels) }}{{ $pods = append $pods .metadata.labels }}{{ end -}}
{{- end -}}
{{- range $policy := $policies.items -}}
{{- $selector := $policy.spec.podSelector | default dict -}}
{{- $required := $selector.matchLabels | default dict -}}
{{- $selectsPod := false -}}
{{- range $pods }}{{ if include "kraftside.hasLabels" (list . $required) }}{{ $selectsPod = true }}{{ end }}{{ end -}}
{{- $isOurs := eq (dig "labels" "app.kubernetes.io/name" "" $policy.metadata) "kraftside" -}}
{{- if and $selectsPod (has "Ingress" $policy.spec.policyTypes) (not $isOurs) -}}
{{- $owner := dict "apiVersion" "networking.k8s.io/v1" "kind" "NetworkPolicy" "name" $policy.metadata.name "uid" $policy.metadata.uid -}}
{{- $both := merge (dict "matchLabels" (merge (dict) $labels $required)) (pick $selector "matchExpressions") -}}
{{- $found = append $found (dict "suffix" (printf "-%s" (sha256sum $policy.metadata.name | trunc 8)) "podSelector" $both "ownerReferences" (list $owner)) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{ toYaml $found }}
{{- end -}}

{{/* Renders "true" if the first of two label maps has all labels of the second. */}}
{{- define "kraftside.hasLabels" -}}
{{- $own := first . -}}
{{- $hasAll := true -}}
{{- range $key, $value := last . }}{{ if or (not (hasKey $own $key)) (ne (get $own $key) $value) }}{{ $hasAll = false }}{{ end }}{{ end -}}
{{ if $hasAll }}true{{ end }}
{{- end -}}

{{/* The start of an ingress policy for Kafka's pods. Takes a dict with the root context, a name, and an entry of kraftside.isolated. */}}
{{- define "kraftside.ingressPolicy" -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "kraftside.fullname" .root }}-{{ .name }}{{ .entry.suffix }}
  namespace: {{ .root.Release.Namespace }}
  labels:
    {{- include "kraftside.labels" .root | nindent 4 }}
{{- with .entry.ownerReferences }}
  ownerReferences:
    {{- toYaml . | nindent 4 }}
{{- end }}
spec:
  podSelector:
    {{- toYaml .entry.podSelector | nindent 4 }}
  policyTypes: [Ingress]
{{- end -}}
