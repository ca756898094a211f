# kraftside configuration. Use the same file on every broker host in a cluster. Changes are applied without a restart.
# See docs/configuration.md for all settings.
kafka:
  bootstrap: [localhost:9092]   # the local broker, which reports how much of the metadata log is committed
metadata:
  source: dir
  dir: /var/lib/kafka/data      # metadata.log.dir, or the first of log.dirs
offsets:
  source: dir
  dirs: [/var/lib/kafka/data]   # all of log.dirs

# With a shared token, any sidecar serves results for the whole cluster. The file must be readable by Kafka's user.
# http:
#   token-file: /etc/kraftside/token
