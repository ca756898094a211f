# An alert about a group requires the matching finding, so that it may be stricter than the diagnosis but never
# contradicts it. Group IDs are untrusted: annotations escape the characters that would end a shell quote, start a flag
# or start chat markup, in the \uXXXX notation that kraftside's commands accept.
- alert: KraftsidePartitionsLeaderless
  expr: max by (kafka_cluster) (kraftside_partitions_unhealthy{lacks="leader"}) > 0
  for: 2m
  labels: {severity: critical}
  annotations:
    summary: "{{ $value }} partitions have no leader"
    description: "These partitions are offline, so produce and fetch requests fail. Run: kraftside status"
- alert: KraftsidePartitionsUnderMinIsr
  expr: max by (kafka_cluster) (kraftside_partitions_unhealthy{lacks="min_isr"}) > 0
  for: 5m
  labels: {severity: critical}
  annotations:
    summary: "{{ $value }} partitions are below min.insync.replicas"
    description: "Producers with acks=all fail. Since Kafka 3.7, consumers receive no new records. On __consumer_offsets, groups cannot commit. Run: kraftside status"
- alert: KraftsideBrokerDown
  expr: max by (kafka_cluster) (kraftside_brokers_down) > 0
  for: 15m
  labels: {severity: warning}
  annotations:
    summary: "{{ $value }} registered brokers are down"
    description: "Restarting other brokers may be unsafe until these brokers are back. Run: kraftside status"
- alert: KraftsideDiskFilling
  expr: max by (kafka_cluster, broker) (kraftside_cluster_finding{kind="diskFilling", severity="critical"})
  for: 2m
  labels: {severity: critical}
  annotations:
    summary: "The disk of broker {{ $labels.broker }} is full, or will be within an hour"
    description: "A broker stops when a write fails. Run: kraftside status"
# The alerts above already page for a full disk and for unavailable partitions.
- alert: KraftsideClusterCritical
  expr: |-
    max by (kafka_cluster, broker, kind) (kraftside_cluster_finding{kind!="diskFilling", severity="critical"})
      unless on (kafka_cluster) kraftside_partitions_unhealthy{lacks="min_isr"} > 0
  for: 2m
  labels: {severity: critical}
  annotations:
    summary: "{{ with $labels.broker }}Broker {{ . }}{{ else }}The cluster{{ end }} has the critical finding {{ $labels.kind }}"
    description: "Clients are affected, or soon will be. Run: kraftside status"
- alert: KraftsideClusterWarning
  expr: max by (kafka_cluster, broker, kind) (kraftside_cluster_finding{kind!="brokerDown", severity="warning"})
  for: 15m
  labels: {severity: warning}
  annotations:
    summary: "{{ with $labels.broker }}Broker {{ . }}{{ else }}The cluster{{ end }} has the warning {{ $labels.kind }}"
    description: "The problem has lasted for 15 minutes. Run: kraftside status"
# Topic names need no escaping. The finding has already outlasted a pause, or the topic's objective.
- alert: KraftsideTopicCritical
  expr: max by (kafka_cluster, topic, kind) (kraftside_topic_finding{severity="critical"})
  for: 1m
  labels: {severity: critical}
  annotations:
    summary: "Topic {{ $labels.topic }} has the critical finding {{ $labels.kind }}"
    description: "Its messages have stopped. Run: kraftside explain --topic={{ $labels.topic }}"
- alert: KraftsideRebalanceStuck
  expr: |-
    max by (kafka_cluster, group) (kraftside_rebalance_open_seconds) > 600
      and on (kafka_cluster, group) kraftside_group_finding{kind="rebalanceWaiting"}
  for: 2m
  labels: {severity: critical}
  annotations:
    summary: |-
      Group {{ $labels.group | reReplaceAll "^-" "\\u002D" | reReplaceAll "\x27" "\\u0027" | reReplaceAll "<" "\\u003C" | reReplaceAll "@" "\\u0040" | reReplaceAll "`" "\\u0060" | reReplaceAll "\\[" "\\u005B" }} has been rebalancing for {{ $value | humanizeDuration }}
    description: |-
      Some members have not reached their target assignment. Run: kraftside explain '{{ $labels.group | reReplaceAll "^-" "\\u002D" | reReplaceAll "\x27" "\\u0027" | reReplaceAll "<" "\\u003C" | reReplaceAll "@" "\\u0040" | reReplaceAll "`" "\\u0060" | reReplaceAll "\\[" "\\u005B" }}'
