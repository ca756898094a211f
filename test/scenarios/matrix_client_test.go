//go:build unix

package scenarios

import (
	"bytes"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/score"
)

// slows returns the truth of a fault that makes a group fall behind.
func slows(cohort, fault string, causes []string, symptoms ...string) score.Truth {
	return score.Truth{Fault: fault, Causes: causes, Symptoms: append(symptoms, "fallingBehind", "behind"), Ongoing: true, Cohort: cohort}
}

// loses returns the truth of a fault that deletes the backlog of a stopped group.
func loses(cohort, fault string, causes []string, symptoms ...string) score.Truth {
	return score.Truth{
		Fault: fault, Causes: causes, Pages: true, Cohort: cohort, Symptoms: withChurn(append(symptoms, "messagesLost", "noConsumers", "retentionRisk")...),
	}
}

// withoutTrace marks the truth of a fault that Kafka does not record.
func withoutTrace(t score.Truth) score.Truth {
	t.LeavesNoTrace = true
	return t
}

// withoutCodecs lists libraries that cannot decompress LZ4 unless another package is installed.
var withoutCodecs = classicClients(kafkaJS, kafkaPython, aiokafka)

// whileStopped stops a group's only member for a deployment, and injects a fault into its topic before it returns.
func (c *cell) whileStopped(inject func(topic string)) {
	topic := c.newTraffic(spread, "segment.ms", "10000").topic
	old := c.startTeam(1, topic)
	c.at(c.begins - 1)
	old.do("stop")
	c.injectFault()
	inject(topic)
	c.at(c.begins + 0.7)
	c.startTeam(1, topic)
}

