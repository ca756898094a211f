//go:build unix

package scenarios

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/web/api"
)

const instanceID = "group.instance.id"

// groupTrials returns the trials of the findings whose remedy changes the application or its offsets.
func groupTrials() []trial {
	return []trial{
		{"retired", "noConsumers", rdClassic, "Delete the group with `kafka-consumer-groups.sh`", nil, func(p *patient) {
			members, _ := p.running(1)
			members.do("stop")
			p.told("noConsumers", "Only if the application has been retired") // the command is printed only hours later
			p.runTool("kafka-consumer-groups.sh", "--delete", "--group", p.group)
			groups, err := p.Admin().ListGroups(p.t.Context())
			require.NotContains(p.t, groups, p.group, err)
		}},
		{"topic-retired", "topicUnsubscribed", rdClassic, "Delete the offsets with `kafka-consumer-groups.sh`", nil, func(p *patient) {
			kept, dropped := p.newTraffic(onWitness).topic, p.writeTo(p.place(p.group+"-old", onWitness), 4).topic
			p.startTeam(1, kept)
			old := p.startTeam(1, dropped)
			time.Sleep(310 * time.Second)
			old.do("stop")
			p.told("topicUnsubscribed", "listener is running") // the command is printed only a day after a subscriber was lost
			p.runTool("kafka-consumer-groups.sh", "--delete-offsets", "--group", p.group, "--topic", dropped)
			p.gone("topicUnsubscribed")
			p.cured(list(kept))
		}},
		{"hung-member", "cause/memberStopped", rdConsumer, "Restart the named member", nil, func(p *patient) {
			members, t := p.running(2)
			members[:1].hang()
			require.Contains(p.t, p.told("cause/memberStopped", "restart").evidence, p.clientID(1))
			members[0].kill()
			p.startTeam(1, t.topic)
			p.cured(list(t.topic))
		}},
		{"blocked-rebalance", "rebalanceWaiting", javaConsumer, "Restart the named member", nil, func(p *patient) {
			members, t := p.running(1)
			members.hang()
			time.Sleep(5 * time.Second)
			p.startTeam(1, t.topic)
			require.Contains(p.t, p.told("rebalanceWaiting", "restart it").evidence, p.clientID(1))
			members[0].kill()
			p.cured(list(t.topic))
		}},
		{"stale-instance", "cause/staleInstance", rdClassic, "Remove the named instance from the group", nil, func(p *patient) {
			topic, session := p.newTraffic(onWitness).topic, p.withLongSession()
			start := func(id string) team { return p.startTeam(1, topic, append(session[:4:4], "group.instance.id", id)...) }
			start("pod-a")
			old := start("pod-b")
			time.Sleep(2 * habitTime) // members that join within two minutes count as one deployment
			old.do("stop")
			time.Sleep(5 * time.Second) // otherwise, its final commit looks like a response to the rebalance
			start("pod-c")
			instance := p.told("cause/staleInstance", "removeMembersFromConsumerGroup").match(`static member (\S+) was replaced`)
			left, err := p.Admin().LeaveGroup(p.t.Context(), kadm.LeaveGroup(p.group).InstanceIDs(instance))
			p.must(errors.Join(err, left.Error()))
			p.cured(list(topic))
		}},
		{"traffic", "cause/trafficGrew fallingBehind", franzClassic, "Scale up to the printed number of members", nil, func(p *patient) {
			t := p.newTraffic(slices.Repeat([]int32{witness}, 6))
			p.startTeam(1, t.topic).do("work", "350")
			time.Sleep(2 * habitTime)
			t.change(func() { t.counts = []int{2, 2, 2, 2, 2, 2} })
			time.Sleep(30 * time.Second)
			t.change(func() { t.counts = []int{3, 3, 3, 3, 3, 3} })
			p.startTeam(p.told("cause/trafficGrew").number(`at least (\d+) members`)-1, t.topic).do("work", "350")
			p.cured(list(t.topic))
		}},
		{"hot-key", "hotPartition cause/hotPartition", rdClassic, "Spread the keys", nil, func(p *patient) {
			members, t := p.running(2)
			time.Sleep(habitTime) // the traffic before the onset is measured over at least a minute of the group's life
			members.do("work", "300")
			t.change(func() { t.counts = []int{20, 1, 1, 1} })
			p.told("cause/hotPartition", "Spread the message keys")
			t.change(func() { t.counts = []int{1, 1, 1, 1} })
			p.cured(list(t.topic))
		}},
		{"single-commits", "commitsEveryMessage", javaClassic, "Commit on a timer", nil, func(p *patient) {
			topic := p.newTraffic([]int32{witness}).topic
			p.send(topic, 1000)
			m := p.newMember("enable.auto.commit", "false", "max.poll.records", "1", "auto.offset.reset", "earliest")
			p.join(m.do("commit").do("work", "300"), topic)
			p.told("commitsEveryMessage", "on a timer")
			m.do("stop")
			p.join(p.newMember(), topic)
			p.gone("commitsEveryMessage")
			p.cured(list(topic))
		}},
		{"idle", "idleMembers", rdConsumer, "Add partitions", nil, func(p *patient) {
			topic := p.newTraffic([]int32{witness}).topic
			p.startTeam(2, topic)
			p.told("idleMembers", "add partitions")
			p.extend(topic, 1, 2)
			p.gone("idleMembers")
			p.cured(list(topic))
		}},
		{"uneven", "unevenAssignment", rdClassic, "Use the round-robin assignor", nil, func(p *patient) {
			topics := list(p.newTraffic([]int32{witness}).topic, p.writeTo(p.place(p.group+"-2", []int32{witness}), 1).topic)
			start := func(assignor string) (all team) {
				for range 2 {
					all = append(all, p.join(p.newMember("partition.assignment.strategy", assignor), topics...))
				}
				return all
			}
			old := start("range")
			p.told("unevenAssignment", "round-robin")
			old.do("stop")
			start("roundrobin")
			p.settle(2)
			p.gone("unevenAssignment")
			p.cured(topics)
		}},
		{"new-partitions", "partitionsUnassigned", franzClassic, "Restart a member", nil, func(p *patient) {
			members, t := p.running(1)
			p.extend(t.topic, 4, 5)
			p.send(t.topic, 0, 0, 0, 0, 3)
			p.told("partitionsUnassigned", "restart a member")
			p.replace(members, t.topic)
			p.cured(list(t.topic))
		}},
		{"shared-id", "subscriptionsDiffer assignedToNonSubscriber", "KafkaJS, classic", "Give each application its own `group.id`", nil, func(p *patient) {
			first, second := p.newTraffic(onWitness).topic, p.writeTo(p.place(p.group+"-2", onWitness), 4).topic
			p.startTeam(1, first)
			time.Sleep(20 * time.Second)
			other, own := p.startTeam(1, second), p.group
			await.True(p.t, "kraftside suspects two applications", func() bool {
				all, _ := p.findings() // an error lists nothing
				return slices.ContainsFunc(all, func(f api.Finding) bool { return strings.Contains(f.FullRemedy(), "share this group.id") })
			})
			p.group = groupCoordinatedBy("own-id", nil)
			p.replace(other, second)
			p.cured(list(second))
			p.group = own
			p.cured(list(first))
		}},
		{"one-short", "commitsOneShort", "sarama, classic", "Commit the next offset", nil, func(p *patient) {
			topic := p.place(p.run.Scenario, onWitness)
			old := p.join(p.newMember().do("commit", "same"), topic)
			for range 3 {
				time.Sleep(15 * time.Second)
				p.send(topic, 2, 2, 2, 2)
			}
			p.told("commitsOneShort", "plus 1")
			p.commits = true
			p.replace(team{old}, topic)
			p.gone("commitsOneShort")
			p.cured(list(topic))
		}},
		{"no-commits", "neverCommitted", rdClassic, "Turn on commits", nil, func(p *patient) {
			members, t := p.running(1, "enable.auto.commit", "false")
			p.told("neverCommitted", "commits")
			p.replace(members, t.topic)
			p.cured(list(t.topic), "offsetResetApplied")
		}},
		{"ahead", "aheadOfLog", rdClassic, "Reset the offsets with `kafka-consumer-groups.sh`", nil, func(p *patient) {
			topic := p.newTraffic([]int32{witness}).topic
			p.resetOffsets(kadm.ListedOffsets{topic: {0: {Topic: topic, Offset: 1_000_000, LeaderEpoch: -1}}}, nil)
			p.told("aheadOfLog", "Find out what committed them")
			p.runTool("kafka-consumer-groups.sh", "--reset-offsets", "--group", p.group, "--topic", topic, "--to-earliest", "--execute")
			p.startTeam(1, topic)
			p.cured(list(topic), "offsetsRewound")
		}},
		{"skipped", "offsetsSkipped", rdClassic, "Reset the group to the printed offset", nil, func(p *patient) {
			topic := p.newTraffic([]int32{witness}).topic
			members := p.startTeam(1, topic)
			time.Sleep(30 * time.Second)
			members.do("stop")
			time.Sleep(40 * time.Second)
			before := p.committed()
			p.resetOffsets(p.Admin().ListEndOffsets(p.t.Context(), topic))
			offset := p.told("offsetsSkipped", "reset it to the previous offsets").match(`went from (\d+) to`)
			p.runTool("kafka-consumer-groups.sh", "--reset-offsets", "--group", p.group, "--topic", topic, "--to-offset", offset, "--execute")
			require.Equal(p.t, before, p.committed())
			p.startTeam(1, topic)
			p.cured(list(topic), "offsetsRewound", "offsetsSkipped")
		}},
		{"same-instance", "instanceIdConflict", javaClassic, "Give each consumer its own `group.instance.id`", nil, func(p *patient) {
			topic := p.newTraffic(onWitness).topic
			members := team{p.newMember(instanceID, "pod-0"), p.newMember(instanceID, "pod-0")}
			for range 4 { // the fenced process exits and is restarted
				for _, m := range members {
					m.do("start", topic)
					time.Sleep(6 * time.Second)
				}
			}
			p.told("instanceIdConflict", "give each consumer its own")
			members[0].set(instanceID, "pod-1").do("start", topic)
			p.staysInEpoch(2, func() { p.cured(list(topic), "instanceIdConflict") })
		}},
		{"pending-commit", "cause/pendingCommit", franzClassic, "Restart the application with its `transactional.id`", nil, func(p *patient) {
			topic := p.newTraffic([]int32{witness}).topic
			start := func(ends func() bool) *kgo.GroupTransactSession {
				s, err := kgo.NewGroupTransactSession(kgo.SeedBrokers(p.Bootstrap()[0]), kgo.ConsumerGroup(p.group), kgo.ConsumeTopics(topic),
					kgo.TransactionalID(p.group), kgo.TransactionTimeout(15*time.Minute))
				p.must(err)
				p.t.Cleanup(s.Close)
				p.every(2*time.Second, func(ctx context.Context) {
					if s.PollFetches(ctx).NumRecords() > 0 && ends() && s.Begin() == nil {
						_, _ = s.End(ctx, kgo.TryCommit) // the trial fails unless the offsets advance
					}
				})
				return s
			}
			hangsAt := time.Now().Add(habitTime)
			old := start(func() bool { return time.Now().Before(hangsAt) })
			time.Sleep(habitTime + 5*time.Second)
			p.commitWithoutEnding(old.Client(), topic)
			p.told("cause/pendingCommit", "the application has to end it")
			old.Close()
			_, _, err := start(func() bool { return true }).Client().ProducerID(p.t.Context())
			p.must(err)
			p.cured(list(topic))
		}},
	}
}

