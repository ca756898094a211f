{{- define "kraftside.fullname" -}}
{{- $name := contains .Chart.Name .Release.Name | ternary .Release.Name (printf "%s-%s" .Release.Name .Chart.Name) -}}
{{ $name | trunc 52 | trimSuffix "-" }}
{{- end -}}

{{- define "kraftside.labels" -}}
app.kubernetes.io/name: kraftside
app.kubernetes.io/instance: {{ .Release.Name }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end -}}

{{- define "kraftside.selector" -}}
app.kubernetes.io/name: kraftside
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end -}}

{{/*
The image reference. It defaults to the name that `make image` and the documentation use, which is not in any registry.
Broker pods never get that default (see kraftside.validate).
*/}}
{{- define "kraftside.image" -}}
{{- with .Values.image -}}
{{- $repository := .repository | default "kraftside/kraftside" -}}
{{- if .digest }}{{ $repository }}@{{ .digest }}{{ else }}{{ $repository }}:{{ .tag | default $.Chart.AppVersion }}{{ end -}}
{{- end -}}
{{- end -}}

{{/* The names of the Secrets to mount, as a YAML list. */}}
{{- define "kraftside.secrets" -}}
{{ concat .Values.secrets (list .Values.peers.tokenSecret (.Values.notify | default dict).secret (include "kraftside.generatedToken" .)) | compact | uniq | toYaml }}
{{- end -}}

{{/* The name of the Secret with the sidecars' token, or nothing if there are no sidecars, or the values say how clients authenticate. */}}
{{- define "kraftside.generatedToken" -}}
{{- $http := .Values.config.http | default dict -}}
{{- $isSet := or .Values.peers.tokenSecret (index $http "token-file") (index $http "allow-anonymous") (index ($http.tls | default dict) "client-ca-file") -}}
{{- range .Values.extraEnv -}}
{{- if has .name (list "KRAFTSIDE_HTTP_TOKEN_FILE" "KRAFTSIDE_HTTP_ALLOW_ANONYMOUS" "KRAFTSIDE_HTTP_TLS_CLIENT_CA_FILE") }}{{ $isSet = true }}{{ end -}}
{{- end -}}
{{- if and (ne .Values.injection.mode "none") (not $isSet) }}{{ include "kraftside.fullname" . }}-peers{{ end -}}
{{- end -}}

{{/* Policies are cluster-scoped, so the name must be unique across namespaces. */}}
{{- define "kraftside.policyName" -}}
{{ printf "%s.%s.kraftside.io" (include "kraftside.fullname" .) .Release.Namespace }}
{{- end -}}

{{/* The newest API version in which the cluster serves MutatingAdmissionPolicy, or nothing if it serves none. */}}
{{- define "kraftside.policyAPI" -}}
{{- $served := "" -}}
{{- range list "admissionregistration.k8s.io/v1beta1" "admissionregistration.k8s.io/v1" -}}
{{- $served = $.Capabilities.APIVersions.Has (print . "/MutatingAdmissionPolicy") | ternary . $served -}}
{{- end -}}
{{ $served }}
{{- end -}}

{{/* The command that checks the broker pods before they get the sidecar. */}}
{{- define "kraftside.preflightCommand" -}}
kraftside preflight --pull -n {{ .Release.Namespace }} --flavour {{ .Values.flavour }}{{ if eq .Values.flavour "custom" }} --container {{ .Values.custom.container }} --selector {{ include "kraftside.labelSelector" .Values.custom.labels }}{{ else }} --cluster {{ .Values.cluster }}{{ end }}
{{- end -}}

{{/* The label on the pod copies that `kraftside preflight` tests. Brokers never have it. A disabled policy applies
only to pods with this label. */}}
{{- define "kraftside.preflightLabel" -}}
kraftside.io/preflight: "true"
{{- end -}}

{{/* Formats labels as a command-line selector. */}}
{{- define "kraftside.labelSelector" -}}
{{- $all := list -}}
{{- range $key, $value := . -}}
{{- $all = append $all (printf "%s=%s" $key $value) -}}
{{- end -}}
{{- join "," $all -}}
{{- end -}}

{{/* CPU and memory requests and limits, and the maximum store size. docs/cost.md explains the numbers. */}}
{{- define "kraftside.size" -}}
{{- if eq .Values.size "s" -}}
requests: {cpu: 20m, memory: 96Mi}
limits: {cpu: 250m, memory: 192Mi}
storeBytes: 256MiB
{{- else if eq .Values.size "m" -}}
requests: {cpu: 50m, memory: 160Mi}
limits: {cpu: 500m, memory: 384Mi}
storeBytes: 512MiB
{{- else -}}
requests: {cpu: 300m, memory: 384Mi}
limits: {cpu: "1", memory: 1Gi}
storeBytes: 512MiB
{{- end -}}
{{- end -}}

{{/* The Go runtime's share of a memory limit: five sixths. The rest is for memory that Go does not manage. */}}
{{- define "kraftside.goMemory" -}}
{{ div (mul (include "kraftside.mebibytes" .) 5) 6 }}MiB
{{- end -}}

{{/* Converts a size to MiB. The size is in bytes, or has a Kubernetes unit (Gi) or a kraftside unit (GiB, gb). */}}
{{- define "kraftside.mebibytes" -}}
{{- $text := kindIs "string" . | ternary . (int64 . | toString) -}}
{{- $number := regexFind "^[0-9]+" $text | int64 -}}
{{- $unit := regexFind "[A-Za-z]" $text | lower -}}
{{- $bytes := get (dict "" 1 "b" 1 "k" 1024 "m" 1048576 "g" 1073741824 "t" 1099511627776) $unit -}}
{{ div (mul $number $bytes) 1048576 }}
{{- end -}}

{{/* Converts a CPU quantity, such as 50m or 0.5, to millicores. */}}
{{- define "kraftside.millicores" -}}
{{ hasSuffix "m" . | ternary (trimSuffix "m" . | float64) (mulf (float64 .) 1000) | int64 }}
{{- end -}}

{{/* The scrape settings of a PodMonitor or ServiceMonitor endpoint. Takes a dict with the root context and the
monitor's values. A tlsConfig also selects https, because http.tls may be set through extraEnv. */}}
{{- define "kraftside.scrape" -}}
interval: {{ .monitor.interval }}
{{- if or .monitor.tlsConfig (get (((.root.Values.config).http).tls | default dict) "cert-file") }}
scheme: https
{{- end }}
{{- with .monitor.tlsConfig }}
tlsConfig:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .monitor.relabelings }}
relabelings:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .monitor.metricRelabelings }}
metricRelabelings:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}

{{/*
Relabeling rules that select the sidecars of hostNetwork brokers, as a YAML list. The policy declares no ports for them,
so Prometheus discovers a target without a port. The rules add the port to the pod's IPv4 or IPv6 address.
*/}}
{{- define "kraftside.hostNetworkTargets" -}}
- {action: keep, sourceLabels: [__meta_kubernetes_pod_container_name, __meta_kubernetes_pod_container_port_number], regex: "kraftside;"}
- {action: replace, sourceLabels: [__meta_kubernetes_pod_ip], regex: "([^:]+)", targetLabel: __address__, replacement: "$1:{{ .Values.ports.http }}"}
- {action: replace, sourceLabels: [__meta_kubernetes_pod_ip], regex: "(.*:.*)", targetLabel: __address__, replacement: "[$1]:{{ .Values.ports.http }}"}
{{- end -}}