// clientFaults returns the faults of the matrix that concern the application, its client library or its messages.
func clientFaults() []fault {
	return []fault{{
		name:  "hung-member",
		truth: halts(inMatrix, "the handler of one of two members hangs", because("memberStopped"), "stuck", "cause/application"),
		play: func(c *cell) {
			members := c.startTeam(2, c.newTraffic(spread).topic)
			c.injectFault()
			members[:1].hang()
		},
	}, {
		name:  "all-hung",
		truth: halts(inMatrix, "the handlers of both members hang", because("application"), "stuck"),
		play: func(c *cell) {
			members := c.startTeam(2, c.newTraffic(spread).topic)
			c.injectFault()
			members.hang()
		},
	}, {
		name:  "commits-rejected",
		truth: halts(inMatrix, "the application's commits exceed offset.metadata.max.bytes", because("application"), "stuck"),
		play: func(c *cell) {
			c.commits = true
			members := c.persist(c.startTeam(1, c.newTraffic(spread).topic))
			c.injectFault()
			members.do("metadata", "5000")
		},
	}, {
		name:  "poison-retry",
		truth: halts(inMatrix, "the handler retries one message forever", poisoned, "stuck"),
		play: func(c *cell) {
			c.commits = true
			topic := c.newTraffic(spread).topic
			members := c.startTeam(1, topic)
			c.injectFault()
			c.beginIn(topic, 1)
			c.retry(members, 1, c.nextOffset(topic, 1))
		},
	}, {
		name: "poison-crash",
		truth: halts(inMatrix, "one message crashes the process, which is restarted every 55 s", poisoned,
			withChurn("stuck", "noConsumers", "crashLoop", "fallingBehind", "behind", "memberTimeouts", "cause/application")...),
		play: func(c *cell) {
			c.commits = true
			topic := c.newTraffic(spread).topic
			m := c.startTeam(1, topic)[0]
			c.injectFault()
			offset := c.nextOffset(topic, 1)
			c.crashAt(m, 1, offset)
			for range 4 {
				time.Sleep(55 * time.Second) // longer than the session timeout
				c.join(c.crashAt(c.newMember(), 1, offset), topic)
			}
		},
	}, {
		name: "missing-codec", clients: withoutCodecs,
		truth: halts(inMatrix, "the producer switches to a codec that the client lacks", because("unsupportedCodec"),
			withChurn("stuck", "noConsumers")...),
		play: func(c *cell) {
			t := c.newTraffic(spread)
			c.startTeam(1, t.topic)
			compressing := c.newClient(kgo.ProducerBatchCompression(kgo.Lz4Compression()))
			c.injectFault()
			t.change(func() { t.client = compressing })
		},
	}, {
		name: "topic-codec", clients: withoutCodecs,
		truth: halts(inMatrix, "the topic's compression.type is set to a codec that the client lacks", because("unsupportedCodec"),
			withChurn("stuck", "noConsumers", "cause/settingChanged")...),
		play: func(c *cell) {
			topic := c.newTraffic(spread).topic
			c.startTeam(1, topic)
			c.injectFault()
			c.configure(configOfTopic, topic, "compression.type", "lz4")
		},
	}, {
		name: "oversized-batch", clients: []client{{librdkafka, "consumer"}, {franzGo, "classic"}, {sarama, "classic"}},
		truth: halts(inMatrix, "one message is larger than the client accepts", because("oversizedBatch"),
			withChurn("stuck", "cause/badRecord")...),
		play: func(c *cell) {
			topic := c.newTraffic(spread, "max.message.bytes", "5000000").topic
			settings := []string{"receive.message.max.bytes", "1100000"}
			if c.lib == librdkafka {
				settings = append(settings, "fetch.max.bytes", "1000000")
			}
			c.startTeam(1, topic, settings...)
			c.injectFault()
			large := &kgo.Record{Topic: topic, Partition: 1, Value: bytes.Repeat([]byte{'v'}, 2<<20)}
			c.must(c.newClient(kgo.ProducerBatchMaxBytes(4<<20)).ProduceSync(c.t.Context(), large).FirstErr())
		},
	}, {
		name:  "traffic-spike",
		truth: slows(inMatrix, "the traffic grows fivefold", because("trafficGrew")),
		play: func(c *cell) {
			t := c.newTraffic(spread)
			c.startTeam(1, t.topic).do("work", "400")
			c.injectFault()
			t.change(func() { t.counts = []int{5, 5, 5, 5} })
		},
	}, {
		name: "refused-pods",
		truth: withoutTrace(slows(inMatrix, "a rollout replaces a member with a pod whose assignor is refused", because("joinRefused"),
			withChurn("cause/membersLost")...)),
		clients: []client{{java, "consumer"}, {librdkafka, "classic"}, {franzGo, "classic"}},
		play: func(c *cell) {
			topic := c.newTraffic(spread).topic
			old := c.startTeam(2, topic).do("work", "1300")
			c.injectFault()
			old[:1].do("stop")
			c.persist(c.startTeam(1, topic, map[string][]string{
				java:       {"group.remote.assignor", "missing"},
				librdkafka: {"partition.assignment.strategy", "cooperative-sticky"},
				franzGo:    {"partition.assignment.strategy", "range"},
			}[c.lib]...))
		},
	}, {
		name: "new-instance-ids",
		truth: halts(inMatrix, "a rollout replaces a static member with a member that has another instance ID", because("staleInstance"),
			withChurn("stuck", "cause/memberStopped")...),
		play: func(c *cell) {
			topic, session := c.newTraffic(spread).topic, c.withLongSession()
			start := func(id string) team {
				return c.startTeam(1, topic, slices.Concat(session, []string{"group.instance.id", id})...)
			}
			start("pod-7d9f-a")
			old := start("pod-7d9f-b")
			c.injectFault()
			old.do("stop")
			start("pod-58c4-c")
		},
	}, {
		name: "poll-timeout", clients: []client{{java, "consumer"}, {librdkafka, "classic"}, {kafkaPython, "classic"}},
		truth: halts(inMatrix, "a message takes longer than max.poll.interval.ms", because("slowProcessing"),
			withChurn("stuck", "noConsumers", "crashLoop", "memberTimeouts", "rebalanceStorm", "fallingBehind", "behind", pollTimeout,
				"cause/application", "cause/processingSlowed")...),
		play: func(c *cell) {
			settings := []string{"max.poll.interval.ms", "20000"}
			if c.protocol == "classic" {
				settings = append(settings, "session.timeout.ms", "10000")
			}
			members := c.startTeam(1, c.newTraffic(spread).topic, settings...)
			c.injectFault()
			members.do("work", "25000")
		},
	}, {
		name:  "retention-lowered",
		truth: loses(inMatrix, "retention.ms is lowered to 10 s during a deployment", because("settingChanged"), "cause/retention"),
		play: func(c *cell) {
			c.whileStopped(func(topic string) { c.configure(configOfTopic, topic, "retention.ms", "10000") })
		},
	}}
}

// clientDecoys returns poison pills that follow a harmless change.
func clientDecoys() []fault {
	return []fault{{
		name:  "decoy-acl",
		truth: halts(decoy, "a poison pill just after another user has lost READ on the topic", poisoned, "stuck"),
		play: func(c *cell) {
			c.commits = true
			topic := c.newTraffic(spread).topic
			c.authenticate(topic)
			c.createACLs(mayRead("analytics").Topics(topic))
			members := c.startTeam(1, topic)
			c.injectFault()
			c.deleteACLs(mayRead("analytics").Topics(topic))
			c.retry(members, 1, c.nextOffset(topic, 1))
		},
	}, {
		name:  "decoy-spike",
		truth: halts(decoy, "a poison pill just after the traffic has tripled", poisoned, "stuck"),
		play: func(c *cell) {
			c.commits = true
			t := c.newTraffic(spread)
			members := c.startTeam(1, t.topic)
			c.injectFault()
			t.change(func() { t.counts = []int{3, 3, 3, 3} })
			time.Sleep(5 * time.Second)
			c.retry(members, 1, c.nextOffset(t.topic, 1)+3)
		},
	}}
}