// commitWithoutEnding adds an offset commit to a transaction of the client, and leaves the transaction open.
func (p *patient) commitWithoutEnding(client *kgo.Client, topic string) {
	ctx := p.t.Context()
	id, epoch, err := client.ProducerID(ctx)
	p.must(err)
	add := &kmsg.AddOffsetsToTxnRequest{TransactionalID: p.group, ProducerID: id, ProducerEpoch: epoch, Group: p.group}
	added, err := add.RequestWith(ctx, client)
	p.must(err)
	p.must(kerr.ErrorForCode(added.ErrorCode))
	commit := &kmsg.TxnOffsetCommitRequest{TransactionalID: p.group, ProducerID: id, ProducerEpoch: epoch, Group: p.group}
	commit.MemberID, commit.Generation = client.GroupMetadata()
	topics, err := p.Admin().ListTopics(ctx, topic)
	p.must(err)
	commit.Topics = []kmsg.TxnOffsetCommitRequestTopic{{
		Topic: topic, TopicID: topics[topic].ID, Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: p.committed() + 1, LeaderEpoch: -1}},
	}}
	committed, err := commit.RequestWith(ctx, client)
	p.must(err)
	p.must(kerr.ErrorForCode(committed.Topics[0].Partitions[0].ErrorCode))
}

