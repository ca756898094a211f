apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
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
  groups:
    - name: ks-kraftside
      rules:
        -
          alert: KraftsidePartitionsLeaderless
          annotations:
            description: 'These partitions are offline, so produce and fetch requests fail.
              Run: kraftside status'
            runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsidePartitionsLeaderless.md
            summary: '{{ $value }} partitions have no leader'
          expr: max by (kafka_cluster) (kraftside_partitions_unhealthy{lacks="leader"}) > 0
          for: 2m
          labels:
            severity: critical
        -
          alert: KraftsidePartitionsUnderMinIsr
          annotations:
            description: 'Producers with acks=all fail. Since Kafka 3.7, consumers receive no
              new records. On __consumer_offsets, groups cannot commit. Run: kraftside status'
            runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsidePartitionsUnderMinIsr.md
            summary: '{{ $value }} partitions are below min.insync.replicas'
          expr: max by (kafka_cluster) (kraftside_partitions_unhealthy{lacks="min_isr"}) > 0
          for: 5m
          labels:
            severity: critical
        -
          alert: KraftsideBrokerDown
          annotations:
            description: 'Restarting other brokers may be unsafe until these brokers are back.
              Run: kraftside status'
            runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideBrokerDown.md
            summary: '{{ $value }} registered brokers are down'
          expr: max by (kafka_cluster) (kraftside_brokers_down) > 0
          for: 15m
          labels:
            severity: warning
        -
          alert: KraftsideDiskFilling
          annotations:
            description: 'A broker stops when a write fails. Run: kraftside status'
            runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideDiskFilling.md
            summary: The disk of broker {{ $labels.broker }} is full, or will be within an hour
          expr: max by (kafka_cluster, broker) (kraftside_cluster_finding{kind="diskFilling",
            severity="critical"})
          for: 2m
          labels:
            severity: critical
        -
          alert: KraftsideClusterCritical
          annotations:
            description: 'Clients are affected, or soon will be. Run: kraftside status'
            runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideClusterCritical.md
            summary: '{{ with $labels.broker }}Broker {{ . }}{{ else }}The cluster{{ end }}
              has the critical finding {{ $labels.kind }}'
          expr: |-
            max by (kafka_cluster, broker, kind) (kraftside_cluster_finding{kind!="diskFilling", severity="critical"})
              unless on (kafka_cluster) kraftside_partitions_unhealthy{lacks="min_isr"} > 0
          for: 2m
          labels:
            severity: critical
        -
          alert: KraftsideClusterWarning
          annotations:
            description: 'The problem has lasted for 15 minutes. Run: kraftside status'
            runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideClusterWarning.md
            summary: '{{ with $labels.broker }}Broker {{ . }}{{ else }}The cluster{{ end }}
              has the warning {{ $labels.kind }}'
          expr: max by (kafka_cluster, broker, kind) (kraftside_cluster_finding{kind!="brokerDown",
            severity="warning"})
          for: 15m
          labels:
            severity: warning
        -
          alert: KraftsideTopicCritical
          annotations:
            description: 'Its messages have stopped. Run: kraftside explain --topic={{ $labels.topic
              }}'
            runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideTopicCritical.md
            summary: Topic {{ $labels.topic }} has the critical finding {{ $labels.kind }}
          expr: max by (kafka_cluster, topic, kind) (kraftside_topic_finding{severity="critical"})
          for: 1m
          labels:
            severity: critical
        -
          alert: KraftsideRebalanceStuck
          annotations:
            description: 'Some members have not reached their target assignment. Run: kraftside
              explain ''{{ $labels.group | reReplaceAll "^-" "\\u002D" | reReplaceAll "\x27"
              "\\u0027" | reReplaceAll "<" "\\u003C" | reReplaceAll "@" "\\u0040" | reReplaceAll
              "`" "\\u0060" | reReplaceAll "\\[" "\\u005B" }}'''
            runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideRebalanceStuck.md
            summary: Group {{ $labels.group | reReplaceAll "^-" "\\u002D" | reReplaceAll "\x27"
              "\\u0027" | reReplaceAll "<" "\\u003C" | reReplaceAll "@" "\\u0040" | reReplaceAll
              "`" "\\u0060" | reReplaceAll "\\[" "\\u005B" }} has been rebalancing for {{ $value
              | humanizeDuration }}
          expr: |-
            max by (kafka_cluster, group) (kraftside_rebalance_open_seconds) > 600
              and on (kafka_cluster, group) kraftside_group_finding{kind="rebalanceWaiting"}
          for: 2m
          labels:
            severity: critical
        -
          alert: KraftsideRebalanceStorm
          annotations:
            description: 'The group is in a rebalance storm. Run: kraftside explain ''{{ $labels.group
              | reReplaceAll "^-" "\\u002D" | reReplaceAll "\x27" "\\u0027" | reReplaceAll "<"
              "\\u003C" | reReplaceAll "@" "\\u0040" | reReplaceAll "`" "\\u0060" | reReplaceAll
              "\\[" "\\u005B" }}'' --last 20'
            runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideRebalanceStorm.md
            summary: Group {{ $labels.group | reReplaceAll "^-" "\\u002D" | reReplaceAll "\x27"
              "\\u0027" | reReplaceAll "<" "\\u003C" | reReplaceAll "@" "\\u0040" | reReplaceAll
              "`" "\\u0060" | reReplaceAll "\\[" "\\u005B" }} has rebalanced {{ $value }} times
              in 15 minutes
          expr: |-
            max by (kafka_cluster, group) (kraftside_group_bumps) > 20
              and on (kafka_cluster, group) kraftside_group_finding{kind="rebalanceStorm"}
          for: 5m
          labels:
            severity: critical
        -
          alert: KraftsideInstanceIdTwice
          annotations:
            description: 'Either two consumers share a group.instance.id, or one is in a crash
              loop. Run: kraftside explain ''{{ $labels.group | reReplaceAll "^-" "\\u002D"
              | reReplaceAll "\x27" "\\u0027" | reReplaceAll "<" "\\u003C" | reReplaceAll "@"
              "\\u0040" | reReplaceAll "`" "\\u0060" | reReplaceAll "\\[" "\\u005B" }}'''
            runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideInstanceIdTwice.md
            summary: Static members of group {{ $labels.group | reReplaceAll "^-" "\\u002D"
              | reReplaceAll "\x27" "\\u0027" | reReplaceAll "<" "\\u003C" | reReplaceAll "@"
              "\\u0040" | reReplaceAll "`" "\\u0060" | reReplaceAll "\\[" "\\u005B" }} have
              been replaced {{ $value }} times
          expr: |-
            max by (kafka_cluster, group) (kraftside_group_takeovers) >= 5
              and on (kafka_cluster, group) kraftside_group_finding{kind="instanceIdConflict"}
          for: 2m
          labels:
            severity: critical
        -
          alert: KraftsideGroupBehind
          annotations:
            description: 'This is the age of the oldest message that the group has not committed.
              Run: kraftside groups ''{{ $labels.group | reReplaceAll "^-" "\\u002D" | reReplaceAll
              "\x27" "\\u0027" | reReplaceAll "<" "\\u003C" | reReplaceAll "@" "\\u0040" | reReplaceAll
              "`" "\\u0060" | reReplaceAll "\\[" "\\u005B" }}'''
            runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideGroupBehind.md
            summary: Group {{ $labels.group | reReplaceAll "^-" "\\u002D" | reReplaceAll "\x27"
              "\\u0027" | reReplaceAll "<" "\\u003C" | reReplaceAll "@" "\\u0040" | reReplaceAll
              "`" "\\u0060" | reReplaceAll "\\[" "\\u005B" }} is {{ $value | humanizeDuration
              }} behind
          expr: |-
            max by (kafka_cluster, group) (kraftside_group_lag_seconds) > 300
              and on (kafka_cluster, group) kraftside_group_finding{severity!="info"}
          for: 10m
          labels:
            severity: warning
        -
          alert: KraftsideMessagesAtRisk
          annotations:
            description: 'Retention may delete messages that the group has not committed. Run:
              kraftside groups ''{{ $labels.group | reReplaceAll "^-" "\\u002D" | reReplaceAll
              "\x27" "\\u0027" | reReplaceAll "<" "\\u003C" | reReplaceAll "@" "\\u0040" | reReplaceAll
              "`" "\\u0060" | reReplaceAll "\\[" "\\u005B" }}'''
            runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideMessagesAtRisk.md
            summary: Group {{ $labels.group | reReplaceAll "^-" "\\u002D" | reReplaceAll "\x27"
              "\\u0027" | reReplaceAll "<" "\\u003C" | reReplaceAll "@" "\\u0040" | reReplaceAll
              "`" "\\u0060" | reReplaceAll "\\[" "\\u005B" }} may lose messages in {{ $value
              | humanizeDuration }}
          expr: |-
            min by (kafka_cluster, group) (kraftside_group_until_loss_seconds) < 6 * 3600
              and on (kafka_cluster, group) kraftside_group_finding{kind=~"retentionRisk|messagesLost"}
          for: 10m
          labels:
            severity: warning
        -
          alert: KraftsideMessagesLost
          annotations:
            description: 'Kafka deleted these messages before the group committed them. Run:
              kraftside groups ''{{ $labels.group | reReplaceAll "^-" "\\u002D" | reReplaceAll
              "\x27" "\\u0027" | reReplaceAll "<" "\\u003C" | reReplaceAll "@" "\\u0040" | reReplaceAll
              "`" "\\u0060" | reReplaceAll "\\[" "\\u005B" }}'''
            runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideMessagesLost.md
            summary: Group {{ $labels.group | reReplaceAll "^-" "\\u002D" | reReplaceAll "\x27"
              "\\u0027" | reReplaceAll "<" "\\u003C" | reReplaceAll "@" "\\u0040" | reReplaceAll
              "`" "\\u0060" | reReplaceAll "\\[" "\\u005B" }} had {{ $value }} messages deleted
              before it committed them
          expr: |-
            max by (kafka_cluster, group) (kraftside_group_lost_messages) > 0
              and on (kafka_cluster, group) kraftside_group_finding{kind="messagesLost", severity="critical"}
          for: 1m
          labels:
            severity: critical
        -
          alert: KraftsideLagUnknown
          annotations:
            description: 'Lag alerts cannot fire for these partitions. Run: kraftside status'
            runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideLagUnknown.md
            summary: The lag of {{ $value }} groups is unknown for some partitions
          expr: sum by (kafka_cluster) (kraftside_lag_incomplete_groups) > 0
          for: 30m
          labels:
            severity: info
        -
          alert: KraftsideNoSidecar
          annotations:
            description: 'No sidecar serves the groups that this broker coordinates. Run: kraftside
              status'
            runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideNoSidecar.md
            summary: A broker of cluster {{ $labels.cluster_id }} has no sidecar
          expr: |-
            max by (cluster_id) ((kraftside_brokers - kraftside_brokers_down or kraftside_brokers)
                * on (instance) group_left (cluster_id) kraftside_cluster_info{scope="local"})
              > count by (cluster_id) (kraftside_cluster_info{scope="local"})
          for: 15m
          labels:
            severity: critical
        -
          alert: KraftsideAbsent
          annotations:
            description: 'No other kraftside alert can fire for this cluster. Run: kraftside
              status'
            runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideAbsent.md
            summary: Prometheus has no metrics from any kraftside instance of this cluster
          expr: absent(kraftside_ready{kafka_cluster="prod"})
          for: 15m
          labels:
            severity: critical
        -
          alert: KraftsideWorkerDown
          annotations:
            description: 'No other kraftside alert can fire for the groups that it serves. Run:
              curl http://{{ $labels.instance }}/readyz'
            runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideWorkerDown.md
            summary: The instance {{ $labels.instance }} is idle or keeps restarting ({{ $labels.cause
              }})
          expr: max by (kafka_cluster, instance, cause) (max_over_time(kraftside_worker_down[5m]))
            > 0
          for: 10m
          labels:
            severity: critical
        -
          alert: KraftsideMetadataTailStopped
          annotations:
            description: 'Its view of topics and brokers is outdated. Run: curl http://{{ $labels.instance
              }}/readyz'
            runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideMetadataTailStopped.md
            summary: The instance {{ $labels.instance }} is not receiving metadata updates
          expr: max by (kafka_cluster, instance) (kraftside_metadata_lag_seconds) > 60 or max
            by (kafka_cluster, instance) (kraftside_metadata_problem) > 0
          for: 5m
          labels:
            severity: critical
        -
          alert: KraftsideNotReady
          annotations:
            description: 'It may miss a problem, or send no notification for it. Run: curl http://{{
              $labels.instance }}/readyz'
            runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideNotReady.md
            summary: The instance {{ $labels.instance }} is not ready
          expr: |-
            max by (kafka_cluster, instance) (kraftside_ready) == 0
              unless on (instance) (max_over_time(kraftside_worker_down[5m]) > 0 or kraftside_quarantined > 0
                or min_over_time(kraftside_metadata_lag_seconds[5m]) > 60 or min_over_time(kraftside_metadata_problem[5m]) > 0)
          for: 30m
          labels:
            severity: warning
        -
          alert: KraftsideDrift
          annotations:
            description: 'A broker and the metadata log disagree about topics or racks. Run:
              kraftside verify'
            runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideDrift.md
            summary: '{{ $value }} {{ $labels.type }} groups have a hash that contradicts the
              metadata log'
          expr: sum by (kafka_cluster, type) (kraftside_group_verdicts{verdict="drift"}) > 0
          for: 15m
          labels:
            severity: warning
        -
          alert: KraftsideStale
          annotations:
            description: 'Topics or racks changed, and the coordinators have not noticed. Restarting
              members rarely helps. Run: kraftside groups --verdict stale'
            runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideStale.md
            summary: '{{ $value }} {{ $labels.type }} groups will rebalance when their topics
              next change'
          expr: sum by (kafka_cluster, type) (kraftside_group_verdicts{verdict="stale"}) > 0
          for: 30m
          labels:
            severity: info
        -
          alert: KraftsideUnknownCause
          annotations:
            description: 'Run: kraftside explain --all --since 1h'
            runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideUnknownCause.md
            summary: '{{ $labels.type }} groups rebalanced for an unknown reason'
          expr: |-
            sum by (kafka_cluster, type) (
              (kraftside_rebalances_total{cause="unknown"} unless kraftside_rebalances_total{cause="unknown"} offset 1h)
              or increase(kraftside_rebalances_total{cause="unknown"}[1h])
            ) > 0
          labels:
            severity: info
        -
          alert: KraftsideInternalError
          annotations:
            description: 'Some results may be unavailable. Run: kraftside status'
            runbook_url: https://github.com/kraftside/kraftside/blob/main/docs/runbooks/KraftsideInternalError.md
            summary: The instance {{ $labels.instance }} recovered from a panic in {{ $labels.component
              }}
          expr: |-
            max by (kafka_cluster, instance, component) (increase(kraftside_panics_total[15m])) > 0
              or max by (kafka_cluster, instance, component) (kraftside_quarantined) > 0
          labels:
            severity: warning
