package main

import (
	"context"
	"encoding/base64"
	"time"

	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/test/bench/process"
)

// firstRun writes the input for the sidecar's first run, with at least one instance of everything that a cluster can
// contain.
func firstRun(ctx context.Context, c *cluster, _ *receiver, s *process.Sidecar) error {
	c.lead(0, 1)
	c.lead(1, 2)
	c.metadata(
		`FeatureLevelRecord {"name":"metadata.version","featureLevel":33}`,
		`FeatureLevelRecord {"name":"group.version","featureLevel":1}`,
		`RegisterControllerRecord {"controllerId":3000,"incarnationId":"$31","endPoints":[{"name":"CONTROLLER","host":"c1.example","port":9093}],"features":[{"name":"metadata.version","minSupportedVersion":7,"maxSupportedVersion":33}]}`,
		broker(1, "rack-1"), broker(2, "rack-2"), broker(3, "rack-3"),
		`RegisterBrokerRecord {"brokerId":4,"brokerEpoch":5,"incarnationId":"$44","fenced":true,"inControlledShutdown":true,"endPoints":[{"name":"SSL","host":"b4.example","port":9092,"securityProtocol":1}],"logDirs":["$54","$64"],"cordonedLogDirs":["$64"]}`,
		`TopicRecord {"name":"__consumer_offsets","topicId":"$9"}`,
		`PartitionRecord {"topicId":"$9","partitionId":0,"replicas":[1,2],"isr":[1,2],"leader":1,"leaderEpoch":4}`,
		`PartitionRecord {"topicId":"$9","partitionId":1,"replicas":[2,3],"isr":[2,3],"leader":2,"leaderEpoch":6}`,
	)
	c.metadata(
		`TopicRecord {"name":"orders","topicId":"$1"}`,
		`PartitionRecord {"topicId":"$1","partitionId":0,"replicas":[1,2],"isr":[1,2],"leader":1,"leaderEpoch":0,"directories":["$51","$52"]}`,
		`PartitionRecord {"topicId":"$1","partitionId":1,"replicas":[2,3],"isr":[2],"leader":-1,"leaderEpoch":3,"partitionEpoch":70000,"eligibleLeaderReplicas":[3],"lastKnownElr":[3]}`,
		`PartitionRecord {"topicId":"$1","partitionId":2,"replicas":[2,1],"isr":[2,1],"leader":2,"leaderEpoch":3,"addingReplicas":[1],"removingReplicas":[2]}`,
		`TopicRecord {"name":"refunds","topicId":"$2"}`,
		`PartitionRecord {"topicId":"$2","partitionId":0,"replicas":[1],"isr":[1],"leader":1,"leaderEpoch":0}`,
		`PartitionRecord {"topicId":"$2","partitionId":300,"replicas":[1,2,3,4,5],"isr":[1],"leader":1,"leaderEpoch":0,"leaderRecoveryState":1}`,
		`TopicRecord {"name":"unread","topicId":"$3"}`,
	)
	c.metadata(
		`ConfigRecord {"resourceType":2,"resourceName":"orders","name":"retention.ms","value":"1000"}`,
		`ConfigRecord {"resourceType":4,"resourceName":"","name":"group.consumer.session.timeout.ms","value":"45000"}`,
		`ConfigRecord {"resourceType":32,"resourceName":"payments","name":"consumer.session.timeout.ms","value":"46000"}`,
		`ClientQuotaRecord {"entity":[{"entityType":"user","entityName":"ann"},{"entityType":"client-id"}],"key":"producer_byte_rate","value":1024.5}`,
		`ProducerIdsRecord {"brokerId":1,"brokerEpoch":1,"nextProducerId":5000}`,
		`AccessControlEntryRecord {"id":"$21","resourceType":2,"resourceName":"orders","patternType":3,"principal":"User:ann","host":"*","operation":3,"permissionType":3}`,
		`UserScramCredentialRecord {"name":"ann","mechanism":1,"salt":"AQI=","storedKey":"AwQ=","serverKey":"BQY=","iterations":4096}`,
		`DelegationTokenRecord {"owner":"User:ann","requester":"User:bob","renewers":["User:eve"],"issueTimestamp":1800000000000,"maxTimestamp":1800604800000,"expirationTimestamp":1800086400000,"tokenId":"token-1"}`,
	)
	c.groups(
		member("payments", "m1"), member("payments", "m2"),
		`16 {"groupId":"payments","regularExpression":"ref.*"} {"topics":["refunds"],"version":9,"timestamp":1700000000000}`,
		`3 {"groupId":"payments"} {"epoch":3,"metadataHash":"$hash orders"}`,
		target("payments", "m1", "0,1"), target("payments", "m2", "2"),
		`6 {"groupId":"payments"} {"assignmentEpoch":3}`,
		has("payments", "m1", "3", "0,1"), has("payments", "m2", "3", "2"),
		member("billing", "b1"),
		`3 {"groupId":"billing"} {"epoch":8,"metadataHash":"$hash orders"}`,
		target("billing", "b1", "0,1,2"), `6 {"groupId":"billing"} {"assignmentEpoch":8}`, has("billing", "b1", "8", "0,1,2"),
		member("crm", "c1"),
		`3 {"groupId":"crm"} {"epoch":1,"metadataHash":"$hash orders"}`,
		target("crm", "c1", "0,1,2"), `6 {"groupId":"crm"} {"assignmentEpoch":1}`, has("crm", "c1", "1", "0,1,2"),
		`4 {"groupId":"of-4.0"} {"topics":[{"topicId":"$1","topicName":"orders","numPartitions":3,"partitionMetadata":[{"partition":0,"racks":["rack-1"]}]}]}`,
		`3 {"groupId":"of-4.0"} {"epoch":1}`,
		`3 {"groupId":"left"} {"epoch":2}`, `6 {"groupId":"left"} {"assignmentEpoch":2}`, `6 {"groupId":"left"} null`, // its assignment epoch is now -1
		`1 {"group":"payments","topic":"orders","partition":0} {"offset":41,"leaderEpoch":0,"metadata":"until noon","commitTimestamp":1700000000000}`,
		`1 {"group":"simple","topic":"orders","partition":1} {"offset":7,"leaderEpoch":-1,"commitTimestamp":1700000000000}`,
	)
	c.groups(
		`10 {"groupId":"shared","memberId":"s1"} {"rackId":"rack-1","clientId":"c2","clientHost":"/10.0.0.2","subscribedTopicNames":["orders"]}`,
		`11 {"groupId":"shared"} {"epoch":2,"metadataHash":"$hash orders"}`,
		`13 {"groupId":"shared","memberId":"s1"} {"topicPartitions":[{"topicId":"$1","partitions":[0]}]}`,
		`12 {"groupId":"shared"} {"assignmentEpoch":2}`,
		`14 {"groupId":"shared","memberId":"s1"} {"memberEpoch":2,"assignedPartitions":[{"topicId":"$1","partitions":[0]}]}`,
		`15 {"groupId":"shared"} {"initializedTopics":[{"topicId":"$1","topicName":"orders","partitions":[0,1]}],"deletingTopics":[{"topicId":"$8","topicName":"gone"}]}`,
		`19 {"groupId":"wordcount","memberId":"t1"} {"clientId":"c3","clientHost":"/10.0.0.3","topologyEpoch":1,"processId":"p1","userEndpoint":{"host":"app.example","port":8080},"clientTags":[{"key":"zone","value":"a"}]}`,
		`23 {"groupId":"wordcount"} {"epoch":1,"subtopologies":[{"subtopologyId":"0","sourceTopics":["orders"],"repartitionSinkTopics":["again"],"repartitionSourceTopics":[{"name":"again","partitions":2}],"stateChangelogTopics":[{"name":"log","replicationFactor":3,"topicConfigs":[{"key":"cleanup.policy","value":"compact"}]}]}]}`,
		`17 {"groupId":"wordcount"} {"epoch":5,"metadataHash":"$hash orders","validatedTopologyEpoch":1,"lastAssignmentConfigs":[{"key":"num.standby.replicas","value":"1"}]}`,
		`21 {"groupId":"wordcount","memberId":"t1"} {"activeTasks":[{"subtopologyId":"0","partitions":[0,1,2]}]}`,
		`20 {"groupId":"wordcount"} {"assignmentEpoch":5}`,
		`22 {"groupId":"wordcount","memberId":"t1"} {"memberEpoch":5,"previousMemberEpoch":5,"activeTasks":[{"subtopologyId":"0","partitions":[0,1]}],"warmupTasks":[{"subtopologyId":"1","partitions":[0]}],"activeTasksPendingRevocation":[{"subtopologyId":"0","partitions":[2]}]}`,
		classic("old", 7, "w1"),
		`11 {"groupId":"shared"} {"epoch":3,"metadataHash":"$hash orders"}`,
		`7 {"groupId":"old","memberId":"w1"} null`, // Kafka would not replay this, since the group is classic
	)
	c.transaction("committed", true, `1 {"group":"payments","topic":"orders","partition":1} {"offset":42,"commitTimestamp":1700000000000}`)
	c.transaction("open", false, `1 {"group":"payments","topic":"orders","partition":2} {"offset":43,"commitTimestamp":1700000000000}`)
	return c.await(ctx, s, "/readyz", "/v1/groups/old")
}

