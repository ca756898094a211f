{{- if .Values.kafkaUser.enabled -}}
{{- /* Strimzi has served v1 since 0.49, and only v1 since 1.0. */ -}}
{{- $has := .Capabilities.APIVersions -}}
{{- $old := and ($has.Has "kafka.strimzi.io/v1beta2/KafkaUser") (not ($has.Has "kafka.strimzi.io/v1/KafkaUser")) -}}
apiVersion: kafka.strimzi.io/{{ ternary "v1beta2" "v1" $old }}
kind: KafkaUser
metadata:
  name: {{ include "kraftside.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "kraftside.labels" . | nindent 4 }}
    strimzi.io/cluster: {{ .Values.cluster | quote }}
spec:
  authentication: {type: {{ .Values.kafkaUser.authentication }}}
  authorization:
    type: simple
    acls:
      {{- /* Without controllers, the metadata is polled, which requires Describe instead of ClusterAction. */}}
      {{- $polls := not .Values.kafka.controllers }}
      {{- if not $polls }}
      - resource: {type: cluster}
        operations: [ClusterAction]
      {{- end }}
      - resource: {type: topic, name: __consumer_offsets, patternType: literal}
        operations: [Read]
      {{- if or $polls .Values.kafkaUser.describe }}
      - resource: {type: cluster}
        operations: [Describe, DescribeConfigs]
      - resource: {type: topic, name: "*", patternType: literal}
        operations: [Describe{{ if $polls }}, DescribeConfigs{{ end }}]
      - resource: {type: group, name: "*", patternType: literal}
        operations: [Describe]
      {{- end }}
{{- end }}