- alert: KraftsideRebalanceStorm
  expr: |-
    max by (kafka_cluster, group) (kraftside_group_bumps) > 20
      and on (kafka_cluster, group) kraftside_group_finding{kind="rebalanceStorm"}
  for: 5m
  labels: {severity: critical}
  annotations:
    summary: |-
      Group {{ $labels.group | reReplaceAll "^-" "\\u002D" | reReplaceAll "\x27" "\\u0027" | reReplaceAll "<" "\\u003C" | reReplaceAll "@" "\\u0040" | reReplaceAll "`" "\\u0060" | reReplaceAll "\\[" "\\u005B" }} has rebalanced {{ $value }} times in 15 minutes
    description: |-
      The group is in a rebalance storm. Run: kraftside explain '{{ $labels.group | reReplaceAll "^-" "\\u002D" | reReplaceAll "\x27" "\\u0027" | reReplaceAll "<" "\\u003C" | reReplaceAll "@" "\\u0040" | reReplaceAll "`" "\\u0060" | reReplaceAll "\\[" "\\u005B" }}' --last 20
- alert: KraftsideInstanceIdTwice
  expr: |-
    max by (kafka_cluster, group) (kraftside_group_takeovers) >= 5
      and on (kafka_cluster, group) kraftside_group_finding{kind="instanceIdConflict"}
  for: 2m
  labels: {severity: critical}
  annotations:
    summary: |-
      Static members of group {{ $labels.group | reReplaceAll "^-" "\\u002D" | reReplaceAll "\x27" "\\u0027" | reReplaceAll "<" "\\u003C" | reReplaceAll "@" "\\u0040" | reReplaceAll "`" "\\u0060" | reReplaceAll "\\[" "\\u005B" }} have been replaced {{ $value }} times
    description: |-
      Either two consumers share a group.instance.id, or one is in a crash loop. Run: kraftside explain '{{ $labels.group | reReplaceAll "^-" "\\u002D" | reReplaceAll "\x27" "\\u0027" | reReplaceAll "<" "\\u003C" | reReplaceAll "@" "\\u0040" | reReplaceAll "`" "\\u0060" | reReplaceAll "\\[" "\\u005B" }}'
- alert: KraftsideGroupBehind
  expr: |-
    max by (kafka_cluster, group) (kraftside_group_lag_seconds) > 300
      and on (kafka_cluster, group) kraftside_group_finding{severity!="info"}
  for: 10m
  labels: {severity: warning}
  annotations:
    summary: |-
      Group {{ $labels.group | reReplaceAll "^-" "\\u002D" | reReplaceAll "\x27" "\\u0027" | reReplaceAll "<" "\\u003C" | reReplaceAll "@" "\\u0040" | reReplaceAll "`" "\\u0060" | reReplaceAll "\\[" "\\u005B" }} is {{ $value | humanizeDuration }} behind
    description: |-
      This is the age of the oldest message that the group has not committed. Run: kraftside groups '{{ $labels.group | reReplaceAll "^-" "\\u002D" | reReplaceAll "\x27" "\\u0027" | reReplaceAll "<" "\\u003C" | reReplaceAll "@" "\\u0040" | reReplaceAll "`" "\\u0060" | reReplaceAll "\\[" "\\u005B" }}'
- alert: KraftsideMessagesAtRisk
  expr: |-
    min by (kafka_cluster, group) (kraftside_group_until_loss_seconds) < 6 * 3600
      and on (kafka_cluster, group) kraftside_group_finding{kind=~"retentionRisk|messagesLost"}
  for: 10m
  labels: {severity: warning}
  annotations:
    summary: |-
      Group {{ $labels.group | reReplaceAll "^-" "\\u002D" | reReplaceAll "\x27" "\\u0027" | reReplaceAll "<" "\\u003C" | reReplaceAll "@" "\\u0040" | reReplaceAll "`" "\\u0060" | reReplaceAll "\\[" "\\u005B" }} may lose messages in {{ $value | humanizeDuration }}
    description: |-
      Retention may delete messages that the group has not committed. Run: kraftside groups '{{ $labels.group | reReplaceAll "^-" "\\u002D" | reReplaceAll "\x27" "\\u0027" | reReplaceAll "<" "\\u003C" | reReplaceAll "@" "\\u0040" | reReplaceAll "`" "\\u0060" | reReplaceAll "\\[" "\\u005B" }}'
- alert: KraftsideMessagesLost
  expr: |-
    max by (kafka_cluster, group) (kraftside_group_lost_messages) > 0
      and on (kafka_cluster, group) kraftside_group_finding{kind="messagesLost", severity="critical"}
  for: 1m
  labels: {severity: critical}
  annotations:
    summary: |-
      Group {{ $labels.group | reReplaceAll "^-" "\\u002D" | reReplaceAll "\x27" "\\u0027" | reReplaceAll "<" "\\u003C" | reReplaceAll "@" "\\u0040" | reReplaceAll "`" "\\u0060" | reReplaceAll "\\[" "\\u005B" }} had {{ $value }} messages deleted before it committed them
    description: |-
      Kafka deleted these messages before the group committed them. Run: kraftside groups '{{ $labels.group | reReplaceAll "^-" "\\u002D" | reReplaceAll "\x27" "\\u0027" | reReplaceAll "<" "\\u003C" | reReplaceAll "@" "\\u0040" | reReplaceAll "`" "\\u0060" | reReplaceAll "\\[" "\\u005B" }}'
