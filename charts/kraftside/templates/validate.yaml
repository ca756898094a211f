{{/* Renders nothing. Fails the installation if it cannot work. */}}
{{- include "kraftside.validate" . -}}
{{- $v := .Values -}}
{{- if and $v.monitoring.podMonitor.enabled $v.monitoring.serviceMonitor.enabled }}
{{- fail "monitoring.podMonitor and monitoring.serviceMonitor are both enabled, so Prometheus would scrape every sidecar twice: enable only one" }}
{{- end }}
{{- if and $v.monitoring.serviceMonitor.enabled (ne $v.injection.mode "none") (semverCompare "<1.33-0" .Capabilities.KubeVersion.Version) }}
{{- fail "monitoring.serviceMonitor cannot discover sidecars before Kubernetes 1.33, because Services do not resolve the named ports of native sidecars: use monitoring.podMonitor" }}
{{- end }}
{{- if and $v.networkPolicy.enabled (ne $v.injection.mode "none") (not (ternary (has $v.flavour (list "strimzi" "bitnami")) $v.networkPolicy.brokersIsolated (kindIs "invalid" $v.networkPolicy.brokersIsolated))) }}
{{- fail "networkPolicy.enabled would cut the brokers off from their clients: once a NetworkPolicy selects a pod, all traffic that no policy allows is denied. If other policies already select the broker pods for ingress, set networkPolicy.brokersIsolated to true" }}
{{- end }}
{{- if and $v.networkPolicy.adminFrom (not $v.ports.admin) }}
{{- fail "networkPolicy.adminFrom is set, but the Admin API endpoint is disabled because ports.admin is 0" }}
{{- end }}
