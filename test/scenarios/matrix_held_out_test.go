//go:build unix

package scenarios

import (
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/score"
)

// heldOutFaults returns the third of the matrix that was not run while the causes were written: the 13 faults whose names
// have the lowest SHA-256 hashes.
func heldOutFaults() []fault {
	return []fault{{
		name: "hung-host",
		truth: halts(heldOut, "both members on one host hang, and a member on another host continues", because("hostStopped"),
			"stuck", "cause/memberStopped", "cause/application"),
		play: func(c *cell) {
			topic := c.newTraffic([]int32{witness, cutOff, witness, cutOff, witness, cutOff}).topic
			c.startTeam(1, topic)
			c.seeds = c.network.remote.seeds()
			remote := c.startTeam(2, topic)
			c.injectFault()
			remote.hang()
		},
	}, {
		name: "coordinator-offline", coordinator: []int32{stopped}, shares: true,
		truth: halts(heldOut, "the only replica of the group's __consumer_offsets partition stops", []string{"coordinatorUnavailable"}),
		play: func(c *cell) {
			c.persist(c.startTeam(1, c.newTraffic(spread).topic))
			c.stopBroker()
		},
	}, {
		name: "reset-back",
		truth: score.Truth{
			Fault: "an operator resets the offsets to the start during a deployment", Cohort: heldOut,
			Causes: because("offsetReset"), Symptoms: withChurn("offsetsRewound", "noConsumers"),
		},
		play: func(c *cell) {
			c.whileStopped(func(topic string) { c.resetOffsets(c.Admin().ListStartOffsets(c.t.Context(), topic)) })
		},
	}, {
		name: "hot-key",
		truth: slows(heldOut, "the traffic of one partition grows fifteenfold", append(because("hotPartition"), "hotPartition"),
			"cause/trafficGrew"),
		play: func(c *cell) {
			t := c.newTraffic(spread)
			c.startTeam(2, t.topic).do("work", "500")
			c.injectFault()
			t.change(func() { t.counts[0] = 15 })
		},
	}, {
		name:  "records-deleted",
		truth: loses(heldOut, "an operator deletes the records during a deployment", because("recordsDeleted")),
		play: func(c *cell) {
			c.whileStopped(func(topic string) {
				ends, err := c.Admin().ListEndOffsets(c.t.Context(), topic)
				c.must(err)
				deleted, err := c.Admin().DeleteRecords(c.t.Context(), ends.Offsets())
				c.must(err)
				c.must(deleted.Error())
			})
		},
	}, {
		name:  "open-transaction",
		truth: halts(heldOut, "a producer leaves a transaction open", []string{"openTransaction"}),
		play: func(c *cell) {
			topic := c.newTraffic(spread).topic
			c.startTeam(1, topic, "isolation.level", "read_committed")
			producer := c.newClient(kgo.TransactionalID(c.group), kgo.TransactionTimeout(longSession))
			c.injectFault()
			c.beginIn(topic, 0)
			c.must(producer.BeginTransaction())
			c.must(produce(c.t.Context(), producer, topic, 1))
		},
	}, {
		name:  "poison-shared",
		truth: halts(heldOut, "three groups retry the same message forever", poisoned, "stuck"),
		play: func(c *cell) {
			const topic, offset = "poison-shared", 85
			c.commits = true
			c.together(topic, func() { c.writeTo(c.place(topic, spread), len(spread)) })
			c.retry(c.startTeam(1, topic), 1, offset)
			c.awaitEnd(topic, 1, offset)
			c.beginIn(topic, 1)
		},
	}, {
		name:  "slow-handler",
		truth: slows(heldOut, "the handler becomes twenty times slower", because("processingSlowed")),
		play: func(c *cell) {
			members := c.startTeam(1, c.newTraffic(spread).topic).do("work", "100")
			c.injectFault()
			members.do("work", "2000")
		},
	}, {
		name:  "dead-pod",
		truth: halts(heldOut, "one of two members is killed, and its session timeout is 10 min", because("memberStopped"), "stuck"),
		play: func(c *cell) {
			members := c.startTeam(2, c.newTraffic(spread).topic, c.withLongSession()...)
			c.injectFault()
			members[0].kill()
		},
	}, {
		name: "group-full",
		truth: slows(heldOut, "the traffic triples, and the group's size limit refuses a new member",
			because("trafficGrew", "groupFull")),
		play: func(c *cell) {
			t := c.newTraffic([]int32{witness, cutOff, witness, cutOff, witness, cutOff})
			c.startTeam(3, t.topic).do("work", "1000")
			c.injectFault()
			t.change(func() { t.counts = []int{3, 3, 3, 3, 3, 3} })
			c.at(c.begins + 1)
			c.startTeam(1, t.topic)
		},
	}, {
		name:  "topic-paused",
		truth: halts(heldOut, "the application pauses one of its two topics", because("topicStopped"), "stuck", "cause/application"),
		play: func(c *cell) {
			first := c.newTraffic([]int32{witness, cutOff}).topic
			second := c.writeTo(c.place(first+"-2", []int32{witness, cutOff}), 2).topic
			m := c.join(c.newMember(), first, second)
			c.injectFault()
			c.beginIn(second, 0, 1)
			m.do("pause", second)
		},
	}, {
		name:  "scaled-down",
		truth: slows(heldOut, "one of two busy members is stopped", because("membersLost"), churn...),
		play: func(c *cell) {
			members := c.startTeam(2, c.newTraffic(spread).topic).do("work", "1300")
			c.injectFault()
			members[:1].do("stop")
		},
	}, {
		name: "credential-deleted", shares: true,
		truth: halts(heldOut, "the user's SCRAM credential is deleted, and the members restart", because("credentialChanged"),
			withChurn("noConsumers")...),
		play: func(c *cell) {
			topic := c.newTraffic(spread).topic
			c.authenticate(topic)
			old := c.startTeam(1, topic)
			c.injectFault()
			deleted, err := c.Admin().AlterUserSCRAMs(c.t.Context(), []kadm.DeleteSCRAM{{User: c.user, Mechanism: kadm.ScramSha256}}, nil)
			c.must(err)
			c.must(deleted.Error())
			c.at(c.begins + 0.3)
			old.do("stop")
			c.startTeam(1, topic)
		},
	}}
}
