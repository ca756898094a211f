# Three Kafka nodes with the labels, paths, UID and Services of Strimzi's brokers, and like its examples without requests.
# The container runs the machine's own Java. This is a Go template.
apiVersion: v1
kind: Service
metadata: {name: bootstrap}
spec: {clusterIP: 10.96.0.92, selector: {strimzi.io/cluster: prod}, ports: [{port: 9092}]}
---
apiVersion: v1
kind: Service
metadata: {name: brokers}
spec: {clusterIP: None, publishNotReadyAddresses: true, selector: {strimzi.io/cluster: prod}, ports: [{port: 9091}]}
{{- range $i, $dir := .DataDirs }}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: data-{{ $i }}}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  claimRef: {namespace: default, name: data-kafka-{{ $i }}}
  hostPath: {path: {{ $dir }}}
{{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: kafka}
spec:
  replicas: 3
  serviceName: brokers
  podManagementPolicy: Parallel
  updateStrategy: {type: OnDelete}
  selector: {matchLabels: {strimzi.io/cluster: prod}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
  template:
    metadata:
      labels: {strimzi.io/cluster: prod, strimzi.io/broker-role: "true"}
    spec:
      containers:
        - name: kafka
          image: localhost/base:1
          securityContext: {runAsUser: 1001}
          readinessProbe: {tcpSocket: {port: 9092}, periodSeconds: 1, timeoutSeconds: 5}
          env:
            - {name: ID, valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}}
          command:
            - /usr/bin/bash
            - -efc
            - |
              domain=brokers.default.svc.cluster.local
              cat >/tmp/server.properties <<END
              node.id=$ID
              process.roles=broker,controller
              log.dirs=/var/lib/kafka/data/kafka-log$ID
              listeners=CONTROLLER://:9090,REPLICATION-9091://:9091,PLAIN://:9092
              advertised.listeners=REPLICATION-9091://kafka-$ID.$domain:9091,PLAIN://kafka-$ID.$domain:9092
              listener.security.protocol.map=CONTROLLER:PLAINTEXT,REPLICATION-9091:PLAINTEXT,PLAIN:PLAINTEXT
              controller.listener.names=CONTROLLER
              inter.broker.listener.name=REPLICATION-9091
              controller.quorum.voters=0@kafka-0.$domain:9090,1@kafka-1.$domain:9090,2@kafka-2.$domain:9090
              controller.quorum.fetch.timeout.ms=6000
              offsets.topic.num.partitions=3
              log.cleaner.dedupe.buffer.size=2097152
              END
              java="{{ .Java }} -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Dsun.net.inetaddr.ttl=1"
              java+=" -Dsun.net.inetaddr.negative.ttl=1 {{ .LogOption }} -cp {{ .ClassPath }}"
              [ -d /var/lib/kafka/data/kafka-log$ID ] ||
                $java kafka.tools.StorageTool format -t {{ .ClusterID }} -c /tmp/server.properties
              exec $java kafka.Kafka /tmp/server.properties
          volumeMounts:
            - {name: data, mountPath: /var/lib/kafka/data}
{{- range $i, $dir := .HostDirs }}
            - {name: host-{{ $i }}, mountPath: {{ $dir }}, readOnly: true}
{{- end }}
      volumes:
{{- range $i, $dir := .HostDirs }}
        - {name: host-{{ $i }}, hostPath: {path: {{ $dir }}}}
{{- end }}
