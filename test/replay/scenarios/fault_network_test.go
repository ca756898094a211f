//go:build unix

package scenarios

import (
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/test/replay/score"
)

// networkFaults returns brokers that are running, but that the clients cannot reach.
func networkFaults() []scenario {
	return append([]scenario{
		{
			name: "edge-gateway", batch: "blind-1", client: "librdkafka",
			asked:  "Why do consumers have downtime during a rolling update?",
			source: "strimzi/strimzi-kafka-operator#9901",
			truth: score.Truth{
				Fault:  "a load balancer routes to a restarted broker 75 s late",
				Causes: []string{"brokerInterruption"}, Symptoms: []string{"stuck", "cause/brokerUnreachable"},
			},
			play: asReport(librdkafka, func(r report) {
				r.seeds = r.network.remote.seeds()
				topic := r.replicatedTopic(rolledBroker)
				r.startTeam(1, topic)
				r.breakAt(brokerRolls)
				r.affects(0, 2)
				heal := r.network.remote.proxies[rolledBroker-1].Reset()
				r.rollBroker()
				r.restoreLeader(topic, rolledBroker)
				time.Sleep(75 * time.Second)
				assert.Greater(r.t, r.lags(topic)[0], int64(15))
				heal()
				time.Sleep(time.Minute)
				assert.Less(r.t, r.lags(topic)[0], int64(10))
			}),
		},
	}, matrix(
		fault{
			name: "coordinator-unreachable", batch: "causes-cluster", clients: mainClients("classic", "consumer", "consumer"),
			coordinator: []int32{cutOff},
			truth:       halts("no client can reach the coordinator", because("coordinatorFault"), withChurn("stuck", "noConsumers")...),
			play: func(c *cell) {
				c.seeds = c.network.remote.seeds()
				c.persist(c.startTeam(1, c.newTraffic([]int32{witness, witness}).topic))
				c.cutBroker()
			},
		},
		fault{
			name: "leader-unreachable", batch: "causes-cluster", clients: mainClients("consumer", "classic", "consumer"), shares: true,
			truth: halts("the clients cannot reach a broker that leads two partitions", because("brokerUnreachable"), "stuck"),
			play: func(c *cell) {
				c.seeds = c.network.remote.seeds()
				topic := c.newTraffic(spread).topic
				c.startTeam(1, topic)
				c.cutBroker()
				c.run.Partitions = map[string][]int32{topic: {1, 2}}
			},
		},
		fault{
			name: "listener-changed", batch: "causes-cluster", clients: mainClients("classic", "consumer", "classic"),
			truth: causedBy(score.Broker(restarted), "clientsCannotConnect",
				halts("a broker restarts with a wrong advertised address", because("listenerChanged"),
					"stuck", "partitionsOffline", "cause/brokerUnreachable")),
			play: func(c *cell) {
				c.seeds = c.network.remote.seeds()
				c.startTeam(1, c.newTraffic([]int32{witness, restarted, restarted, witness}).topic)
				c.restartBroker()
			},
		},
		fault{
			name: "address-blocked", batch: "causes-cluster", clients: mainClients("consumer", "classic", "classic"),
			truth: halts("max.connections.per.ip.overrides blocks the clients' host, and they restart", because("settingChanged"),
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
		},
		fault{
			name: "two-faults", batch: "causes-cluster", clients: mainClients("classic", "consumer", "consumer"),
			truth: asDecoy(halts("the clients cannot reach one broker, and another broker's partition has a poison pill",
				because("brokerUnreachable", "badRecord"), "stuck")),
			play: func(c *cell) {
				c.commits, c.seeds = true, c.network.remote.seeds()
				topic := c.newTraffic(spread).topic
				members := c.startTeam(1, topic)
				c.cutBroker()
				c.retry(members, 0, c.nextOffset(topic, 0))
			},
		},
	)...)
}

func (c *cell) cutBroker() {
	c.injectTogether("cut", func() { c.network.remote.proxies[cutOff-1].Reset() })
}
