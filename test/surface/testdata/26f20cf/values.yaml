ci/best-effort-snippet-values.yaml:
    custom:
        labels:
            app: kafka
    flavour: custom
    image:
        repository: registry.example.com/kraftside
    injection:
        bestEffort: true
        mode: snippet
    resources:
        limits:
            memory: 128Mi
ci/bitnami-snippet-values.yaml:
    cluster: prod
    flavour: bitnami
    image:
        repository: registry.example.com/kraftside
    injection:
        mode: snippet
    state:
        kind: claim
        size: 3Gi
        storageClass: fast
ci/bitnami-values.yaml:
    cluster: prod
    custom:
        nodeIdOffset: 100
    flavour: bitnami
    image:
        repository: registry.example.com/kraftside
    networkPolicy:
        adminFrom:
            - podSelector:
                matchLabels:
                    app: kafka-ui
        brokersIsolated: true
        enabled: true
ci/cfk-snippet-values.yaml:
    cluster: prod
    config:
        kafka:
            sasl:
                mechanism: PLAIN
                password-file: /etc/kraftside-secrets/kraftside-login/password
                username: kraftside
    flavour: cfk
    image:
        repository: registry.example.com/kraftside
    injection:
        mode: snippet
    kafka:
        bootstrap:
            - kafka:9071
        controllers:
            - controller:9074
    secrets:
        - kraftside-login
    source: quorum
ci/cfk-values.yaml:
    cluster: prod
    custom:
        nodeIdOffset: 100
    flavour: cfk
    image:
        digest: sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
        repository: registry.example.com/kraftside
    size: l
ci/custom-snippet-values.yaml:
    brokersNamespace: kafka
    custom:
        dataPrefix: /data
        dataSubPath: kafka
        dataVolume: disk
        labels:
            app: kafka
        logDirectory: /logs
    flavour: custom
    image:
        repository: registry.example.com/kraftside
    injection:
        mode: snippet
    runAsUser: 1000
    state:
        kind: volume
        subPath: kraftside
        volume: disk
ci/custom-values.yaml:
    custom:
        container: broker
        dataPrefix: /data
        labels:
            app: kafka
        logDirectory: /logs
    flavour: custom
    image:
        repository: registry.example.com/kraftside
    resources:
        limits:
            cpu: 100m
            memory: 120Mi
        requests:
            cpu: 10m
            memory: 64Mi
    runAsUser: 1000
ci/koperator-snippet-values.yaml:
    cluster: prod
    flavour: koperator
    image:
        repository: registry.example.com/kraftside
    injection:
        mode: snippet
    monitoring:
        serviceMonitor:
            enabled: true
ci/koperator-values.yaml:
    cluster: prod
    flavour: koperator
    image:
        repository: registry.example.com/kraftside
    ports:
        admin: 0
    size: s
ci/kyverno-tried-values.yaml:
    cluster: prod
    image:
        repository: registry.example.com/kraftside
    injection:
        mode: kyverno
ci/kyverno-values.yaml:
    cluster: prod
    image:
        repository: registry.example.com/kraftside
    injection:
        enabled: true
        mode: kyverno
    runAsUser: 0
ci/openshift-values.yaml:
    injection:
        mode: none
    kafka:
        bootstrap:
            - kafka:9092
        controllers:
            - controllers:9093
    networkPolicy:
        dnsPorts:
            - 5353
        enabled: true
    standalone:
        enabled: true
        user: 0
ci/standalone-bootstrap-values.yaml:
    cluster: prod
    injection:
        mode: none
    kafka:
        bootstrap:
            - prod-kafka-bootstrap:9093
    kafkaUser:
        enabled: true
    networkPolicy:
        enabled: true
    standalone:
        enabled: true
ci/standalone-emptydir-values.yaml:
    injection:
        mode: none
    kafka:
        bootstrap:
            - kafka:9092
        controllers:
            - controllers:9093
    monitoring:
        serviceMonitor:
            enabled: true
    networkPolicy:
        enabled: true
        httpFrom: []
        otlpPorts: []
    standalone:
        enabled: true
        storage: ""
