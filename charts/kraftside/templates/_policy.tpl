{{/*
The policy spec, shared by the Kubernetes MutatingAdmissionPolicy and the Kyverno MutatingPolicy. It uses a JSON patch
because an apply configuration cannot set lists such as the arguments.
*/}}
{{- define "kraftside.policySpec" -}}
{{- $v := .Values -}}
{{- $flavour := fromYaml (include "kraftside.flavour" .) -}}
{{- $container := fromYaml (include "kraftside.container" (dict "root" . "target" "policy")) -}}
{{- $limits := $container.resources.limits -}}
{{- $resources := $container.resources -}}
{{- $given := $v.resources | default dict -}}
{{- $givenRequests := $given.requests | default dict -}}
{{- $followsCPURequest := not (hasKey $givenRequests "cpu") -}}
{{- $followsBestEffort := and $followsCPURequest (not (hasKey $givenRequests "memory")) (not (hasKey ($given.limits | default dict) "cpu")) -}}
{{- $diskLimit := dig "limits" "ephemeral-storage" "" $given | default (include "kraftside.disk" .) -}}
{{- $_ := set $container "resources" (printf "cel:variables.guaranteed ? %s : %s"
  (include "kraftside.cel" (dict "value" (dict "requests" (merge (dict) $limits $resources.requests) "limits" $limits)))
  (include "kraftside.cel" (dict "value" $resources))) -}}
{{- $volumes := fromYamlArray (include "kraftside.volumes" .) -}}
{{- $own := list "kraftside-state" -}}
{{- range $volumes }}{{ if kindIs "map" . }}{{ $own = append $own .name }}{{ end }}{{ end -}}
{{- $others := list -}}
{{- range $container.volumeMounts }}{{ if not (has .name $own) }}{{ $others = append $others .name }}{{ end }}{{ end -}}
{{- if eq $v.source "dir" -}}
{{- $_ := set $container "env" (printf "cel:%s + variables.pathEnv.map(e, dyn(e))" (include "kraftside.cel" (dict "value" $container.env))) -}}
{{- $_ := set $container "volumeMounts" (printf "cel:%s + variables.dataMounts.map(m, has(m.subPathExpr) ? dyn(%s) : dyn(%s))"
  (include "kraftside.cel" (dict "value" $container.volumeMounts))
  (include "kraftside.cel" (dict "value" (dict "name" "cel:m.name" "mountPath" "cel:m.mountPath" "subPathExpr" "cel:m.subPathExpr" "readOnly" true)))
  (include "kraftside.cel" (dict "value" (dict "name" "cel:m.name" "mountPath" "cel:m.mountPath" "subPath" "cel:has(m.subPath) ? m.subPath : ''" "readOnly" true)))) -}}
{{- end -}}
failurePolicy: Ignore
reinvocationPolicy: IfNeeded
matchConstraints:
  matchPolicy: Equivalent
  namespaceSelector:
    matchLabels:
      kubernetes.io/metadata.name: {{ .Release.Namespace }}
  objectSelector:
    matchLabels:
      {{- toYaml $flavour.labels | nindent 8 }}
{{- if and (eq $v.injection.mode "kyverno") (not $v.injection.enabled) }}
        {{- include "kraftside.preflightLabel" . | nindent 8 }}
{{- end }}
  resourceRules:
    - apiGroups: [""]
      apiVersions: [v1]
      operations: [CREATE]
      resources: [pods]
matchConditions:
  - name: not-opted-out
    expression: "!has(object.metadata.annotations) || !('kraftside.io/inject' in object.metadata.annotations) || object.metadata.annotations['kraftside.io/inject'] != 'false'"
  - name: not-there-yet
    expression: "!has(object.spec.initContainers) || !object.spec.initContainers.exists(c, c.name == 'kraftside')"
  {{- /* Bitnami's controller pods have the same labels as its brokers. The Bitnami and Apache images read the roles from
an environment variable. */}}
  - name: is-a-broker
    expression: "object.spec.containers.exists(c, c.name == '{{ $flavour.container }}' && (!has(c.env) || !c.env.exists(e, e.name.endsWith('PROCESS_ROLES') && has(e.value) && e.value == 'controller')))"
  {{- /* The API server would reject a pod with a missing or duplicate volume, and the broker would not start. */}}
  - name: takes-the-volumes
    expression: "{{ range $others }}has(object.spec.volumes) && object.spec.volumes.exists(v, v.name == '{{ . }}') && {{ end }}(!has(object.spec.volumes) || !object.spec.volumes.exists(v, v.name in {{ $own | uniq | toJson | replace "\"" "'" }}))"
