metadata:
  annotations:
    kraftside.io/injected: 0.7.0
  labels:
    app.kubernetes.io/component: controller-eligible
    app.kubernetes.io/instance: prod
    app.kubernetes.io/name: kafka
    app.kubernetes.io/part-of: kafka
  name: prod-kafka-controller-1
  namespace: kafka
spec:
  containers:
  - env:
    - name: KAFKA_CFG_PROCESS_ROLES
      value: controller,broker
    image: bitnami/kafka
    name: kafka
    resources: {}
    securityContext:
      runAsNonRoot: true
      runAsUser: 1001
    volumeMounts:
    - mountPath: /bitnami/kafka
      name: data
  initContainers:
  - args:
    - run
    - --follow-config
    - --config=/etc/kraftside/kraftside.yaml
    env:
    - name: SIDECAR_MEMORY_LIMIT
      value: 1024MiB
    - name: GOMEMLIMIT
      value: 853MiB
    - name: KRAFTSIDE_HTTP_LISTEN
      value: :9464
    - name: KRAFTSIDE_HTTP_TOKEN_FILE
      value: /etc/kraftside-secrets/ks-kraftside-peers/token
    - name: KRAFTSIDE_NODE_ID
      value: "1"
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
  securityContext:
    fsGroup: 1001
  volumes:
  - name: data
    persistentVolumeClaim:
      claimName: data-prod-kafka-controller-1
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