ci/standalone-iam-values.yaml:
    config:
        kafka:
            command-config: /etc/kraftside-secrets/kafka-client/client.properties
    injection:
        mode: none
    kafka:
        bootstrap:
            - b-1.prod.kafka.eu-west-1.amazonaws.com:9098
    networkPolicy:
        enabled: true
        extraEgress:
            - ports:
                - port: 443
                  protocol: TCP
    secrets:
        - kafka-client
    standalone:
        enabled: true
        serviceAccount:
            annotations:
                eks.amazonaws.com/role-arn: arn:aws:iam::123456789012:role/kraftside
            create: true
ci/standalone-values.yaml:
    config:
        admin:
            allow-anonymous: true
            listen: :9192
    extraObjects:
        - apiVersion: v1
          data:
            kafka: '{{ .Values.kafka.bootstrap | first }}'
          kind: ConfigMap
          metadata:
            labels:
                app.kubernetes.io/instance: '{{ .Release.Name }}'
                app.kubernetes.io/managed-by: '{{ .Release.Service }}'
                app.kubernetes.io/name: kraftside
                app.kubernetes.io/version: '{{ .Chart.AppVersion }}'
                helm.sh/chart: '{{ .Chart.Name }}-{{ .Chart.Version }}'
            name: '{{ include "kraftside.fullname" . }}-extra'
            namespace: '{{ .Release.Namespace }}'
        - |
          apiVersion: v1
          kind: ConfigMap
          metadata:
            name: {{ include "kraftside.fullname" . }}-text
            namespace: {{ .Release.Namespace }}
            labels:
              {{- include "kraftside.labels" . | nindent 8 }}
    extraVolumeMounts:
        - mountPath: /etc/certificates
          name: certificates
          readOnly: true
    extraVolumes:
        - configMap:
            name: certificates
          name: certificates
    image:
        pullSecrets:
            - registry
    injection:
        mode: none
    kafka:
        bootstrap:
            - kafka:9092
        controllers:
            - controllers:9093
    monitoring:
        podMonitor:
            enabled: true
            tlsConfig:
                ca:
                    secret:
                        key: ca.crt
                        name: kraftside-tls
                serverName: kraftside.kafka.svc
    networkPolicy:
        adminFrom:
            - podSelector:
                matchLabels:
                    app: kafka-ui
        enabled: true
        kafkaPorts:
            - 9094
        kafkaTo:
            - podSelector:
                matchLabels:
                    app: kafka
        otlpTo:
            - namespaceSelector:
                matchLabels:
                    kubernetes.io/metadata.name: telemetry
    podDisruptionBudget:
        enabled: true
    secrets:
        - kraftside-login
    standalone:
        affinity:
            nodeAffinity:
                preferredDuringSchedulingIgnoredDuringExecution:
                    - preference:
                        matchExpressions:
                            - key: disk
                              operator: In
                              values:
                                - ssd
                      weight: 1
        enabled: true
        nodeSelector:
            kubernetes.io/os: linux
        podAnnotations:
            example.org/team: kafka
        podLabels:
            app.kubernetes.io/name: ignored
            team: kafka
        priorityClassName: monitoring
        tolerations:
            - effect: NoSchedule
              key: dedicated
              operator: Equal
              value: kafka
        topologySpreadConstraints:
            - labelSelector:
                matchLabels:
                    team: kafka
              maxSkew: 1
              topologyKey: topology.kubernetes.io/zone
              whenUnsatisfiable: ScheduleAnyway
ci/statefulset-snippet-values.yaml:
    custom:
        labels:
            app: kafka
        logDirectory: /data
    flavour: custom
    image:
        repository: registry.example.com/kraftside
    injection:
        mode: snippet
ci/strimzi-claims-values.yaml:
    cluster: prod
    config:
        store:
            max-bytes: 1GiB
    extraEnv:
        - name: OTEL_EXPORTER_OTLP_HEADERS
          valueFrom:
            secretKeyRef:
                key: headers
                name: collector
    extraVolumeMounts:
        - mountPath: /etc/collector
          name: collector-ca
          readOnly: true
    extraVolumes:
        - name: collector-ca
          secret:
            secretName: collector-ca
    image:
        repository: registry.example.com/kraftside
    injection:
        enabled: true
    state:
        kind: claims
        pods:
            - prod-pool-a-12
            - prod-pool-a-13
        size: 4Gi
        storageClass: late
