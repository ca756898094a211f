//go:build unix

package scenarios

import (
	"fmt"
	"slices"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/groupmember"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/replay/score"
)

// This is the timetable of the crash-loops batch. The faults begin 2 s apart.
const (
	crashLoopsBegin minute = 3.3
	crashLoopsAsked minute = 9
)

// crashLoopsCluster has one broker with Kafka's default timeouts, and a few healthy groups.
var crashLoopsCluster = cluster{
	brokers: 1, startInterval: 2 * time.Second,
	properties: map[string]string{
		"broker.session.timeout.ms": "60000", "group.initial.rebalance.delay.ms": "3000",
		"group.consumer.session.timeout.ms": "45000", "group.consumer.heartbeat.interval.ms": "5000",
	},
	prepare: func(s *reproduction) {
		s.place(kafka.OffsetsTopic, slices.Repeat([]int32{witness}, 4), "cleanup.policy", "compact")
		_, err := jvm.Program(s.t.Context(), s.Version(), "GroupMember")
		s.must(err)
		_, err = realkafka.Librdkafka(s.t.Context())
		s.must(err)
		s.library(franzGo, franzGo).kill() // installing it later would delay the timetable
		topic := (&cell{reproduction: s}).writeTo(s.place("audit", []int32{witness}), 1).topic
		for i := range 4 { // one for each partition of __consumer_offsets
			groupmember.ForTest(s.t, nil, kgo.SeedBrokers(s.Bootstrap()...), kgo.ConsumerGroup(fmt.Sprint("audit-", i)), kgo.ConsumeTopics(topic))
		}
	},
}

// looping is an application whose members keep failing.
type looping struct {
	client
	replicas int
	// autoCommits is set if the application uses auto-commit. Java and librdkafka then commit the failed message when they
	// are closed, which ends the loop.
	autoCommits bool
	ending      ending
	backoff     backoff
	// after is how long a handler runs before it fails.
	after time.Duration
	// session and pollLimit replace the library's timeouts, unless they are zero.
	session, pollLimit time.Duration
}