variables:
  - name: pod
    expression: "object.metadata.name.replace('kraftside-preflight-', '')"
  - name: broker
    expression: "object.spec.containers.filter(c, c.name == '{{ $flavour.container }}')[0]"
  - name: containers
    expression: "object.spec.containers + (has(object.spec.initContainers) ? object.spec.initContainers : [])"
  {{- /* As in the kubelet, only CPU and memory count, and "1024Mi" equals "1Gi". */}}
  - name: guaranteed
    expression: "variables.containers.all(c, has(c.resources) && has(c.resources.limits) && has(c.resources.requests) && ['cpu', 'memory'].all(r, r in c.resources.limits && r in c.resources.requests && quantity(c.resources.limits[r]).compareTo(quantity(c.resources.requests[r])) == 0))"
  {{- /* CPU time is shared in proportion to requests, so any request outweighs a broker that has none. */}}
  - name: noCPURequest
    expression: "!variables.broker.?resources.?requests.?cpu.hasValue() || !quantity(variables.broker.resources.requests.cpu).isGreaterThan(quantity('0'))"
  - name: bestEffort
    expression: "!has(object.spec.resources) && !variables.containers.exists(c, has(c.resources) && ['cpu', 'memory'].exists(r, has(c.resources.requests) && r in c.resources.requests && quantity(c.resources.requests[r]).isGreaterThan(quantity('0')) || has(c.resources.limits) && r in c.resources.limits && quantity(c.resources.limits[r]).isGreaterThan(quantity('0'))))"
  {{- /* The kubelet evicts a pod that exceeds the sum of these limits, whichever container wrote the data. A sum that
excludes the sidecar would leave no room for the store. */}}
  - name: diskIsLimited
    expression: "variables.containers.exists(c, has(c.resources) && has(c.resources.limits) && 'ephemeral-storage' in c.resources.limits)"
  {{- /* A pod with pod-level resources is rejected if its containers request more in total. */}}
  - name: sharesResources
    expression: "has(object.spec.resources) && has(object.spec.resources.requests)"
  - name: nodeId
    expression: {{ include "kraftside.nodeId" $flavour | quote }}
  - name: env
    expression: "has(variables.broker.env) ? variables.broker.env : []"
  {{- /* The kubelet does not create a container whose subPathExpr uses an undefined variable, which would block the
broker. If the variable is not available, the mount is omitted. */}}
  - name: dataMounts
    expression: "has(variables.broker.volumeMounts) ? variables.broker.volumeMounts.filter(m, m.mountPath.startsWith('{{ $flavour.dataPrefix }}') && (!has(m.subPathExpr) || m.subPathExpr.split('$(').all(p, !p.contains(')') || variables.env.exists(e, p.startsWith(e.name + ')') && (!has(e.value) || !e.value.contains('$(')))))) : []"
  - name: pathEnv
    expression: "variables.env.filter(e, variables.dataMounts.exists(m, has(m.subPathExpr) && m.subPathExpr.contains('$(' + e.name + ')')))"
  - name: logDirs
    expression: "variables.dataMounts.map(m, m.mountPath + '{{ $flavour.logDirectory }}'.replace('NODE', variables.nodeId))"
  - name: user
    expression: {{ include "kraftside.user" (dict "flavour" $flavour "runAsUser" $v.runAsUser) | quote }}
  - name: root
    expression: "variables.user == [0] || size(variables.user) == 0 && has(object.spec.securityContext) && has(object.spec.securityContext.runAsUser) && object.spec.securityContext.runAsUser == 0"
  - name: place
    expression: "'/spec/initContainers/' + string(has(object.spec.initContainers) ? size(object.spec.initContainers) : 0)"
mutations:
  - patchType: JSONPatch
    jsonPatch:
      expression: |-
        (has(object.spec.volumes) ? [] : [JSONPatch{op: "add", path: "/spec/volumes", value: []}]) +
        (has(object.spec.initContainers) ? [] : [JSONPatch{op: "add", path: "/spec/initContainers", value: []}]) +
        (has(object.metadata.annotations) ? [] : [JSONPatch{op: "add", path: "/metadata/annotations", value: {}}]) +
        [
          {{- range $volumes }}
          JSONPatch{op: "add", path: "/spec/volumes/-", value: {{ include "kraftside.cel" (dict "value" .) }}},
          {{- end }}
          JSONPatch{op: "add", path: "/spec/initContainers/-", value: {{ include "kraftside.cel" (dict "value" $container) }}},
          JSONPatch{op: "add", path: "/metadata/annotations/" + jsonpatch.escapeKey("kraftside.io/injected"), value: {{ .Chart.Version | quote }}}
        ] +
        variables.user.map(u, JSONPatch{op: "add", path: variables.place + "/securityContext/runAsUser", value: u}) +
        {{- /* The container needs the broker's SELinux label to read the broker's files. */}}
        (has(variables.broker.securityContext) && has(variables.broker.securityContext.seLinuxOptions) ? [JSONPatch{op: "add", path: variables.place + "/securityContext/seLinuxOptions", value: variables.broker.securityContext.seLinuxOptions}] : []) +
        {{- /* With host networking, declared ports are host ports, and the scheduler would need a node where they are free. */}}
        (has(object.spec.hostNetwork) && object.spec.hostNetwork ? [JSONPatch{op: "remove", path: variables.place + "/ports"}] : []) +
        (variables.diskIsLimited ? [JSONPatch{op: "add", path: variables.place + "/resources/limits/ephemeral-storage", value: {{ toJson $diskLimit }}}] : []) +
        {{- if $followsCPURequest }}
        (variables.noCPURequest ? [JSONPatch{op: "add", path: variables.place + "/resources/requests/cpu", value: "0"}] : []) +
        {{- end }}
        {{- if $followsBestEffort }}
        (variables.bestEffort ? ['requests/cpu', 'requests/memory', 'limits/cpu', 'limits/memory'].map(r, JSONPatch{op: "remove", path: variables.place + "/resources/" + r}) + [
          {{- $variable := first (fromYamlArray (include "kraftside.bestEffortEnv" $limits.memory)) -}}
          JSONPatch{op: "add", path: variables.place + "/env/0", value: {{ include "kraftside.cel" (dict "value" $variable) }}}] : []) +
        {{- end }}
        (variables.sharesResources ? ['cpu', 'memory'].map(r, JSONPatch{op: "add", path: variables.place + "/resources/requests/" + r, value: "0"}) : [])
{{- end -}}
