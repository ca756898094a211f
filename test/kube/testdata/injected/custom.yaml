metadata:
  annotations:
    kraftside.io/injected: 0.7.0
  labels:
    app: kafka
  name: kafka-0
  namespace: kafka
spec:
  containers:
  - image: apache/kafka
    name: broker
    resources: {}
    volumeMounts:
    - mountPath: /data
      name: logs
  initContainers:
  - args:
    - run
    - --follow-config
    - --config=/etc/kraftside/kraftside.yaml
    env:
    - name: GOMEMLIMIT
      value: 100MiB
    - name: KRAFTSIDE_HTTP_LISTEN
      value: :9464
    - name: KRAFTSIDE_HTTP_TOKEN_FILE
      value: /etc/kraftside-secrets/ks-kraftside-peers/token
    - name: KRAFTSIDE_METADATA_DIR
      value: /data
    - name: KRAFTSIDE_OFFSETS_DIRS
      value: /data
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
        cpu: 100m
        memory: 120Mi
      requests:
        cpu: 10m
        ephemeral-storage: 1Gi
        memory: 64Mi
    restartPolicy: Always
    securityContext:
      allowPrivilegeEscalation: false
      capabilities:
        drop:
        - ALL
      readOnlyRootFilesystem: true
      runAsNonRoot: true
      runAsUser: 1000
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
    - mountPath: /data
      name: logs
      readOnly: true
  volumes:
  - name: logs
    persistentVolumeClaim:
      claimName: logs-kafka-0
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