// crashLoops returns crash loops that differ in their cause. Each has all three libraries with both protocols.
func crashLoops() []scenario {
	const second, limit = time.Second, 30 * time.Second
	javaOld, javaNew := client{java, "classic"}, client{java, "consumer"}
	rdkafkaOld, rdkafkaNew := client{librdkafka, "classic"}, client{librdkafka, "consumer"}
	franzOld, franzNew := client{franzGo, "classic"}, client{franzGo, "consumer"}
	const slowMessage = "one message takes longer than max.poll.interval.ms"
	return slices.Concat(
		loops("loop-message", "one message ends whichever of two members reaches it", "badRecord", failOnMessage,
			looping{client: javaOld, replicas: 2, ending: closes, backoff: fixed(5 * second), after: 2 * second},
			looping{client: javaNew, replicas: 2, ending: exits, backoff: doubling},
			looping{client: rdkafkaOld, replicas: 2, ending: closes, backoff: doubling, after: second},
			looping{client: rdkafkaNew, replicas: 2, ending: exits, backoff: fixed(10 * second), autoCommits: true},
			looping{client: franzOld, replicas: 2, ending: exits, backoff: doubling, after: second},
			looping{client: franzNew, replicas: 2, ending: closes, backoff: fixed(15 * second), after: 3 * second, autoCommits: true}),
		loops("loop-sole-owner", "one message ends the member that owns every partition", "badRecord", failOnMessage,
			looping{client: javaOld, replicas: 1, ending: exits, backoff: doubling, autoCommits: true},
			looping{client: javaNew, replicas: 1, ending: closes, backoff: doubling, after: second},
			looping{client: rdkafkaOld, replicas: 1, ending: exits, backoff: fixed(5 * second), autoCommits: true},
			looping{client: rdkafkaNew, replicas: 1, ending: closes, backoff: fixed(20 * second)},
			looping{client: franzOld, replicas: 1, ending: closes, backoff: doubling, after: 2 * second},
			looping{client: franzNew, replicas: 1, ending: exits, backoff: doubling, autoCommits: true}),
		loops("loop-release", "a release fails on every message", "deployment", failAfterRelease,
			looping{client: javaOld, replicas: 1, ending: closes, backoff: doubling, after: second},
			looping{client: javaNew, replicas: 1, ending: exits, backoff: doubling, autoCommits: true},
			looping{client: rdkafkaOld, replicas: 2, ending: exits, backoff: doubling, autoCommits: true},
			looping{client: rdkafkaNew, replicas: 2, ending: closes, backoff: doubling, after: 2 * second},
			looping{client: franzOld, replicas: 3, ending: closes, backoff: fixed(20 * second), after: second, autoCommits: true},
			looping{client: franzNew, replicas: 2, ending: exits, backoff: fixed(5 * second)}),
		loops("loop-dependency", "the database is down, and the members exit after their retries", "application", failWithDatabase,
			looping{client: javaOld, replicas: 1, ending: exits, backoff: doubling, after: 30 * second, autoCommits: true},
			looping{client: javaNew, replicas: 2, ending: closes, backoff: doubling, after: 60 * second},
			looping{client: rdkafkaOld, replicas: 2, ending: closes, backoff: fixed(15 * second), after: 40 * second},
			looping{client: rdkafkaNew, replicas: 1, ending: exits, backoff: fixed(5 * second), after: 20 * second},
			looping{client: franzOld, replicas: 2, ending: exits, backoff: doubling, after: 25 * second, autoCommits: true},
			looping{client: franzNew, replicas: 1, ending: closes, backoff: doubling, after: 50 * second}),
		// The Java member with the classic protocol rejoins by itself. The others exit when they have lost their partitions.
		// franz-go has no poll interval, so its application limits the handler to the rebalance timeout.
		loops("loop-slow", slowMessage, "slowProcessing", failOnMessage,
			looping{client: javaOld, replicas: 1, ending: carryOn, after: 42 * second, pollLimit: limit},
			looping{client: javaNew, replicas: 2, ending: closes, backoff: fixed(5 * second), after: 54 * second, pollLimit: limit},
			looping{client: rdkafkaOld, replicas: 2, ending: closes, backoff: fixed(10 * second), after: 40 * second, pollLimit: limit, session: 15 * second},
			looping{client: rdkafkaNew, replicas: 1, ending: closes, backoff: fixed(5 * second), after: 38 * second, pollLimit: limit},
			looping{client: franzOld, replicas: 1, ending: closes, backoff: doubling, after: limit, pollLimit: limit},
			looping{client: franzNew, replicas: 2, ending: closes, backoff: doubling, after: limit, pollLimit: limit, autoCommits: true}),
		// In these twins, the session timeout equals the poll interval, and a new member joins every 45 s.
		loops("loop-equal-slow", slowMessage+", which equals the session timeout", "slowProcessing", failOnMessage,
			looping{client: javaOld, replicas: 1, ending: closes, backoff: fixed(5 * second), after: 40 * second, pollLimit: limit, session: limit},
			looping{client: rdkafkaNew, replicas: 1, ending: closes, backoff: fixed(5 * second), after: 40 * second, pollLimit: limit, session: limit}),
		loops("loop-equal-killed", "one message kills each member, whose session timeout equals its poll interval", "badRecord", failOnMessage,
			looping{client: javaOld, replicas: 1, ending: exits, backoff: fixed(43 * second), pollLimit: limit, session: limit},
			looping{client: rdkafkaNew, replicas: 1, ending: exits, backoff: fixed(45 * second), pollLimit: limit, session: limit}),
	)
}

// loops returns a scenario for each application. inject injects the fault into the running replicas.
func loops(name, description, cause string, inject func(*supervisor, looping, team), applications ...looping) (all []scenario) {
	for _, a := range applications {
		all = append(all, matrix(fault{
			name: name, batch: "crash-loops", clients: []client{a.client}, truth: a.truth(description, cause),
			play: func(c *cell) { a.play(c, inject) },
		})...)
	}
	return all
}

