{{/*
The container, as YAML. Takes a dict with the root context and the target:

  policy      a literal in the policy, where pod-dependent values are expressions (see kraftside.cel)
  snippet     part of a pod template that another tool manages
  standalone  part of the chart's own pod
*/}}
{{- define "kraftside.container" -}}
{{- $v := .root.Values -}}
{{- $flavour := fromYaml (include "kraftside.flavour" .root) -}}
{{- $beside := ne .target "standalone" -}}
{{- $dir := and $beside (eq $v.source "dir") -}}
{{- $resources := fromYaml (include "kraftside.resources" .) -}}
name: kraftside
image: {{ include "kraftside.image" .root }}
imagePullPolicy: {{ $v.image.pullPolicy }}
args: [run, --follow-config, --config=/etc/kraftside/kraftside.yaml]
{{- if $beside }}
restartPolicy: Always
{{- end }}
env:
  - {name: GOMEMLIMIT, value: {{ include "kraftside.goMemory" $resources.limits.memory }}}
{{- if and (eq .target "snippet") $v.injection.bestEffort }}
{{ include "kraftside.bestEffortEnv" $resources.limits.memory | indent 2 }}
{{- $resources = dict "requests" (omit $resources.requests "cpu" "memory") }}
{{- end }}
  - {name: KRAFTSIDE_HTTP_LISTEN, value: ":{{ $v.ports.http }}"}
{{- /* Running pods follow the ConfigMap, but may not have this Secret mounted. */}}
{{- with include "kraftside.generatedToken" .root }}
  - {name: KRAFTSIDE_HTTP_TOKEN_FILE, value: /etc/kraftside-secrets/{{ . }}/token}
{{- end }}
{{- /* A log directory records the ID of its node. */}}
{{- if and (eq .target "policy") (not $dir) }}
  - {name: KRAFTSIDE_NODE_ID, value: "cel:variables.nodeId"}
{{- else if and (eq .target "snippet") (not $dir) }}
  - {name: KRAFTSIDE_NODE_ID, valueFrom: {fieldRef: {fieldPath: "metadata.labels['{{ $flavour.nodeIdLabel | default "apps.kubernetes.io/pod-index" }}']"}}}
{{- end }}
{{- if $dir }}
  - {name: KRAFTSIDE_METADATA_DIR, value: {{ ternary "cel:variables.logDirs[0]" (print $flavour.dataPath $flavour.logDirectory) (eq .target "policy") | quote }}}
  - {name: KRAFTSIDE_OFFSETS_DIRS, value: {{ ternary "cel:variables.logDirs.join(',')" (print $flavour.dataPath $flavour.logDirectory) (eq .target "policy") | quote }}}
{{- end }}
{{- with $v.extraEnv }}
{{ $beside | ternary (include "kraftside.optionalKeys" .) (toYaml .) | indent 2 }}
{{- end }}
ports:
  - {name: ks-http, containerPort: {{ $v.ports.http }}, protocol: TCP}
{{- if $v.ports.admin }}
  - {name: ks-admin, containerPort: {{ $v.ports.admin }}, protocol: TCP}
{{- end }}
resources:
{{ toYaml $resources | indent 2 }}
securityContext:
  allowPrivilegeEscalation: false
  capabilities: {drop: [ALL]}
  readOnlyRootFilesystem: true
{{- $own := include "kraftside.ownUser" (dict "flavour" $flavour "runAsUser" $v.runAsUser) }}
  runAsNonRoot: {{ eq .target "policy" | ternary "cel:!variables.root" (or (eq .target "standalone") (ne $own "0")) }}
{{- if and (eq .target "snippet") $own }}
  runAsUser: {{ $own }}
{{- end }}
  seccompProfile: {type: RuntimeDefault}
volumeMounts:
  - {name: kraftside-config, mountPath: /etc/kraftside, readOnly: true}
{{- range $i, $name := fromYamlArray (include "kraftside.secrets" .root) }}
  - {name: kraftside-secret-{{ $i }}, mountPath: /etc/kraftside-secrets/{{ $name }}, readOnly: true}
{{- end }}
{{- if and $beside (eq $v.state.kind "volume") }}
  - name: {{ $v.state.volume }}
    mountPath: /var/lib/kraftside
{{- with $v.state.subPath }}
    subPath: {{ . }}
{{- end }}
{{- else }}
  - {name: kraftside-state, mountPath: /var/lib/kraftside}
{{- end }}
{{- with $v.extraVolumeMounts }}
{{ toYaml . | indent 2 }}
{{- end }}
{{- if and $dir (eq .target "snippet") }}
  - {name: {{ $flavour.dataVolume }}, mountPath: {{ $flavour.dataPath }}, {{ with $flavour.dataSubPath }}subPath: {{ . | quote }}, {{ end }}readOnly: true}
{{- end }}
{{- end -}}

{{/*
The volumes that hold the container's files, as a YAML list. Takes a dict with the root context and the target. The pod
starts even if the ConfigMap or the Secrets are missing: the container reports them, and the broker does not wait.
*/}}
{{- define "kraftside.fileVolumes" -}}
- name: kraftside-config
  configMap: {name: {{ include "kraftside.configName" . }}, optional: true}
{{- range $i, $name := fromYamlArray (include "kraftside.secrets" .root) }}
- name: kraftside-secret-{{ $i }}
  secret: {secretName: {{ $name }}, optional: true}
{{- end }}
{{- end -}}