// restartAll restarts Java members one after the other. Each is down for the given time.
func (all team) restartAll(away time.Duration, topic string) {
	for _, m := range all {
		m.do("stop")
		time.Sleep(away)
		m.do("start", topic)
		time.Sleep(8 * time.Second)
	}
}

// adviceTrials returns the trials of `kraftside advise`. Each repeats the disturbance after following the advice.
func adviceTrials() []trial {
	cooperative := func(p *patient) {
		members, t := p.running(2)
		members.do("work", "600")
		extra := p.startTeam(1, t.topic)
		p.settle(3)
		time.Sleep(15 * time.Second)
		extra.do("stop")
		r := p.told("advice/eagerAssignor")
		settings := list("partition.assignment.strategy", r.match(`partition.assignment.strategy=([\w.-]*\w)`))
		if p.lib == java {
			both := list(settings[0], settings[1]+",org.apache.kafka.clients.consumer.RangeAssignor")
			require.Contains(p.t, r.remedy, "two rolling restarts")
			for _, step := range [][]string{both, settings} {
				for _, m := range members {
					team{m.set(step...)}.restartAll(0, t.topic)
				}
			}
		} else {
			require.Contains(p.t, r.remedy, "stop all members first")
			p.replace(members, t.topic, settings[0], r.match(`strategy=([\w-]+) in librdkafka`))
		}
		p.settle(2)
		described, err := p.Admin().DescribeGroups(p.t.Context(), p.group)
		require.Equal(p.t, "cooperative-sticky", described[p.group].Protocol, err)
		p.cured(list(t.topic), "rebalanceStorm")
	}
	return []trial{
		{"restarts", "advice/restarts", javaConsumer, "Set `group.instance.id`", nil, func(p *patient) {
			members, t := p.running(2)
			members.restartAll(5*time.Second, t.topic)
			p.told("advice/restarts", "give each consumer its own group.instance.id")
			for i, m := range members {
				m.set(instanceID, fmt.Sprint("pod-", i))
			}
			members.restartAll(0, t.topic)
			p.staysInEpoch(2, func() { members.restartAll(5*time.Second, t.topic) })
			p.cured(list(t.topic))
		}},
		{"slow-member", "advice/slowMembers cause/slowProcessing", javaClassic, "Raise `max.poll.interval.ms` above the printed time", nil, func(p *patient) {
			members, t := p.running(1, "max.poll.interval.ms", "15000")
			stall := func() { members.do("busy", "25000"); time.Sleep(35 * time.Second) }
			stall()
			stall()
			members[0].set("max.poll.interval.ms", fmt.Sprint(p.told("advice/slowMembers", "max.poll.interval.ms").above("above")))
			members.restartAll(0, t.topic)
			p.staysInEpoch(1, stall)
			p.cured(list(t.topic), "memberTimeouts")
		}},
		{"slow-handler", "advice/slowMembers", "KafkaJS, classic", "Raise both timeouts above the printed time", nil, func(p *patient) {
			members, t := p.running(1)
			stall := func() {
				members.do("at", "0", fmt.Sprint(p.nextOffset(t.topic, 0)), "45000")
				time.Sleep(65 * time.Second)
				members.do("at", "0", "0", "0")
			}
			stall()
			timeout := fmt.Sprint(p.told("advice/slowMembers", "sessionTimeout and rebalance timeout").above("above"))
			members = p.replace(members, t.topic, "session.timeout.ms", timeout, "max.poll.interval.ms", timeout)
			p.awaitCaughtUp(t.topic)
			p.staysInEpoch(1, stall)
			p.cured(list(t.topic), "memberTimeouts")
		}},
		{"late-static", "advice/lateStaticMembers", javaClassic, "Raise `session.timeout.ms` by the printed time", nil, func(p *patient) {
			const session = 10_000
			topic := p.newTraffic(onWitness).topic
			members := append(p.startTeam(1, topic, instanceID, "pod-0", "session.timeout.ms", fmt.Sprint(session)),
				p.startTeam(1, topic, instanceID, "pod-1", "session.timeout.ms", fmt.Sprint(session))...)
			time.Sleep(30 * time.Second)
			members[1:].restartAll(25*time.Second, topic)
			more := p.told("advice/lateStaticMembers", "session.timeout.ms").above("by more than")
			for _, m := range members {
				team{m.set("session.timeout.ms", fmt.Sprint(session+more))}.restartAll(0, topic)
			}
			p.staysInEpoch(2, func() { members[1:].restartAll(25*time.Second, topic) })
			p.cured(list(topic))
		}},
		{"new-instances", "advice/changingInstanceIds", rdClassic, "Unset `group.instance.id`", nil, func(p *patient) {
			topic := p.newTraffic(onWitness).topic
			members := append(p.startTeam(1, topic, instanceID, "pod-a"), p.startTeam(1, topic, instanceID, "pod-b")...)
			time.Sleep(habitTime)
			members[1] = p.replace(members[1:], topic, instanceID, "pod-c")[0]
			p.told("advice/changingInstanceIds", "unset it")
			members = p.replace(members, topic)
			time.Sleep(50 * time.Second) // the static members' sessions expire
			p.settle(2)
			p.shrinksWithin(20*time.Second, 1, func() { members[1:].do("stop") })
			p.cured(list(topic))
		}},
		{"dead-member", "advice/deadMembers", rdClassic, "Lower `session.timeout.ms`", nil, func(p *patient) {
			members, t := p.running(2)
			members[1].kill()
			p.told("advice/deadMembers", "lower the client's session.timeout.ms")
			members = append(p.replace(members[:1], t.topic, "session.timeout.ms", "10000"), p.startTeam(1, t.topic, "session.timeout.ms", "10000")...)
			p.settle(2)
			p.shrinksWithin(25*time.Second, 1, members[1].kill)
			p.cured(list(t.topic))
		}},
		{"paused-process", "memberTimeouts cause/sessionTimeout", rdClassic, "Raise `session.timeout.ms`", nil, func(p *patient) {
			members, t := p.running(2, "session.timeout.ms", "10000")
			freeze := func() { members[1].pause(18 * time.Second); time.Sleep(15 * time.Second) }
			for range 3 {
				freeze()
			}
			p.told("memberTimeouts", "raise session.timeout.ms")
			members = p.replace(members, t.topic, "session.timeout.ms", "45000")
			p.staysInEpoch(2, freeze)
			p.cured(list(t.topic), "memberTimeouts")
		}},
		{"eager-java", "advice/eagerAssignor", javaClassic, "Switch to the printed assignor with two rolling restarts", nil, cooperative},
		{"eager-librdkafka", "advice/eagerAssignor", rdClassic, "Stop all members, and switch to the printed assignor", nil, cooperative},
	}
}

// withoutRacks needs brokers in different racks.
var withoutRacks = trial{"racks", "advice/racks", javaClassic, "Remove `client.rack`", nil, func(p *patient) {
	topic, broker := p.newTraffic([]int32{witness}).topic, int32(witness)
	move := func() {
		broker = witness + expendable - broker
		moved, err := p.Admin().AlterPartitionAssignments(p.t.Context(), kadm.AlterPartitionAssignmentsReq{topic: {0: {broker}}})
		p.must(errors.Join(err, moved.Error()))
		time.Sleep(20 * time.Second)
	}
	members := p.startTeam(1, topic, "client.rack", "rack-1", "metadata.max.age.ms", "1000")
	p.awaitCaughtUp(topic)
	move()
	p.told("advice/racks", "Remove client.rack")
	p.replace(members, topic, "metadata.max.age.ms", "1000")
	p.staysInEpoch(1, move)
	p.cured(list(topic))
}}