func (a looping) truth(description, cause string) score.Truth {
	symptoms := withChurn("crashLoop", "stuck", "noConsumers", "rebalanceStorm", "behind", "fallingBehind", "rebalance/classicRebalance")
	if cause == "slowProcessing" && a.lib == franzGo { // it has no poll interval to outlast
		description, cause = "one message takes longer than the application's own timeout", "application"
	}
	symptoms = append(symptoms, "topicMissing") // one member subscribed a second before the broker had its topic
	if cause != "application" {
		symptoms = append(symptoms, "cause/application") // the handler fails or blocks
	}
	switch {
	case cause == "slowProcessing":
		symptoms = append(symptoms, "memberTimeouts", pollTimeout)
	case a.ending == exits:
		symptoms = append(symptoms, "memberTimeouts", "cause/sessionTimeout", "cause/crashed")
	default:
		symptoms = append(symptoms, "cause/membersRestart", "cause/crashed")
	}
	return halts(description, because(cause), symptoms...)
}

// badPartition is the partition of a message on which the handler fails.
const badPartition = 2

func (a looping) play(c *cell, inject func(*supervisor, looping, team)) {
	c.begins, c.commits = crashLoopsBegin+minute(c.position)/30, !a.autoCommits
	topic := c.newTraffic(slices.Repeat([]int32{witness}, 2+2*min(a.replicas, 2))).topic
	s := c.newSupervisor(topic, a.backoff, a.timeouts(c))
	var replicas team
	for pod := range a.replicas {
		replicas = append(replicas, c.join(s.newReplica(pod), topic))
	}
	report{c}.breakAt(c.begins)
	c.logState("at the fault")
	inject(s, a, replicas)
	c.at(c.begins + 1)
	c.logState("after a minute")
	c.at(crashLoopsAsked)
	assert.Greater(c.t, report{c}.lags(topic)[badPartition], int64(75), "the partition must have stalled since the fault")
	if a.ending != carryOn {
		assert.GreaterOrEqual(c.t, s.failures.Load(), int32(4), "attempts")
	}
}

// timeouts returns the members' settings, and configures the group if its session timeout is not among them.
func (a looping) timeouts(c *cell) (settings []string) {
	if a.pollLimit > 0 {
		settings = []string{"max.poll.interval.ms", fmt.Sprint(a.pollLimit.Milliseconds())}
	}
	if a.session == 0 {
		return settings
	}
	ms := fmt.Sprint(a.session.Milliseconds())
	if a.protocol == "consumer" {
		c.configure(configOfGroup, c.group, "consumer.session.timeout.ms", ms)
		return settings
	}
	return append(settings, "session.timeout.ms", ms)
}

// failOnMessage makes every replica fail on the same message.
func failOnMessage(s *supervisor, a looping, replicas team) {
	f := failure{fmt.Sprint(badPartition, s.nextOffset(s.topic, badPartition)), a.after, a.ending}
	s.t.Logf("the handler fails on partition and offset %s", f.message)
	for pod, m := range replicas {
		s.supervise(f.injectInto(m), pod, f)
	}
}

// failAfterRelease stops all replicas, and starts a version that fails on its first message.
func failAfterRelease(s *supervisor, a looping, replicas team) {
	for _, m := range replicas {
		m.do("stop").kill()
	}
	time.Sleep(3 * time.Second)
	f := failure{everyMessage, a.after, a.ending}
	for i := range replicas {
		pod := len(replicas) + i
		s.supervise(s.join(f.injectInto(s.newReplica(pod)), s.topic), pod, f)
	}
}

// failWithDatabase makes the running replicas retry their next message before they fail. Their successors cannot connect
// to the database, and fail on their first message.
func failWithDatabase(s *supervisor, a looping, replicas team) {
	for pod, m := range replicas {
		retries := failure{everyMessage, a.after + time.Duration(pod)*4*time.Second, a.ending}
		s.supervise(retries.injectInto(m), pod, failure{everyMessage, time.Second, a.ending})
	}
}
