apiVersion: v1
kind: Service
metadata:
  name: ks-kraftside
  namespace: kafka
  labels:
    app.kubernetes.io/name: kraftside
    app.kubernetes.io/instance: ks
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: kraftside-0.7.0
spec:
  selector:
    app.kubernetes.io/name: kraftside
    app.kubernetes.io/instance: ks
  ports:
    - {name: http, port: 9464, targetPort: ks-http}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: ks-kraftside
  namespace: kafka
  labels:
    app.kubernetes.io/name: kraftside
    app.kubernetes.io/instance: ks
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: kraftside-0.7.0
spec:
  serviceName: ks-kraftside
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: kraftside
      app.kubernetes.io/instance: ks
  template:
    metadata:
      labels:
        app.kubernetes.io/instance: ks
        app.kubernetes.io/managed-by: Helm
        app.kubernetes.io/name: kraftside
        app.kubernetes.io/version: 0.7.0
        helm.sh/chart: kraftside-0.7.0
    spec:
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      containers:
        -
          name: kraftside
          image: kraftside/kraftside:0.7.0
          imagePullPolicy: IfNotPresent
          args: [run, --follow-config, --config=/etc/kraftside/kraftside.yaml]
          env:
            - {name: GOMEMLIMIT, value: 320MiB}
            - {name: KRAFTSIDE_HTTP_LISTEN, value: ":9464"}
          ports:
            - {name: ks-http, containerPort: 9464, protocol: TCP}
            - {name: ks-admin, containerPort: 9192, protocol: TCP}
          resources:
            limits:
              cpu: 500m
              memory: 384Mi
            requests:
              cpu: 50m
              memory: 160Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
            readOnlyRootFilesystem: true
            runAsNonRoot: true
            seccompProfile: {type: RuntimeDefault}
          volumeMounts:
            - {name: kraftside-config, mountPath: /etc/kraftside, readOnly: true}
            - {name: kraftside-state, mountPath: /var/lib/kraftside}
      volumes:
        - name: kraftside-config
          configMap: {name: ks-kraftside-standalone, optional: true}
  volumeClaimTemplates:
    - metadata:
        name: kraftside-state
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 2Gi
