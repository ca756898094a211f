//go:build unix

package scenarios

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kraftside/kraftside/test/score"
)

// These are the cohorts of the fault matrix.
const (
	inMatrix = "faults"
	heldOut  = "held-out faults"
	decoy    = "decoys"
)

// churn lists the terms that are true of a group whose members come and go.
var churn = []string{joined, left, timedOut, followUp, sessionTimeout, restart, preparing, empty, "rebalanceWaiting"}

// halts returns the truth of a fault that stops messages from being processed.
func halts(cohort, fault string, causes []string, symptoms ...string) score.Truth {
	return score.Truth{Fault: fault, Causes: causes, Symptoms: symptoms, Ongoing: true, Pages: true, Cohort: cohort}
}

// because returns the terms for candidate causes.
func because(causes ...string) (terms []string) {
	for _, cause := range causes {
		terms = append(terms, "cause/"+cause)
	}
	return terms
}

// withChurn adds churn to the given terms.
func withChurn(terms ...string) []string { return slices.Concat(terms, churn) }

// lockedOut lists the effects of a denied request. A client may keep retrying, exit, or give up the topic.
var lockedOut = withChurn("stuck", "commitsStopped", "noConsumers", "partitionsUnassigned", "topicUnsubscribed",
	"rebalance/subscriptionChanged")

func (c *cell) stopBroker() {
	c.injectTogether("stop", func() { c.must(c.StopBroker(stopped)) })
}

func (c *cell) cutBroker() {
	c.injectTogether("cut", func() { c.network.remote.proxies[cutOff-1].Reset() })
}

func (c *cell) restartBroker() {
	c.injectTogether("restart", func() {
		c.must(c.StopBroker(restarted))
		c.network.remote.proxies[restarted-1].Reset() // a Java consumer may keep using the old address
		c.network.remote.advertised[restarted-1] = freeAddress(c.t)
		c.must(c.Restart(restarted))
	})
}

