node-id:
cluster-name: "\e[2J"
manual-url: ""
metadata:
  source: auto
  controllers: ['3@c:9093']
  dir: ""
  unknown: stop
kafka:
  bootstrap: ['a:1', 'b:2']
  command-config: ""
  probe-listeners: true
  probe-writes: true
  tls:
    enabled: true
    ca-file: ""
    cert-file: ""
    key-file: ""
    keystore-file: ""
    server-name: ""
    skip-name-check: false
  sasl:
    mechanism: SCRAM-SHA-512
    username: on
    password-file: ""
    password: '[redacted]'
    token-file: ""
    token-url: ""
    scope: ""
    audience: ""
    token-ca-file: ""
    extensions: []
    kerberos:
      service-name: ""
      principal: ""
      keytab-file: ""
      ticket-cache: ""
      config-file: ""
    aws:
      sign-token: false
      profile: ""
      role-arn: ""
      role-session-name: ""
      external-id: ""
      sts-region: ""
controllers:
  tls:
    enabled: true
    ca-file: ""
    cert-file: ""
    key-file: ""
    keystore-file: ""
    server-name: ""
    skip-name-check: false
  sasl:
    mechanism: SCRAM-SHA-512
    username: on
    password-file: ""
    password: '[redacted]'
    token-file: ""
    token-url: ""
    scope: ""
    audience: ""
    token-ca-file: ""
    extensions: []
    kerberos:
      service-name: ""
      principal: ""
      keytab-file: ""
      ticket-cache: ""
      config-file: ""
groups:
  scope:
  max-bytes-per-second: 10MiB
  rules: []
topics:
  traffic: true
  rules: []
brokers:
  rules: []
offsets:
  source: kafka
  dirs: []
poll:
  interval: 2s
  max-requests-per-second: 0
  max-connections: 0
lag:
  source: auto
  interval: 2s
  fetch-batch-headers: false
  metrics:
    worst: 20
    groups: ""
    topics: ""
    partitions: none
    max-partitions: 100000
broker-log:
  files: []
  listen: ""
connect:
  status-topics: []
store:
  dir: ""
  max-bytes: 512MiB
  min-free: 64MiB
  on-mismatch: set-aside
history:
  max-age: 720h
http:
  listen: :9464
  token-file: ""
  tls:
    cert-file: ""
    key-file: ""
    client-ca-file: ""
  allow-anonymous: false
  trust-loopback: true
  trace-url: ""
admin:
  listen: 127.0.0.1:9192
  advertise:
  port-per-broker: 0
  tls:
    cert-file: ""
    key-file: ""
    client-ca-file: ""
  sasl:
    mechanisms: []
    users-file: ""
    oauthbearer:
      keys: ""
      issuer: ""
      audience: ""
      claim: sub
  super-users: []
  allow-everyone-if-no-acl-found: false
  allow-anonymous: false
  synthetic-configs: false
  max-staleness: 5s
peers:
  listener: ""
  address: ""
telemetry:
  slow-after: 1m
  otlp:
    endpoint: ""
    protocol:
    max-age: 1h
notify:
  alertmanager:
    url-file: ""
    token-file: ""
  webhook:
    url-file: ""
    token-file: ""
    format: json
    max-per-hour: 60
  ca-file: ""
  ui-url: ""
  severity: critical
  for: auto
  pause: 1m30s
  groups:
    include: ""
    exclude: ""
log:
  level: info
  format: text
