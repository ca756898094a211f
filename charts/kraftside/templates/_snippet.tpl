{{/*
The configuration that makes another tool add the container to its broker pods: Helm values, a pod overlay or a patch.
Comments in the output explain how to apply it.
*/}}
{{- define "kraftside.snippet" -}}
{{- $v := .Values -}}
{{- $flavour := fromYaml (include "kraftside.flavour" .) -}}
{{- $container := include "kraftside.container" (dict "root" . "target" "snippet") -}}
{{- $volumes := include "kraftside.volumes" . -}}
{{- if eq $v.flavour "bitnami" -}}
# Values for the Bitnami Kafka chart. By default, brokers are also controllers and are configured under `controller`.
# For broker-only pods, put both keys under `broker`.
# To try one broker first, also set updateStrategy.type to OnDelete there, and delete one pod after the upgrade.
controller:
  initContainers:
    - {{- $container | nindent 6 }}
  extraVolumes:
    {{- $volumes | nindent 4 }}
{{- else if eq $v.flavour "cfk" -}}
# Apply this ConfigMap, then reference it from the Kafka resource. The operator then rolls every broker:
#   kubectl annotate kafka -n {{ .Release.Namespace }} {{ $v.cluster }} platform.confluent.io/pod-overlay-configmap-name={{ $v.cluster }}-kraftside
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $v.cluster }}-kraftside
  namespace: {{ .Release.Namespace }}
data:
  pod-template.yaml: |
    spec:
      template:
        spec:
          initContainers:
            - {{- $container | nindent 14 }}
          volumes:
            {{- $volumes | nindent 12 }}
{{- else if eq $v.flavour "koperator" -}}
# Add this to your brokers' brokerConfigGroup ("default" here), not to the controllers' group. Each storageConfig is a
# volume named kafka-data-N at its mountPath. If you have more than one, add the others to the volume mounts and to
# KRAFTSIDE_OFFSETS_DIRS (comma-separated).
# To try one broker first, put both keys in that broker's brokerConfig instead.
spec:
  brokerConfigGroups:
    default:
      initContainers:
        - {{- $container | nindent 10 }}
      volumes:
        {{- $volumes | nindent 8 }}
{{- else -}}
# Pause rolling updates of the broker StatefulSet first, or this patch restarts every broker:
#   kubectl patch statefulset -n {{ .Release.Namespace }} NAME -p '{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}'
# Apply this patch, and restart one broker:
#   kubectl patch statefulset -n {{ .Release.Namespace }} NAME --patch-file FILE
#   kubectl delete pod -n {{ .Release.Namespace }} NAME-0
# Once that broker is Ready, roll the others. Skip this if the strategy was OnDelete before:
#   kubectl patch statefulset -n {{ .Release.Namespace }} NAME -p '{"spec":{"updateStrategy":{"type":"RollingUpdate"}}}'
spec:
  template:
    spec:
      initContainers:
        - {{- $container | nindent 10 }}
      volumes:
        {{- $volumes | nindent 8 }}
{{- end }}
{{- end -}}

{{/*
The command that checks whether the added container is still a native sidecar. Tools built for older Kubernetes versions
drop restartPolicy, and the broker would then wait forever for an init container that never exits.
*/}}
{{- define "kraftside.snippetCheck" -}}
{{- $flavour := fromYaml (include "kraftside.flavour" .) -}}
{{- $labels := list -}}
{{- range $k, $val := $flavour.labels }}{{ $labels = append $labels (printf "%s=%s" $k $val) }}{{ end -}}
kubectl get pods -n {{ .Release.Namespace }} -l {{ join "," $labels }} \
  -o custom-columns='POD:.metadata.name,RESTART:.spec.initContainers[?(@.name=="kraftside")].restartPolicy'
{{- end -}}
