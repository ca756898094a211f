{{/* Renders nothing. Fails with an explanation if the values are incompatible. */}}
{{- define "kraftside.validate" -}}
{{- $v := .Values -}}
{{- $injects := ne $v.injection.mode "none" -}}
{{- if and (not $injects) (not $v.standalone.enabled) }}
{{- fail "nothing to install: set injection.mode to policy, or standalone.enabled to true" }}
{{- end }}
{{- if and $injects (not $v.cluster) (ne $v.flavour "custom") }}
{{- fail "cluster is empty: set it to the name of the Kafka cluster whose brokers should get the sidecar" }}
{{- end }}
{{- if and $injects (eq $v.flavour "custom") (not $v.custom.labels) }}
{{- fail "custom.labels is empty: flavour=custom requires the labels of the broker pods" }}
{{- end }}
{{- if and (eq $v.injection.mode "snippet") (eq $v.flavour "strimzi") }}
{{- fail "injection.mode=snippet does not work with Strimzi, which does not support additional containers: use policy (Kubernetes 1.36 or later), kyverno, or standalone mode" }}
{{- end }}
{{- if and (eq $v.injection.mode "snippet") (eq $v.source "quorum") ($v.custom.nodeIdOffset) }}
{{- fail "injection.mode=snippet with source=quorum cannot add custom.nodeIdOffset to the pod ordinal: use source=dir, which reads the node ID from the log directory, or injection.mode=policy" }}
{{- end }}
{{- if and $injects (eq $v.state.kind "volume") (not $v.state.volume) }}
{{- fail "state.volume is empty: set it to the name of the broker pod volume that should store the state" }}
{{- end }}
{{- if and $injects (eq $v.state.kind "volume") (eq $v.flavour "custom") (not $v.custom.logDirectory) (or $v.state.subPath (eq $v.state.volume $v.custom.dataVolume)) }}
{{- fail "state.volume may put the state inside a log directory at the root of a volume, and Kafka does not start if a log directory contains an unknown subdirectory: use a dedicated volume, without state.subPath" }}
{{- end }}
{{- if and $injects (or $v.injection.enabled (eq $v.injection.mode "snippet")) (not $v.image.repository) }}
{{- fail "image.repository is empty: specify an image that your nodes can pull. A broker does not start until its sidecar has started, which requires the image. See docs/image.md for how to build one" }}
{{- end }}
{{- if and $v.image.repository (not (regexMatch "^([A-Za-z0-9.-]+(:[0-9]+)?/)?[a-z0-9]+([._-]+[a-z0-9]+)*(/[a-z0-9]+([._-]+[a-z0-9]+)*)*$" $v.image.repository)) }}
{{- fail (printf "invalid image.repository %s: expected REGISTRY/NAME in lowercase, without https:// or a tag (set the tag in image.tag)" (toJson $v.image.repository)) }}
{{- end }}
{{- if not (regexMatch "^([A-Za-z0-9_][A-Za-z0-9_.-]{0,127})?$" (toString $v.image.tag)) }}
{{- fail (printf "invalid image.tag %s: expected only letters, digits, underscores, periods and hyphens" (toJson $v.image.tag)) }}
{{- end }}
{{- with fromYaml (include "kraftside.amounts" .) }}
{{- if or (gt (int (include "kraftside.millicores" .requests.cpu)) (int (include "kraftside.millicores" .limits.cpu))) (gt (int (include "kraftside.mebibytes" .requests.memory)) (int (include "kraftside.mebibytes" .limits.memory))) }}
{{- fail "resources.requests exceed resources.limits: the API server would reject the broker pods" }}
{{- end }}
{{- if lt (int (include "kraftside.mebibytes" .limits.memory)) 32 }}
{{- fail (printf "resources.limits.memory is %s: the supervisor needs at least 32Mi to keep the container running, and a broker is not ready while its sidecar container is down" .limits.memory) }}
{{- end }}
{{- end }}
{{- range $name, $port := $v.ports }}
{{- range fromYamlArray (include "kraftside.bootstrap" $) }}
{{- if and $injects (hasSuffix (printf ":%d" (int $port)) .) }}
{{- fail (printf "ports.%s conflicts with a broker port: the sidecar starts first, so the broker could not bind to it" $name) }}
{{- end }}
{{- end }}
{{- end }}
{{- if and $v.ports.brokerLog (not $injects) }}
{{- fail "ports.brokerLog requires sidecar mode, because a broker sends its log to its own pod: with a standalone pod, use kraftside explain --broker-log" }}
{{- end }}
{{- if eq (int $v.ports.http) (int $v.ports.admin) }}
{{- fail "ports.http and ports.admin must be different" }}
{{- end }}
{{- if and (eq $v.state.kind "claims") (not $v.state.pods) }}
{{- fail "state.pods is empty: list the broker pods that should each get a volume claim" }}
{{- end }}
{{- if and (eq $v.state.kind "claims") (eq $v.injection.mode "snippet") }}
{{- fail "state.kind=claims requires injection.mode=policy or kyverno: with a snippet, use state.kind=volume and define the volume in the tool that creates the pods" }}
{{- end }}
{{- if and $injects $v.brokersNamespace (ne $v.brokersNamespace .Release.Namespace) }}
{{- fail (printf "the brokers are in namespace %s: install the chart there, because their pods cannot mount a ConfigMap from namespace %s" $v.brokersNamespace .Release.Namespace) }}
{{- end }}
{{- if and (eq $v.injection.mode "policy") (not (include "kraftside.policyAPI" .)) }}
{{- fail "injection.mode=policy requires Kubernetes 1.36 or later, or 1.34 with MutatingAdmissionPolicy enabled in admissionregistration.k8s.io/v1beta1; otherwise use snippet, kyverno or standalone mode. For helm template, add --api-versions admissionregistration.k8s.io/v1/MutatingAdmissionPolicy" }}
{{- end }}
{{- if and $injects (eq $v.source "quorum") (or (not $v.kafka.bootstrap) (not $v.kafka.controllers)) }}
{{- fail "source=quorum requires kafka.bootstrap and kafka.controllers" }}
{{- end }}
{{- if and $v.kafkaUser.enabled (ne $v.flavour "strimzi") }}
{{- fail "kafkaUser requires Strimzi: with other flavours, grant the principal the ACLs listed in docs/permissions.md" }}
{{- end }}
{{- if and $v.kafkaUser.enabled (eq $v.source "dir") (not $v.standalone.enabled) }}
{{- fail "kafkaUser is not needed to read the logs with source=dir: for the optional ACLs in docs/permissions.md, create your own KafkaUser" }}
{{- end }}
{{- if and $v.standalone.enabled (not $v.kafka.bootstrap) }}
{{- fail "standalone mode requires kafka.bootstrap: set it to the address of at least one broker" }}
{{- end }}
{{- $account := $v.standalone.serviceAccount | default dict }}
{{- if and $account.annotations (not $account.create) }}
{{- fail "standalone.serviceAccount.annotations requires standalone.serviceAccount.create: the chart does not modify an existing ServiceAccount" }}
{{- end }}
{{- if and (eq $v.injection.mode "kyverno") (not (.Capabilities.APIVersions.Has "policies.kyverno.io/v1/MutatingPolicy")) }}
{{- fail "injection.mode=kyverno requires Kyverno with MutatingPolicy in policies.kyverno.io/v1" }}
{{- end }}
{{- $notify := .Values.notify | default dict -}}
{{- range $name := list "alertmanager" "webhook" -}}
{{- if and (or (dig $name "urlKey" "" $notify) (dig $name "tokenKey" "" $notify)) (not $notify.secret) -}}
{{- fail (printf "notify.%s names a key in a Secret: set notify.secret to the Secret's name" $name) -}}
{{- end -}}
{{- end -}}
{{- if and (dig "alertmanager" "urls" list $notify) (dig "alertmanager" "urlKey" "" $notify) -}}
{{- fail "notify.alertmanager.urls and notify.alertmanager.urlKey are both set: remove one of them" -}}
{{- end -}}
{{- end -}}

{{/* Takes a dict with the networkPolicy values and the result of looking up the policies. */}}
{{- define "kraftside.requireLookup" -}}
{{- if and .networkPolicy.enabled (not (hasKey .policies "items")) -}}
{{- fail "networkPolicy.enabled could cut the brokers off from their clients, and the chart is rendered without access to the cluster, so it cannot check that. If other NetworkPolicies already select the broker pods for ingress, as Strimzi's do by default, set networkPolicy.brokersIsolated to true, and otherwise to false" -}}
{{- end -}}
{{- end -}}