- alert: KraftsideLagUnknown
  expr: sum by (kafka_cluster) (kraftside_lag_incomplete_groups) > 0
  for: 30m
  labels: {severity: info}
  annotations:
    summary: The lag of {{ $value }} groups is unknown for some partitions
    description: "Lag alerts cannot fire for these partitions. Run: kraftside status"
- alert: KraftsideNoSidecar
  # KraftsideBrokerDown covers the brokers that are down. Their count is absent while the health check is quarantined.
  expr: |-
    max by (cluster_id) ((kraftside_brokers - kraftside_brokers_down or kraftside_brokers)
        * on (instance) group_left (cluster_id) kraftside_cluster_info{scope="local"})
      > count by (cluster_id) (kraftside_cluster_info{scope="local"})
  for: 15m
  labels: {severity: critical}
  annotations:
    summary: A broker of cluster {{ $labels.cluster_id }} has no sidecar
    description: "No sidecar serves the groups that this broker coordinates. Run: kraftside status"
- alert: KraftsideAbsent
  # The chart adds a kafka_cluster matcher, so that the sidecars of another cluster do not mask this alert.
  expr: absent(kraftside_ready)
  for: 15m
  labels: {severity: critical}
  annotations:
    summary: Prometheus has no metrics from any kraftside instance of this cluster
    description: "No other kraftside alert can fire for this cluster. Run: kraftside status"
- alert: KraftsideWorkerDown
  # In a crash loop, some scrapes reach a short-lived worker, which does not report the metric.
  expr: max by (kafka_cluster, instance, cause) (max_over_time(kraftside_worker_down[5m])) > 0
  for: 10m
  labels: {severity: critical}
  annotations:
    summary: The instance {{ $labels.instance }} is idle or keeps restarting ({{ $labels.cause }})
    description: "No other kraftside alert can fire for the groups that it serves. Run: curl http://{{ $labels.instance }}/readyz"
- alert: KraftsideMetadataTailStopped
  expr: max by (kafka_cluster, instance) (kraftside_metadata_lag_seconds) > 60 or max by (kafka_cluster, instance) (kraftside_metadata_problem) > 0
  for: 5m
  labels: {severity: critical}
  annotations:
    summary: The instance {{ $labels.instance }} is not receiving metadata updates
    description: "Its view of topics and brokers is outdated. Run: curl http://{{ $labels.instance }}/readyz"
- alert: KraftsideNotReady
  # This omits the reasons that raise another alert for the same sidecar. One that remains is a notification receiver's missing file.
  expr: |-
    max by (kafka_cluster, instance) (kraftside_ready) == 0
      unless on (instance) (max_over_time(kraftside_worker_down[5m]) > 0 or kraftside_quarantined > 0
        or min_over_time(kraftside_metadata_lag_seconds[5m]) > 60 or min_over_time(kraftside_metadata_problem[5m]) > 0)
  for: 30m
  labels: {severity: warning}
  annotations:
    summary: The instance {{ $labels.instance }} is not ready
    description: "It may miss a problem, or send no notification for it. Run: curl http://{{ $labels.instance }}/readyz"
- alert: KraftsideDrift
  expr: sum by (kafka_cluster, type) (kraftside_group_verdicts{verdict="drift"}) > 0
  for: 15m
  labels: {severity: warning}
  annotations:
    summary: "{{ $value }} {{ $labels.type }} groups have a hash that contradicts the metadata log"
    description: "A broker and the metadata log disagree about topics or racks. Run: kraftside verify"
- alert: KraftsideStale
  expr: sum by (kafka_cluster, type) (kraftside_group_verdicts{verdict="stale"}) > 0
  for: 30m
  labels: {severity: info}
  annotations:
    summary: "{{ $value }} {{ $labels.type }} groups will rebalance when their topics next change"
    description: "Topics or racks changed, and the coordinators have not noticed. Restarting members rarely helps. Run: kraftside groups --verdict stale"
- alert: KraftsideUnknownCause
  # The first rebalance of a cause makes the series, and no increase.
  expr: |-
    sum by (kafka_cluster, type) (
      (kraftside_rebalances_total{cause="unknown"} unless kraftside_rebalances_total{cause="unknown"} offset 1h)
      or increase(kraftside_rebalances_total{cause="unknown"}[1h])
    ) > 0
  labels: {severity: info}
  annotations:
    summary: "{{ $labels.type }} groups rebalanced for an unknown reason"
    description: "Run: kraftside explain --all --since 1h"
- alert: KraftsideInternalError
  # A panic before the first scrape causes no increase, so a quarantine is checked separately.
  expr: |-
    max by (kafka_cluster, instance, component) (increase(kraftside_panics_total[15m])) > 0
      or max by (kafka_cluster, instance, component) (kraftside_quarantined) > 0
  labels: {severity: warning}
  annotations:
    summary: The instance {{ $labels.instance }} recovered from a panic in {{ $labels.component }}
    description: "Some results may be unavailable. Run: kraftside status"
