{{/* Renders nothing. Fails the installation if it cannot work. */}}
{{- include "kraftside.validate" . -}}
{{- $v := .Values -}}
{{- if and $v.monitoring.podMonitor.enabled $v.monitoring.serviceMonitor.enabled }}
{{- fail "monitoring.podMonitor and monitoring.serviceMonitor are both enabled, so Prometheus would scrape every sidecar twice: enable only one" }}
{{- end }}
{{- if and $v.monitoring.serviceMonitor.enabled (ne $v.injection.mode "none") (semverCompare "<1.33-0" .Capabilities.KubeVersion.Version) }}
{{- fail "monitoring.serviceMonitor cannot discover sidecars before Kubernetes 1.33, because Services do not resolve the named ports of native sidecars: use monitoring.podMonitor" }}
{{- end }}
{{- if and $v.networkPolicy.adminFrom (not $v.ports.admin) }}
{{- fail "networkPolicy.adminFrom is set, but the Admin API endpoint is disabled because ports.admin is 0" }}
{{- end }}
