{{/* The ports in a list of HOST:PORT addresses, as a YAML list. */}}
{{- define "kraftside.portsOf" -}}
{{- $ports := list -}}
{{- range . -}}
{{- $ports = append $ports (regexFind "[0-9]+$" . | int) -}}
{{- end -}}
{{ $ports | uniq | toJson }}
{{- end -}}

{{/* The broker and controller ports that the standalone pod may connect to, as a YAML list. */}}
{{- define "kraftside.kafkaPorts" -}}
{{- $v := .Values -}}
{{ concat (fromYamlArray (include "kraftside.portsOf" (concat $v.kafka.bootstrap $v.kafka.controllers))) $v.networkPolicy.kafkaPorts | uniq | toJson }}
{{- end -}}

{{/* NetworkPolicy ingress rules for the HTTP API and the Admin API endpoint. */}}
{{- define "kraftside.askers" -}}
{{- with .Values.networkPolicy.httpFrom -}}
- from:
    {{- toYaml . | nindent 4 }}
  ports:
    - {protocol: TCP, port: {{ $.Values.ports.http }}}
{{- end -}}
{{- with .Values.networkPolicy.adminFrom }}
- from:
    {{- toYaml . | nindent 4 }}
  ports:
    - {protocol: TCP, port: {{ $.Values.ports.admin }}}
{{- end -}}
{{- end -}}

{{- $v := .Values -}}
{{- $n := $v.networkPolicy -}}
{{- $injects := ne $v.injection.mode "none" -}}
{{- $brokers := (fromYaml (include "kraftside.flavour" .)).labels -}}
{{- /* Ports are numeric because some network plugins do not resolve the named ports of native sidecars. An empty peer
list means "deny all" in the values but "allow all" in a NetworkPolicy, so such a rule is omitted. */ -}}
{{- if $injects -}}
{{- range fromYamlArray (include "kraftside.isolated" (dict "root" . "labels" $brokers)) -}}
{{ include "kraftside.ingressPolicy" (dict "root" $ "name" "brokers" "entry" .) }}
  ingress:
    {{- /* Sidecars query each other. */}}
    - from:
        - podSelector:
            matchLabels:
              {{- toYaml $brokers | nindent 14 }}
      ports:
        - {protocol: TCP, port: {{ $v.ports.http }}}
    {{- if $n.enabled }}
    {{- include "kraftside.askers" $ | nindent 4 }}
    {{- end }}
---
{{ end -}}
{{- end -}}
{{- if $n.enabled -}}
{{- if $v.standalone.enabled -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "kraftside.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "kraftside.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "kraftside.selector" . | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    {{- include "kraftside.askers" . | nindent 4 }}
  egress:
    - ports:
        {{- range $n.dnsPorts }}
        - {protocol: UDP, port: {{ . }}}
        - {protocol: TCP, port: {{ . }}}
        {{- end }}
    - ports:
        {{- range fromYamlArray (include "kraftside.kafkaPorts" .) }}
        - {protocol: TCP, port: {{ . }}}
        {{- end }}
      {{- with $n.kafkaTo }}
      to:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- if $n.otlpPorts }}
    - ports:
        {{- range $n.otlpPorts }}
        - {protocol: TCP, port: {{ . }}}
        {{- end }}
      {{- with $n.otlpTo }}
      to:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- end }}
    {{- with $n.extraEgress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
---
{{ end -}}
{{- if and (eq $v.flavour "strimzi") $v.cluster (or $v.standalone.enabled (eq $v.source "quorum")) -}}
{{- /* Strimzi's policies allow only its own pods to reach the controllers and some broker listeners. These rules are
additive. A rule without ports would open every port, so a role without addresses gets no policy. */ -}}
{{- range $role, $addresses := dict "controller" $v.kafka.controllers "broker" $v.kafka.bootstrap -}}
{{- if $addresses -}}
{{- $labels := dict "strimzi.io/cluster" $v.cluster (printf "strimzi.io/%s-role" $role) "true" -}}
{{- range fromYamlArray (include "kraftside.isolated" (dict "root" $ "labels" $labels)) -}}
{{ include "kraftside.ingressPolicy" (dict "root" $ "name" (printf "to-%ss" $role) "entry" .) }}
  ingress:
    - from:
        {{- if $v.standalone.enabled }}
        - podSelector:
            matchLabels:
              {{- include "kraftside.selector" $ | nindent 14 }}
        {{- end }}
        {{- if and $injects (eq $v.source "quorum") }}
        - podSelector:
            matchLabels:
              {{- toYaml $brokers | nindent 14 }}
        {{- end }}
      ports:
        {{- range fromYamlArray (include "kraftside.portsOf" $addresses) }}
        - {protocol: TCP, port: {{ . }}}
        {{- end }}
---
{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end }}