ci/strimzi-first-values.yaml:
    cluster: prod
ci/strimzi-notify-values.yaml:
    cluster: prod
    image:
        repository: registry.example.com/kraftside
    injection:
        enabled: true
    notify:
        alertmanager:
            urls:
                - http://alertmanager-0.monitoring:9093
                - http://alertmanager-1.monitoring:9093
        secret: kraftside-notify
        uiUrl: https://tools.example/kraftside/
        webhook:
            format: slack
            urlKey: slack-url
    peers:
        tokenSecret: prod-token
ci/strimzi-quorum-values.yaml:
    cluster: prod
    extraEnv:
        - name: OTEL_EXPORTER_OTLP_ENDPOINT
          value: http://collector:4317
    image:
        repository: registry.example.com/kraftside
    kafka:
        bootstrap:
            - prod-kafka-bootstrap:9092
        controllers:
            - prod-controllers:9090
    monitoring:
        serviceMonitor:
            enabled: true
            labels:
                release: prometheus
    networkPolicy:
        enabled: true
    source: quorum
    standalone:
        enabled: true
ci/strimzi-rules-values.yaml:
    cluster: prod
    config:
        groups:
            rules:
                - labels:
                    team: payments
                    tier: 1
                  match: ^payments-\d+$
                  max-lag: 5m
                - ignore: true
                  match: ^load-test-
                  max-lag: 0
        manual-url: https://docs.example.com/kraftside/
    image:
        repository: registry.example.com/kraftside
    injection:
        enabled: true
    monitoring:
        rules:
            enabled: true
    peers:
        tokenSecret: prod-token
    ports:
        brokerLog: 9466
ci/strimzi-user-values.yaml:
    brokersNamespace: kafka
    cluster: prod
    extraVolumeMounts:
        - mountPath: /etc/certificates
          name: certificates
          readOnly: true
    extraVolumes:
        - configMap:
            name: certificates
          name: certificates
    image:
        repository: registry.example.com/kraftside
    kafka:
        bootstrap:
            - prod-kafka-bootstrap:9093
        controllers:
            - prod-controllers:9090
    kafkaUser:
        authentication: scram-sha-512
        describe: true
        enabled: true
    secrets:
        - ks-kraftside
    source: quorum
    state:
        kind: volume
        volume: kraftside-data
ci/strimzi-values.yaml:
    cluster: prod
    config:
        log:
            level: debug
    flavour: strimzi
    image:
        repository: registry.example.com/kraftside
    injection:
        enabled: true
    monitoring:
        dashboard:
            annotations:
                grafana_folder: Kafka
            enabled: true
            page: https://tools.example/kraftside/
        podMonitor:
            enabled: true
            labels:
                release: prometheus
            metricRelabelings:
                - action: drop
                  regex: console-consumer-.*
                  sourceLabels:
                    - consumergroup
            relabelings:
                - action: replace
                  replacement: my-cluster
                  targetLabel: strimzi_io_cluster
        rules:
            enabled: true
            exclude:
                - KraftsideStale
                - NoSuchAlert
            labels:
                release: prometheus
    networkPolicy:
        enabled: true
    peers:
        tokenSecret: prod-token
examples/bitnami/values.yaml:
    cluster: kafka
    config:
        kafka:
            sasl:
                mechanism: PLAIN
                password-file: /etc/kraftside-secrets/kafka-user-passwords/system-user-password
                username: user1
    flavour: bitnami
    image:
        repository: registry.example.com/kraftside
    injection:
        enabled: true
    networkPolicy:
        enabled: true
    secrets:
        - kafka-user-passwords
examples/cfk/values.yaml:
    cluster: kafka
    flavour: cfk
    image:
        repository: registry.example.com/kraftside
    injection:
        enabled: true
examples/first-hour/values.yaml:
    cluster: my-cluster
    config:
        controllers:
            tls:
                ca-file: /etc/kraftside-secrets/my-cluster-cluster-ca-cert/ca.crt
                cert-file: /etc/kraftside-secrets/my-cluster-cluster-operator-certs/cluster-operator.crt
                key-file: /etc/kraftside-secrets/my-cluster-cluster-operator-certs/cluster-operator.key
    image:
        repository: registry.example.com/kraftside
    injection:
        mode: none
    kafka:
        bootstrap:
            - my-cluster-kafka-bootstrap:9092
        controllers:
            - my-cluster-kafka-brokers:9090
    networkPolicy:
        enabled: true
    secrets:
        - my-cluster-cluster-ca-cert
        - my-cluster-cluster-operator-certs
    standalone:
        enabled: true
        storage: ""
