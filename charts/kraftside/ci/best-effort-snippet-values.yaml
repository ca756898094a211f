# Brokers without requests, and a memory limit below the preset's request.
flavour: custom
custom: {labels: {app: kafka}}
injection: {mode: snippet, bestEffort: true}
resources: {limits: {memory: 128Mi}}
image: {repository: registry.example.com/kraftside}
