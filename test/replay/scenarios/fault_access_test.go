//go:build unix

package scenarios

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kraftside/kraftside/test/replay/score"
)

// accessFaults returns clients that an ACL, a credential or a quota locks out or slows down.
func accessFaults() []scenario {
	return append([]scenario{
		{
			name: "config-subscriber", batch: "blind-1", client: "Java consumer",
			asked:  "Why did the consumer fail permanently after a short disruption?",
			source: "redpanda-data/redpanda-operator#903",
			truth: score.Truth{
				Fault: "the user's ACLs are missing for 15 s, and the consumer closes", Ongoing: true, Pages: true,
				Causes: because("accessRevoked"), Symptoms: withTurnover("noConsumers", sessionTimeout, "cause/accessDenied"),
			},
			play: asReport(java, func(r report) {
				topic := r.safeTraffic(2).topic
				r.authenticate(topic)
				r.startTeam(1, topic, "group.instance.id", r.clientID(1))
				r.breakAt(6.8)
				acls := mayRead(r.user).Topics(topic).Groups(r.group)
				r.deleteACLs(acls)
				time.Sleep(15 * time.Second)
				r.createACLs(acls)
				r.expectBehind(topic, 0, 1)
				r.expectMembers(0)
			}),
		},
		{
			name: "claims-service", batch: "blind-1", client: "Spring Kafka",
			asked:  "The application looks healthy. Why did its listener stop?",
			source: "spring-projects/spring-kafka#2197",
			truth: score.Truth{
				Fault: "a topic ACL is deleted, which stops one of two listeners", Ongoing: true, Pages: true,
				Causes: because("accessRevoked"), Symptoms: []string{"topicUnsubscribed", "cause/accessDenied", left},
			},
			play: asReport(java, func(r report) {
				r.authenticate(payments)
				r.createACLs(mayRead(r.user).Topics(orders))
				const prefix = "spring.kafka.consumer."
				// Tabs separate the words, because a space ends the value of a command.
				login := fmt.Sprintf("org.apache.kafka.common.security.scram.ScramLoginModule\trequired\tusername=%q\tpassword=%[1]q;", r.user)
				r.spring().set(prefix+"bootstrap-servers", r.bootstrap(), prefix+"security.protocol", "SASL_PLAINTEXT",
					prefix+"properties.sasl.mechanism", "SCRAM-SHA-256", prefix+"properties.sasl.jaas.config", login).do("start", "one-group")
				r.breakAt(7.6)
				r.beginIn(payments, 0, 1)
				r.deleteACLs(mayRead(r.user).Topics(payments))
				r.expectBehind(payments, 0, 1)
				r.expectBehind(orders)
				r.expectMembers(1)
			}),
		},
		{
			name: "store_subscriber", batch: "blind-1", client: "librdkafka, as in Karafka",
			asked:  "Why is nothing consumed after the upgrade?",
			source: "karafka/karafka#2085",
			truth: score.Truth{
				Fault: "an upgrade changes the group ID, and no ACL allows the new ID", Ongoing: true, Pages: true,
				Causes: because("groupIdChanged"), Symptoms: []string{"noConsumers", left},
			},
			play: asReport(librdkafka, func(r report) {
				topic := r.safeTraffic(2).topic
				r.authenticate(topic)
				m := r.startTeam(1, topic)[0]
				r.breakAt(6.5)
				r.join(m.do("stop").set("group.id", "subscriber"), topic)
				r.expectBehind(topic, 0, 1)
				r.expectMembers(0)
			}),
		},
	}, matrix(
		fault{
			name: "topic-acl-deleted", batch: "causes-cluster", clients: mainClients("classic", "consumer", "classic"), shares: true,
			truth: halts("the ACL that allows READ on the topic is deleted", because("accessRevoked"), lockedOut...),
			play: func(c *cell) {
				topic := c.newTraffic(spread).topic
				c.authenticate(topic)
				c.startTeam(1, topic)
				c.injectFault()
				c.deleteACLs(mayRead(c.user).Topics(topic))
			},
		},
		fault{
			name: "topic-acl-denied", batch: "causes-cluster", clients: mainClients("consumer", "classic", "classic"),
			truth: halts("a new ACL denies READ on the topic", because("accessRevoked"), lockedOut...),
			play: func(c *cell) {
				topic := c.newTraffic(spread).topic
				c.authenticate(topic)
				c.persist(c.startTeam(1, topic))
				c.injectFault()
				c.createACLs(readACLs().Deny("User:" + c.user).DenyHosts("*").Topics(topic))
			},
		},
		fault{
			name: "group-acl-deleted", batch: "causes-cluster", clients: mainClients("classic", "consumer", "consumer"),
			truth: halts("the ACL that allows READ on the group is deleted", because("accessRevoked"), lockedOut...),
			play: func(c *cell) {
				topic := c.newTraffic(spread).topic
				c.authenticate(topic)
				c.persist(c.startTeam(1, topic))
				c.injectFault()
				c.deleteACLs(mayRead(c.user).Groups(c.group))
			},
		},
		fault{
			name: "client-quota", batch: "causes-cluster", clients: mainClients("consumer", "classic", "consumer"), shares: true,
			truth: halts("a quota limits the client ID to 1 byte per second", because("quota"),
				withChurn("stuck", "noConsumers", "crashLoop", "cause/sessionTimeout")...), // a throttled connection can delay heartbeats
			play: func(c *cell) {
				c.startTeam(1, c.newTraffic(spread).topic)
				c.injectFault()
				c.limitFetches("client-id", c.clientID(1), 1)
			},
		},
		fault{
			name: "user-quota", batch: "causes-cluster", clients: mainClients("classic", "consumer", "classic"),
			truth: halts("a quota limits the user to a third of the traffic", because("quota"),
				withChurn("stuck", "fallingBehind", "behind")...),
			play: func(c *cell) {
				t := c.newTraffic(spread)
				t.change(func() { t.bytes = 3000 })
				c.authenticate(t.topic)
				c.startTeam(1, t.topic)
				c.injectFault()
				c.limitFetches("user", c.user, 700)
			},
		},
		fault{
			name: "credential-deleted", batch: "causes-held-out", clients: mainClients("classic", "consumer", "classic"), shares: true,
			truth: halts("the user's SCRAM credential is deleted, and the members restart", because("credentialChanged"),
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
		},
	)...)
}

// lockedOut lists the effects of a denied request. A client may keep retrying, exit, or give up the topic.
var lockedOut = withChurn("cause/accessDenied", "stuck", "commitsStopped", "noConsumers", "partitionsUnassigned", "topicUnsubscribed",
	"rebalance/subscriptionChanged")
