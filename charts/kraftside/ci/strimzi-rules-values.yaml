# Strimzi, with labels, a time lag objective, ignored groups, the brokers' logs and a hosted manual.
cluster: prod
injection: {enabled: true}
peers: {tokenSecret: prod-token}
ports: {brokerLog: 9466}
config:
  manual-url: https://docs.example.com/kraftside/
  groups:
    rules:
      - match: '^payments-\d+$'
        labels: {team: payments, tier: 1}
        max-lag: 5m
      - {match: ^load-test-, ignore: true, max-lag: 0}
  topics:
    rules:
      - {match: ^payments$, labels: {team: payments}, max-silence: 10m}
image: {repository: registry.example.com/kraftside}
monitoring: {rules: {enabled: true}}
