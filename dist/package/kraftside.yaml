# kraftside configuration. Use the same file on every broker host in a cluster. Changes are applied without a restart.
# `kraftside help configuration` lists all settings.
kafka:
  bootstrap: [localhost:9092]   # the local broker or, on a host without a broker, any broker in the cluster
  # command-config: /etc/kraftside/client.properties   # TLS and SASL properties, as for Kafka's tools

# These two sections read the local broker's logs from disk. On a host without a broker, delete both: kraftside then
# uses the best access level that the cluster allows (see `kraftside help access-levels`).
metadata:
  source: dir
  dir: /var/lib/kafka/data      # metadata.log.dir, or the first of log.dirs
offsets:
  source: dir
  dirs: [/var/lib/kafka/data]   # all of log.dirs

# Give every host the same token, so that any sidecar serves results for the whole cluster. The file must be readable by
# Kafka's user. Other users who can read it may query kraftside too.
http:
  token-file: /etc/kraftside/token