examples/koperator/values.yaml:
    cluster: kafka
    flavour: koperator
    image:
        repository: registry.example.com/kraftside
    injection:
        enabled: true
    size: s
examples/standalone/values.yaml:
    injection:
        mode: none
    kafka:
        bootstrap:
            - kafka.example.org:9092
        controllers:
            - controller-1.example.org:9093
            - controller-2.example.org:9093
    monitoring:
        serviceMonitor:
            enabled: true
    networkPolicy:
        enabled: true
    podDisruptionBudget:
        enabled: true
    standalone:
        enabled: true
        storage: 2Gi
examples/statefulset/values.yaml:
    custom:
        container: broker
        dataPrefix: /data
        labels:
            app: kafka
        logDirectory: /logs
    flavour: custom
    image:
        repository: registry.example.com/kraftside
    injection:
        enabled: true
        mode: kyverno
examples/strimzi/values.yaml:
    cluster: prod
    flavour: strimzi
    image:
        repository: registry.example.com/kraftside
    injection:
        enabled: true
    monitoring:
        podMonitor:
            enabled: true
        rules:
            enabled: true
    networkPolicy:
        enabled: true
    peers:
        tokenSecret: kraftside-token
values.yaml:
    brokersNamespace: ""
    cluster: ""
    config: {}
    custom:
        container: kafka
        dataPrefix: /var/lib/kafka
        dataSubPath: ""
        dataVolume: data
        labels: {}
        logDirectory: ""
        nodeIdOffset: 0
    extraEnv: []
    extraObjects: []
    extraVolumeMounts: []
    extraVolumes: []
    flavour: strimzi
    image:
        digest: ""
        pullPolicy: IfNotPresent
        pullSecrets: []
        repository: ""
        tag: ""
    injection:
        bestEffort: false
        enabled: false
        mode: policy
    kafka:
        bootstrap: []
        controllers: []
    kafkaUser:
        authentication: tls
        describe: false
        enabled: false
    monitoring:
        dashboard:
            annotations: {}
            enabled: false
            labels:
                grafana_dashboard: "1"
            page: ""
        podMonitor:
            enabled: false
            interval: 30s
            labels: {}
            metricRelabelings: []
            relabelings: []
            tlsConfig: {}
        rules:
            enabled: false
            exclude: []
            labels: {}
            runbooks: https://github.com/kraftside/kraftside/blob/main/docs/runbooks
        serviceMonitor:
            enabled: false
            interval: 30s
            labels: {}
            metricRelabelings: []
            relabelings: []
            tlsConfig: {}
    networkPolicy:
        adminFrom: []
        brokersIsolated: null
        dnsPorts:
            - 53
        enabled: false
        extraEgress: []
        httpFrom:
            - namespaceSelector: {}
              podSelector:
                matchLabels:
                    app.kubernetes.io/name: prometheus
        kafkaPorts: []
        kafkaTo: []
        otlpPorts:
            - 4317
            - 4318
        otlpTo: []
    notify:
        alertmanager:
            tokenKey: ""
            urlKey: ""
            urls: []
        secret: ""
        uiUrl: ""
        webhook:
            format: json
            tokenKey: ""
            urlKey: ""
    peers:
        tokenKey: token
        tokenSecret: ""
    podDisruptionBudget:
        enabled: false
    ports:
        admin: 9192
        brokerLog: 0
        http: 9464
    resources: {}
    runAsUser: null
    secrets: []
    size: m
    source: dir
    standalone:
        affinity: {}
        enabled: false
        nodeSelector: {}
        podAnnotations: {}
        podLabels: {}
        priorityClassName: ""
        serviceAccount:
            annotations: {}
            create: false
            name: ""
        storage: 1Gi
        tolerations: []
        topologySpreadConstraints: []
        user: 65532
    state:
        kind: emptyDir
        pods: []
        size: 2Gi
        storageClass: ""
        subPath: ""
        volume: ""