// await waits until the sidecar has caught up and serves the given paths.
func (c *cluster) await(ctx context.Context, s *process.Sidecar, paths ...string) error {
	if c.err != nil {
		return c.err
	}
	return s.Await(ctx, time.Minute, 100*time.Millisecond, paths...)
}

// secondRun writes the input for the sidecar's second run. Afterward, the store holds rebalances that are complete,
// open, and not yet explained. It also holds a pending export, a finished export of an open rebalance, and an export
// that is still in flight.
func secondRun(ctx context.Context, c *cluster, r *receiver, s *process.Sidecar) error {
	// A rebalance is not reported until the metadata log is two seconds past it.
	settle := func() {
		_ = pause.For(ctx, 3*time.Second) // await reports a canceled ctx
		c.metadata(`NoOpRecord`)
		_ = pause.For(ctx, 3*time.Second)
	}
	if err := c.await(ctx, s, "/readyz"); err != nil {
		return err
	}
	c.lead(1, 3)
	c.metadata(broker(3, "rack-9"), `PartitionChangeRecord {"topicId":"$9","partitionId":1,"leader":3}`)
	c.metadata(`PartitionChangeRecord {"topicId":"$1","partitionId":1,"isr":[2,3],"leader":2}`)
	c.metadata(`TopicRecord {"name":"passing","topicId":"$4"}`, `PartitionRecord {"topicId":"$4","partitionId":0,"replicas":[1],"isr":[1],"leader":1,"leaderEpoch":0}`)
	c.metadata(`PartitionRecord {"topicId":"$2","partitionId":1,"replicas":[3],"isr":[3],"leader":3,"leaderEpoch":0}`, `RemoveTopicRecord {"topicId":"$4"}`)
	c.groups(
		`3 {"groupId":"payments"} {"epoch":4,"metadataHash":"$hash orders"}`, `6 {"groupId":"payments"} {"assignmentEpoch":4}`,
		has("payments", "m1", "4", "0,1"), has("payments", "m2", "4", "2"),
	)
	c.joins("billing", "b1", "b2", "9")
	settle()

	r.busy.Store(true)
	c.joins("crm", "c1", "c2", "2")
	c.groups(classic("old", 9, "w2"))
	settle()
	for r.refused.Load() == 0 && ctx.Err() == nil {
		_ = pause.For(ctx, 100*time.Millisecond)
	}
	// No image explains this hash, and no metadata record follows it.
	c.groups(member("late", "l1"), `3 {"groupId":"late"} {"epoch":1,"metadataHash":99}`)
	return c.await(ctx, s, "/readyz", "/v1/groups/late")
}

