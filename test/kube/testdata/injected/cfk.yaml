metadata:
  annotations:
    kraftside.io/injected: 0.7.0
  labels:
    app: prod
    apps.kubernetes.io/pod-index: "2"
    platform.confluent.io/type: kafka
  name: prod-2
  namespace: kafka
spec:
  containers:
  - image: confluentinc/server
    name: kafka
    resources: {}
    volumeMounts:
    - mountPath: /mnt/data/data0
      name: data0
  initContainers:
  - image: confluentinc/init
    name: config-init-container
    resources: {}
  - args:
    - run
    - --follow-config
    - --config=/etc/kraftside/kraftside.yaml
    env:
    - name: SIDECAR_MEMORY_LIMIT
      value: 384MiB
    - name: GOMEMLIMIT
      value: 320MiB
    - name: KRAFTSIDE_HTTP_LISTEN
      value: :9464
    - name: KRAFTSIDE_HTTP_TOKEN_FILE
      value: /etc/kraftside-secrets/ks-kraftside-peers/token
    - name: KRAFTSIDE_METADATA_DIR
      value: /mnt/data/data0/logs
    - name: KRAFTSIDE_OFFSETS_DIRS
      value: /mnt/data/data0/logs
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
        ephemeral-storage: 1Gi
    restartPolicy: Always
    securityContext:
      allowPrivilegeEscalation: false
      capabilities:
        drop:
        - ALL
      readOnlyRootFilesystem: true
      runAsNonRoot: true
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
    - mountPath: /mnt/data/data0
      name: data0
      readOnly: true
  securityContext:
    fsGroup: 1001
    runAsNonRoot: true
    runAsUser: 1001
  volumes:
  - name: data0
    persistentVolumeClaim:
      claimName: data0-prod-2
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
