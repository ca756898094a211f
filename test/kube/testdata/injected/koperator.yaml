metadata:
  annotations:
    kraftside.io/injected: 0.7.0
  labels:
    app: kafka
    brokerId: "0"
    isBrokerNode: "true"
    isControllerNode: "false"
    kafka_cr: prod
    processRoles: broker
  name: prod-0-x7k2p
  namespace: kafka
spec:
  containers:
  - image: ghcr.io/adobe/koperator/kafka
    name: kafka
    resources: {}
    volumeMounts:
    - mountPath: /kafka-logs
      name: kafka-data-0
  initContainers:
  - args:
    - run
    - --follow-config
    - --config=/etc/kraftside/kraftside.yaml
    env:
    - name: SIDECAR_MEMORY_LIMIT
      value: 192MiB
    - name: GOMEMLIMIT
      value: 160MiB
    - name: KRAFTSIDE_HTTP_LISTEN
      value: :9464
    - name: KRAFTSIDE_HTTP_TOKEN_FILE
      value: /etc/kraftside-secrets/ks-kraftside-peers/token
    - name: KRAFTSIDE_METADATA_DIR
      value: /kafka-logs/kafka
    - name: KRAFTSIDE_OFFSETS_DIRS
      value: /kafka-logs/kafka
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
      requests:
        ephemeral-storage: 512Mi
    restartPolicy: Always
    securityContext:
      allowPrivilegeEscalation: false
      capabilities:
        drop:
        - ALL
      readOnlyRootFilesystem: true
      runAsNonRoot: false
      runAsUser: 0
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
    - mountPath: /kafka-logs
      name: kafka-data-0
      readOnly: true
  volumes:
  - name: kafka-data-0
    persistentVolumeClaim:
      claimName: prod-0-storage-0-abcde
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