// clusterFaults returns the faults of the matrix whose cause is in the cluster or the network.
func clusterFaults() []fault {
	return []fault{{
		name: "topic-acl-deleted", shares: true,
		truth: halts(inMatrix, "the ACL that allows READ on the topic is deleted", because("accessRevoked"), lockedOut...),
		play: func(c *cell) {
			topic := c.newTraffic(spread).topic
			c.authenticate(topic)
			c.startTeam(1, topic)
			c.injectFault()
			c.deleteACLs(mayRead(c.user).Topics(topic))
		},
	}, {
		name:  "topic-acl-denied",
		truth: halts(inMatrix, "a new ACL denies READ on the topic", because("accessRevoked"), lockedOut...),
		play: func(c *cell) {
			topic := c.newTraffic(spread).topic
			c.authenticate(topic)
			c.persist(c.startTeam(1, topic))
			c.injectFault()
			c.createACLs(readACLs().Deny("User:" + c.user).DenyHosts("*").Topics(topic))
		},
	}, {
		name:  "group-acl-deleted",
		truth: halts(inMatrix, "the ACL that allows READ on the group is deleted", because("accessRevoked"), lockedOut...),
		play: func(c *cell) {
			topic := c.newTraffic(spread).topic
			c.authenticate(topic)
			c.persist(c.startTeam(1, topic))
			c.injectFault()
			c.deleteACLs(mayRead(c.user).Groups(c.group))
		},
	}, {
		name: "client-quota", shares: true,
		truth: halts(inMatrix, "a quota limits the client ID to 1 byte per second", because("quota"),
			withChurn("stuck", "noConsumers", "crashLoop")...), // a throttled connection can delay heartbeats
		play: func(c *cell) {
			c.startTeam(1, c.newTraffic(spread).topic)
			c.injectFault()
			c.limitFetches("client-id", c.clientID(1), 1)
		},
	}, {
		name: "user-quota",
		truth: halts(inMatrix, "a quota limits the user to a third of the traffic", because("quota"),
			withChurn("stuck", "fallingBehind", "behind")...),
		play: func(c *cell) {
			t := c.newTraffic(spread)
			t.change(func() { t.bytes = 3000 })
			c.authenticate(t.topic)
			c.startTeam(1, t.topic)
			c.injectFault()
			c.limitFetches("user", c.user, 700)
		},
	}, {
		name: "offsets-min-isr", coordinator: []int32{witness, stopped},
		truth: halts(inMatrix, "the group's __consumer_offsets partition falls below min.insync.replicas",
			[]string{"coordinatorCannotWrite"}, churn...),
		play: func(c *cell) {
			c.persist(c.startTeam(1, c.newTraffic(spread).topic))
			c.stopBroker()
		},
	}, {
		name: "coordinator-unreachable", coordinator: []int32{cutOff},
		truth: halts(inMatrix, "no client can reach the coordinator", because("coordinatorFault"), withChurn("stuck", "noConsumers")...),
		play: func(c *cell) {
			c.seeds = c.network.remote.seeds()
			c.persist(c.startTeam(1, c.newTraffic([]int32{witness, witness}).topic))
			c.cutBroker()
		},
	}, {
		name: "leader-unreachable", shares: true,
		truth: halts(inMatrix, "the clients cannot reach a broker that leads two partitions", because("brokerUnreachable"), "stuck"),
		play: func(c *cell) {
			c.seeds = c.network.remote.seeds()
			topic := c.newTraffic(spread).topic
			c.startTeam(1, topic)
			c.cutBroker()
			c.run.Partitions = map[string][]int32{topic: {1, 2}}
		},
	}, {
		name: "listener-changed",
		truth: halts(inMatrix, "a broker restarts with a wrong advertised address", because("listenerChanged"),
			"stuck", "partitionsOffline", "cause/brokerUnreachable"),
		play: func(c *cell) {
			c.seeds = c.network.remote.seeds()
			c.startTeam(1, c.newTraffic([]int32{witness, restarted, restarted, witness}).topic)
			c.restartBroker()
		},
	}, {
		name: "address-blocked",
		truth: halts(inMatrix, "max.connections.per.ip.overrides blocks the clients' host, and they restart", because("settingChanged"),
			withChurn("noConsumers")...),
		play: func(c *cell) {
			c.seeds = c.network.blocked.seeds()
			topic := c.newTraffic(spread).topic
			old := c.startTeam(1, topic)
			c.injectTogether("block", func() {
				c.configure(configOfBroker, "", "max.connections.per.ip.overrides", c.network.blocked.host+":0")
			})
			c.at(c.begins + 0.2)
			old.do("stop")
			c.startTeam(1, topic)
		},
	}, {
		name: "partition-offline", shares: true,
		truth: halts(inMatrix, "the only replica of two partitions stops", []string{"partitionsOffline"}),
		play: func(c *cell) {
			c.startTeam(1, c.newTraffic([]int32{witness, stopped, stopped, witness}).topic)
			c.stopBroker()
		},
	}, {
		name:  "topic-min-isr",
		truth: halts(inMatrix, "the topic falls below min.insync.replicas", []string{"underMinIsr"}),
		play: func(c *cell) {
			topic := c.placeReplicas(c.run.Scenario, [][]int32{{witness, stopped}, {witness, stopped}}, "min.insync.replicas", "2")
			c.startTeam(1, c.writeTo(topic, 2).topic)
			c.stopBroker()
		},
	}, {
		name: "group-record-size", clients: classicClients(java, librdkafka, franzGo), // KIP-848 has no record for a whole group
		truth: halts(inMatrix, "new members make the group's record exceed max.message.bytes", because("groupRecordTooLarge"),
			withChurn("stuck", "state/CompletingRebalance")...),
		play: func(c *cell) {
			topics := []string{c.newTraffic(spread).topic}
			for i := range 30 {
				topics = append(topics, fmt.Sprint(strings.Repeat("n", 200), i))
			}
			c.together("long names", func() {
				for _, name := range topics[1:] {
					c.place(name, []int32{witness})
				}
			})
			add := func() {
				m := c.newMember()
				if c.lib != java {
					m.set("partition.assignment.strategy", "range")
				}
				c.persist(team{c.join(m, topics...)})
			}
			add()
			c.injectFault()
			add()
			add()
		},
	}}
}

// poisoned is the truth's Causes for a message on which the handler always fails.
var poisoned = because("badRecord")

// clusterDecoys returns poison pills that coincide with an event in the cluster.
func clusterDecoys() []fault {
	return []fault{{
		name:  "decoy-restart",
		truth: halts(decoy, "a poison pill just after its partition's leader has restarted", poisoned, "stuck", "partitionsOffline"),
		play: func(c *cell) {
			c.commits = true
			topic := c.newTraffic([]int32{witness, restarted, restarted, witness}).topic
			members := c.startTeam(1, topic)
			c.restartBroker()
			time.Sleep(15 * time.Second) // until the broker leads its partitions again
			c.retry(members, 1, c.nextOffset(topic, 1))
		},
	}, {
		name: "two-faults",
		truth: halts(decoy, "the clients cannot reach one broker, and another broker's partition has a poison pill",
			because("brokerUnreachable", "badRecord"), "stuck"),
		play: func(c *cell) {
			c.commits, c.seeds = true, c.network.remote.seeds()
			topic := c.newTraffic(spread).topic
			members := c.startTeam(1, topic)
			c.cutBroker()
			c.retry(members, 0, c.nextOffset(topic, 0))
		},
	}}
}