// joins writes the records for a second member joining a group at the given epoch. The new member's target assignment
// includes a partition that the first member has not revoked yet.
func (c *cluster) joins(group, first, second, epoch string) {
	c.groups(
		member(group, second), `3 {"groupId":"`+group+`"} {"epoch":`+epoch+`,"metadataHash":"$hash orders"}`,
		target(group, first, "0,1"), target(group, second, "2"), `6 {"groupId":"`+group+`"} {"assignmentEpoch":`+epoch+`}`,
		`8 {"groupId":"`+group+`","memberId":"`+second+`"} {"memberEpoch":`+epoch+`,"state":2}`,
	)
}

func broker(id byte, rack string) string {
	n := string('0' + id)
	return `RegisterBrokerRecord {"brokerId":` + n + `,"brokerEpoch":1,"incarnationId":"$4` + n + `","rack":"` + rack + `","logDirs":["$5` + n + `"],` +
		`"endPoints":[{"name":"PLAINTEXT","host":"b` + n + `.example","port":9092}],"features":[{"name":"metadata.version","minSupportedVersion":7,"maxSupportedVersion":33}]}`
}

func member(group, id string) string {
	return `5 {"groupId":"` + group + `","memberId":"` + id + `"} {"instanceId":"i-` + id + `","rackId":"rack-1","clientId":"c-` + id + `","clientHost":"/10.0.0.1",` +
		`"subscribedTopicNames":["orders"],"serverAssignor":"uniform","rebalanceTimeoutMs":300000}`
}

func target(group, id, partitions string) string {
	return `7 {"groupId":"` + group + `","memberId":"` + id + `"} {"topicPartitions":[{"topicId":"$1","partitions":[` + partitions + `]}]}`
}

func has(group, id, epoch, partitions string) string {
	return `8 {"groupId":"` + group + `","memberId":"` + id + `"} {"memberEpoch":` + epoch + `,"assignedPartitions":[{"topicId":"$1","partitions":[` + partitions + `]}]}`
}

// classic returns the record for one generation of a classic consumer group with a single member.
func classic(group string, generation byte, id string) string {
	// Consumer protocol version 0, with the topic orders and no user data.
	subscription := base64.StdEncoding.EncodeToString([]byte("\x00\x00\x00\x00\x00\x01\x00\x06orders\xff\xff\xff\xff"))
	assignment := base64.StdEncoding.EncodeToString([]byte("\x00\x00\x00\x00\x00\x01\x00\x06orders\x00\x00\x00\x01\x00\x00\x00\x00\xff\xff\xff\xff"))
	return `2 {"group":"` + group + `"} {"protocolType":"consumer","generation":` + string('0'+generation) + `,"protocol":"range","leader":"` + id + `",` +
		`"members":[{"memberId":"` + id + `","clientId":"c-` + id + `","clientHost":"/10.0.0.4","rebalanceTimeout":300000,"sessionTimeout":45000,` +
		`"subscription":"` + subscription + `","assignment":"` + assignment + `"}]}`
}
