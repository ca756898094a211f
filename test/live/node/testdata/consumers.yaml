# The workloads of test/podfaults. The containers run the machine's own Python or Java. This is a Go template.
{{- define "mounts" }}
          volumeMounts:
            - {name: usr, mountPath: /usr, readOnly: true}
            - {name: runtime, mountPath: /opt, readOnly: true}
            - {name: scratch, mountPath: /scratch}
{{- end }}
{{- define "container" }}
        - name: {{ . }}
          image: registry.example.com/billing:2.3
          resources: {limits: {memory: 96Mi}, requests: {cpu: 10m}}
{{- template "mounts" }}
{{- end }}
{{- define "proxy" }}
{{- template "container" . }}
          command: [/usr/bin/env, LD_LIBRARY_PATH=/opt/python/lib, /opt/python/bin/python3, /app/proxy.py]
{{- end }}
{{- define "pod" }}
    metadata: {labels: {app: {{ .Group }}}}
{{- template "spec" . }}
{{- end }}
{{- define "spec" }}
    spec:
      tolerations:
        - {key: {{ if .FleesTaint }}none{{ else }}maintenance{{ end }}, operator: Exists}
      {{- if .OnSpareNode }}
        - {key: spare, operator: Exists}
      affinity:
        nodeAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - {weight: 100, preference: {matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [spare]}]}}
      {{- end }}
      {{- if .HasPodLimit }}
      resources: {limits: {memory: 96Mi}}
      {{- end }}
      hostNetwork: {{ eq .Network "host" }}
      restartPolicy: {{ if eq .Kind "CronJob" }}Never{{ else }}Always{{ end }}
      volumes:
        - {name: usr, hostPath: {path: /usr}}
        - {name: runtime, hostPath: {path: /run/runtime}}
        - {name: scratch, emptyDir: {sizeLimit: 1Mi}}
{{- with .NativeSidecar }}
      initContainers:
{{- template "proxy" . }}
          restartPolicy: Always
{{- end }}
      containers:
        - name: consumer
          image: registry.example.com/billing:2.3
          {{- if .IsJava }}
          command: [/opt/java/bin/java, -Xmx48m, -XX:+UseSerialGC, -XX:TieredStopAtLevel=1, -Dlog4j2.level=INFO, -cp, "/app:/opt/jars/*", ShopConsumer]
          resources: {limits: {memory: 256Mi}, requests: {cpu: 10m}}
          resizePolicy: [{resourceName: memory, restartPolicy: RestartContainer}]
          {{- else if not .HasPodLimit }}
          resources: {limits: {memory: 96Mi}, requests: {cpu: 10m}}
          {{- end }}
{{- template "mounts" }}
          envFrom: [{configMapRef: {name: {{ .Group }}}}]
          {{- if eq .Link "env" }}
          env: [{name: GROUP_ID, value: {{ .Group }}}]
          {{- else if eq .Link "args" }}
          args: [--group={{ .Group }}]
          {{- end }}
          {{- if .Liveness }}
          livenessProbe: {httpGet: {path: /healthz, port: 8080}, initialDelaySeconds: 20, periodSeconds: 5, timeoutSeconds: 5}
          {{- end }}
          {{- if .Readiness }}
          readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 5}
          {{- else if .HTTPReadiness }}
          readinessProbe: {httpGet: {path: /healthz, port: 8080}, periodSeconds: 5, timeoutSeconds: 5}
          {{- end }}
{{- with .Sidecar }}
{{- template "proxy" . }}
{{- end }}
{{- if .Second }}
{{- template "container" "second" }}
          envFrom: [{configMapRef: {name: {{ .Group }}}}]
          env: [{name: GROUP_ID, value: {{ .Second }}}]
{{- end }}
{{- end }}
{{- range . }}
{{- if ne .Kind "shared" }}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: {{ .Group }}}
data:
  {{- if eq .Network "mesh" }}
  BOOTSTRAP: 127.0.0.1:9095
  {{- else }}
  BOOTSTRAP: 10.244.0.1:{{ if eq .Network "nodePort" }}30092{{ else }}9092{{ end }}
  {{- end }}
  {{- if .IsBusy }}
  LOGS_REQUESTS: "1"
  {{- end }}
  {{- if ne .Link "args" }}
  GROUP_ID: {{ .Group }}
  {{- end }}
  {{- with .Topic }}
  TOPIC: {{ . }}
  {{- end }}
  {{- with .Protocol }}
  GROUP_PROTOCOL: {{ . }}
  {{- end }}
  {{- if .Authenticates }}
  AUTHENTICATES: "1"
  {{- end }}
  {{- if or .Liveness .Readiness .HTTPReadiness }}
  HEALTH_PORT: "8080"
  {{- end }}
  {{- if eq .Kind "CronJob" }}
  RUN_SECONDS: "30"
  {{- end }}
  {{- if .IgnoresTerm }}
  IGNORES_TERM: "1"
  {{- end }}
  {{- if eq .Link "clientID" }}
  POD_NAME_AS: client.id
  {{- else if eq .Link "instanceID" }}
  POD_NAME_AS: group.instance.id
  {{- end }}
{{- if .UsesKEDA }}
---
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata: {name: {{ .Group }}}
spec:
  scaleTargetRef: {name: {{ .Group }}}
  minReplicaCount: 1
  maxReplicaCount: 2
  triggers: [{type: kafka, metadata: {bootstrapServers: "10.244.0.1:9092", consumerGroup: {{ .Group }}, topic: {{ .Group }}}}]
{{- end }}
{{- if .LendsTemplate }}
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: {{ .Group }}}
spec:
  replicas: 1
  workloadRef: {apiVersion: apps/v1, kind: Deployment, name: {{ .Group }}}
  strategy: {canary: {maxSurge: 0, maxUnavailable: 1}}
{{- end }}
{{- if eq .Kind "StrimziPodSet" }}
---
{apiVersion: core.strimzi.io/v1beta2, kind: StrimziPodSet, metadata: {name: {{ .Group }}}}
{{- $case := . }}
{{- range .Replicas }}
---
    apiVersion: v1
    kind: Pod
    metadata: {name: {{ $case.Group }}-{{ . }}, labels: {app: {{ $case.Group }}}}
{{- template "spec" $case }}
{{- end }}
{{- continue }}
{{- end }}
---
apiVersion: {{ if eq .Kind "CronJob" }}batch/v1{{ else if eq .Kind "Rollout" }}argoproj.io/v1alpha1{{ else }}apps/v1{{ end }}
kind: {{ or .Kind "Deployment" }}
metadata:
  name: {{ .Group }}
  {{- if eq .Link "annotation" }}
  annotations: {kraftside.io/groups: {{ .Group }}}
  {{- end }}
spec:
{{- if eq .Kind "CronJob" }}
 # Each level takes one space, to fit the pod's indentation.
 schedule: "* * * * *"
 concurrencyPolicy: Forbid
 jobTemplate:
  spec:
   template:
{{- template "pod" . }}
{{- else }}
  replicas: {{ if .LendsTemplate }}0{{ else }}{{ or .Replicas 1 }}{{ end }}
  selector: {matchLabels: {app: {{ .Group }}}}
  {{- if .Recreate }}
  strategy: {type: Recreate}
  {{- else if eq .Kind "Rollout" }}
  strategy: {canary: {}}
  {{- end }}
  template:
{{- template "pod" . }}
{{- end }}
{{- end }}
{{- end }}
