metadata:
  annotations:
    kraftside.io/injected: 0.7.0
  labels:
    strimzi.io/broker-role: "true"
    strimzi.io/cluster: prod
    strimzi.io/pool-name: pool-a
  name: prod-pool-a-12
  namespace: kafka
spec:
  containers:
  - image: strimzi/kafka
    name: kafka
    resources:
      limits:
        cpu: "2"
        memory: 8Gi
      requests:
        cpu: "2"
        memory: 8Gi
    volumeMounts:
    - mountPath: /var/lib/kafka/data-0
      name: data-0
    - mountPath: /var/lib/kafka/data-1
      name: data-1
    - mountPath: /tmp
      name: strimzi-tmp
  initContainers:
  - args:
    - run
    - --follow-config
    - --config=/etc/kraftside/kraftside.yaml
    env:
    - name: GOMEMLIMIT
      value: 320MiB
    - name: KRAFTSIDE_HTTP_LISTEN
      value: :9464
    - name: KRAFTSIDE_HTTP_TOKEN_FILE
      value: /etc/kraftside-secrets/ks-kraftside-peers/token
    - name: KRAFTSIDE_METADATA_DIR
      value: /var/lib/kafka/data-0/kafka-log12
    - name: KRAFTSIDE_OFFSETS_DIRS
      value: /var/lib/kafka/data-0/kafka-log12,/var/lib/kafka/data-1/kafka-log12
    image: registry.example.com/kraftside:0.7.0
    imagePullPolicy: IfNotPresent
    name: kraftside
    ports:
    - containerPort: 9464
      name: ks-http
      protocol: TCP
    - containerPort: 9192
      name: ks-admin
      protocol: TCP
    resources:
      limits:
        cpu: 500m
        memory: 384Mi
      requests:
        cpu: 500m
        ephemeral-storage: 1Gi
        memory: 384Mi
    restartPolicy: Always
    securityContext:
      allowPrivilegeEscalation: false
      capabilities:
        drop:
        - ALL
      readOnlyRootFilesystem: true
      runAsNonRoot: true
      runAsUser: 1001
      seccompProfile:
        type: RuntimeDefault
    volumeMounts:
    - mountPath: /etc/kraftside
      name: kraftside-config
      readOnly: true
    - mountPath: /etc/kraftside-secrets/ks-kraftside-peers
      name: kraftside-secret-0
      readOnly: true
    - mountPath: /var/lib/kraftside
      name: kraftside-state
    - mountPath: /var/lib/kafka/data-0
      name: data-0
      readOnly: true
    - mountPath: /var/lib/kafka/data-1
      name: data-1
      readOnly: true
  securityContext:
    fsGroup: 0
  volumes:
  - name: data-0
    persistentVolumeClaim:
      claimName: data-0-prod-pool-a-12
  - name: data-1
    persistentVolumeClaim:
      claimName: data-1-prod-pool-a-12
  - emptyDir:
      medium: Memory
      sizeLimit: 5Mi
    name: strimzi-tmp
  - configMap:
      name: ks-kraftside
      optional: true
    name: kraftside-config
  - name: kraftside-secret-0
    secret:
      optional: true
      secretName: ks-kraftside-peers
  - emptyDir: {}
    name: kraftside-state
status: {}