{{/*
Marks the ConfigMaps, Secrets and files in a YAML list of environment variables as optional. Otherwise a missing one
would keep the kubelet from starting the pod, and block the broker.
*/}}
{{- define "kraftside.optionalKeys" -}}
{{- $all := deepCopy . -}}
{{- range $all -}}
{{- $from := .valueFrom | default dict -}}
{{- range $kind := list "configMapKeyRef" "secretKeyRef" "fileKeyRef" -}}
{{- with get $from $kind }}{{ $_ := set . "optional" true }}{{ end -}}
{{- end -}}
{{- end -}}
{{ toYaml $all }}
{{- end -}}

{{/* Marks the ConfigMaps and Secrets in a list of volumes as optional, so that a missing one cannot block the
broker. */}}
{{- define "kraftside.optionalVolumes" -}}
{{- $all := deepCopy . -}}
{{- range $all -}}
{{- range $source := append ((.projected | default dict).sources | default list) . -}}
{{- range $kind := list "configMap" "secret" "clusterTrustBundle" -}}
{{- with get $source $kind }}{{ $_ := set . "optional" true }}{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{ toYaml $all }}
{{- end -}}

{{/* The volumes that must be added to the pod for the container, as a YAML list. */}}
{{- define "kraftside.volumes" -}}
{{- $state := .Values.state -}}
{{ include "kraftside.fileVolumes" (dict "root" . "target" "policy") }}
{{- if eq $state.kind "claims" }}
- {{ printf "cel:variables.pod in %s ? %s : %s" (toJson $state.pods)
  (include "kraftside.cel" (dict "value" (dict "name" "kraftside-state" "persistentVolumeClaim" (dict "claimName" (printf "cel:'%s' + variables.pod" (include "kraftside.claimPrefix" .))))))
  (include "kraftside.cel" (dict "value" (dict "name" "kraftside-state" "emptyDir" dict))) | toJson }}
{{- else if eq $state.kind "emptyDir" }}
- name: kraftside-state
  emptyDir: {}
{{- else if eq $state.kind "claim" }}
- name: kraftside-state
  ephemeral:
    volumeClaimTemplate:
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ $state.size }}}}
{{- with $state.storageClass }}
        storageClassName: {{ . }}
{{- end }}
{{- end }}
{{- with .Values.extraVolumes }}
{{ include "kraftside.optionalVolumes" . }}
{{- end }}
{{- end -}}

{{/* The name prefix of the per-broker volume claims. The pod name is appended to it. */}}
{{- define "kraftside.claimPrefix" -}}
{{ include "kraftside.fullname" . }}-
{{- end -}}

{{/*
The size preset, overridden by each amount under resources. A request from the preset is lowered to a limit that the
user has set below it.
*/}}
{{- define "kraftside.amounts" -}}
{{- $given := .Values.resources | default dict -}}
{{- $all := mergeOverwrite (pick (fromYaml (include "kraftside.size" .)) "requests" "limits") (deepCopy $given) -}}
{{- range $name, $unit := dict "cpu" "kraftside.millicores" "memory" "kraftside.mebibytes" -}}
{{- /* --set and YAML turn a whole number of CPUs into a number, and the merge skips a 0. */ -}}
{{- range $kind, $amounts := $given }}{{ if hasKey ($amounts | default dict) $name }}{{ $_ := set (get $all $kind) $name (toString (get $amounts $name)) }}{{ end }}{{ end -}}
{{- $exceeds := gt (int (include $unit (get $all.requests $name))) (int (include $unit (get $all.limits $name))) -}}
{{- if and $exceeds (not (hasKey ($given.requests | default dict) $name)) -}}
{{- $_ := set $all.requests $name (get $all.limits $name) -}}
{{- end -}}
{{- end -}}
{{ toYaml $all }}
{{- end -}}

{{/*
The environment variable that takes the place of the limits in a BestEffort pod, as a YAML list. A request or a limit would
make the pod Burstable, which outranks BestEffort controllers for CPU time. Takes the memory limit.
*/}}
{{- define "kraftside.bestEffortEnv" -}}
- {name: SIDECAR_MEMORY_LIMIT, value: {{ include "kraftside.mebibytes" . }}MiB}
{{- end -}}

{{/*
Resource requests and limits. A store on an emptyDir uses the node's disk, which is requested but not limited, because
the kubelet evicts the whole pod when a limit is exceeded. The policy handles brokers that have such a limit. Takes the
same dict as kraftside.container.
*/}}
{{- define "kraftside.resources" -}}
{{- $v := .root.Values -}}
{{- $resources := fromYaml (include "kraftside.amounts" .root) -}}
{{- $_ := set $resources "limits" (omit $resources.limits "ephemeral-storage") -}}
{{- if eq .target "standalone" | ternary (not $v.standalone.storage) (has $v.state.kind (list "emptyDir" "claims")) -}}
{{- $_ := set $resources.requests "ephemeral-storage" (index $resources.requests "ephemeral-storage" | default (include "kraftside.disk" .root)) -}}
{{- end -}}
{{ toYaml $resources }}
{{- end -}}

{{/* The disk space that the store may use: twice its size, which leaves room for a snapshot download and for logs. */}}
{{- define "kraftside.disk" -}}
{{- $config := fromYaml (include "kraftside.config" (dict "root" . "target" "policy")) -}}
{{ mul 2 (include "kraftside.mebibytes" (index $config.store "max-bytes")) }}Mi
{{- end -}}
