# The token comes from a volume that the broker pods already have.
cluster: prod
image: {repository: registry.example.com/kraftside}
extraEnv: [{name: KRAFTSIDE_HTTP_TOKEN_FILE, value: /vault/token}]
extraVolumeMounts: [{name: vault, mountPath: /vault, readOnly: true}]
