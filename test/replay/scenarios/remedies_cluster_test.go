//go:build unix

package scenarios

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/harness/await"
)

// These are the clients of most trials.
const (
	javaClassic, javaConsumer   = "Java, classic", "Java, consumer"
	rdClassic, rdConsumer       = "librdkafka, classic", "librdkafka, consumer"
	franzClassic, franzConsumer = "franz-go, classic", "franz-go, consumer"
)

// onWitness places four partitions on the broker that never fails.
var onWitness = []int32{witness, witness, witness, witness}

// running starts members on a new topic with traffic, and waits until they have a habit.
func (p *patient) running(members int, settings ...string) (team, *traffic) {
	t := p.newTraffic(onWitness)
	all := p.startTeam(members, t.topic, settings...)
	time.Sleep(habitTime)
	return all, t
}

// replace stops members and starts as many new ones.
func (p *patient) replace(old team, topic string, settings ...string) team {
	for _, m := range old {
		stopped := make(chan struct{})
		go func() { _, _ = m.Ask("stop"); close(stopped) }() // the process may have exited, or may hang
		select {
		case <-stopped:
		case <-time.After(15 * time.Second):
		}
		m.kill()
	}
	return p.startTeam(len(old), topic, settings...)
}

// lockedOutBy returns a trial in which an ACL change stops a group.
func lockedOutBy(change func(p *patient, topic string)) func(*patient) {
	return func(p *patient) {
		topic := p.newTraffic(onWitness).topic
		p.authenticate(topic)
		members := p.startTeam(1, topic)
		time.Sleep(habitTime)
		change(p, topic)
		p.told("cause/accessRevoked", "restart the members").withoutConnection().runCommand()
		time.Sleep(3 * time.Second)
		p.replace(members, topic)
		p.cured(list(topic))
	}
}

// duringOutage stops a broker for all trials that call it, and starts it again once each of them has been told to.
func (p *patient) duringOutage(term, phrase, topic string) {
	time.Sleep(habitTime)
	p.together("stop", func() { p.must(p.locked(func() error { return p.StopBroker(stopped) })) })
	p.told(term, phrase)
	time.Sleep(time.Minute) // the other trials get their remedies meanwhile
	p.together("start", func() { p.must(p.locked(func() error { return p.StartBroker(stopped) })) })
	p.cured(list(topic))
}

func (p *patient) duringCut(term, phrase, topic string) {
	p.undiagnosed.Add(1)
	diagnosed := sync.OnceFunc(p.undiagnosed.Done)
	defer diagnosed() // in case the trial fails
	time.Sleep(habitTime)
	p.together("cut", func() { p.heal = p.network.remote.proxies[cutOff-1].Reset() })
	p.told(term, phrase)
	diagnosed()
	p.undiagnosed.Wait()
	time.Sleep(time.Minute)
	p.together("heal", func() { p.heal() })
	p.cured(list(topic))
}

// clusterTrials returns the trials whose remedy changes the cluster.
func clusterTrials() []trial {
	cutOffFromCoordinator := func(p *patient) {
		p.seeds = p.network.remote.seeds()
		topic := p.newTraffic(onWitness).topic
		p.persist(p.startTeam(1, topic))
		p.duringCut("cause/coordinatorFault", "Do not restart the applications", topic)
	}
	const restorePath = "Restore the network path"
	return []trial{
		{"coordinator-cut-1", "cause/coordinatorFault", javaClassic, restorePath, []int32{cutOff}, cutOffFromCoordinator},
		{"coordinator-cut-2", "cause/coordinatorFault", rdConsumer, restorePath, []int32{cutOff}, cutOffFromCoordinator},
		{"coordinator-cut-3", "cause/coordinatorFault", franzClassic, restorePath, []int32{cutOff}, cutOffFromCoordinator},
		{"leader-cut", "cause/brokerUnreachable", rdClassic, restorePath, nil, func(p *patient) {
			p.seeds = p.network.remote.seeds()
			topic := p.newTraffic(spread).topic
			p.startTeam(1, topic)
			p.duringCut("cause/brokerUnreachable", "connection errors", topic)
		}},
		{"offsets-min-isr", "coordinatorCannotWrite", franzConsumer, "Start the broker", []int32{witness, stopped}, func(p *patient) {
			topic := p.newTraffic(onWitness).topic
			p.startTeam(1, topic)
			p.duringOutage("coordinatorCannotWrite", "back into the ISR", topic)
		}},
		{"coordinator-offline", "coordinatorUnavailable", rdClassic, "Start the broker", []int32{stopped}, func(p *patient) {
			topic := p.newTraffic(onWitness).topic
			p.startTeam(1, topic)
			p.duringOutage("coordinatorUnavailable", "back online", topic)
		}},
		{"partition-offline", "partitionsOffline", rdConsumer, "Start the broker", nil, func(p *patient) {
			topic := p.newTraffic([]int32{witness, stopped}).topic
			p.startTeam(1, topic)
			p.duringOutage("partitionsOffline", "back online", topic)
		}},
		{"topic-min-isr", "underMinIsr", franzClassic, "Start the broker", nil, func(p *patient) {
			topic := p.writeTo(p.placeReplicas(p.run.Scenario, [][]int32{{witness, stopped}}, "min.insync.replicas", "2"), 1).topic
			p.startTeam(1, topic)
			p.duringOutage("underMinIsr", "back into the ISR", topic)
		}},
		{"listener", "cause/listenerChanged", rdClassic, "Restart the broker with its old address", nil, func(p *patient) {
			p.seeds = p.network.remote.seeds()
			topic, address := p.newTraffic([]int32{witness, restarted, restarted, witness}).topic, &p.network.remote.advertised[restarted-1]
			p.startTeam(1, topic)
			time.Sleep(habitTime)
			advertise := func(next string) {
				p.must(p.locked(func() error {
					*address = next
					return errors.Join(p.StopBroker(restarted), p.Restart(restarted))
				}))
			}
			old := *address
			advertise(freeAddress(p.t))
			p.told("cause/listenerChanged", "Correct the broker's advertised.listeners")
			advertise(old)
			p.cured(list(topic))
		}},
		{"acl-deleted", "cause/accessRevoked", javaConsumer, "Run the printed `kafka-acls.sh --add`, and restart", nil,
			lockedOutBy(func(p *patient, topic string) { p.deleteACLs(mayRead(p.user).Topics(topic)) })},
		{"acl-denied", "cause/accessRevoked", rdClassic, "Run the printed `kafka-acls.sh --remove`, and restart", nil,
			lockedOutBy(func(p *patient, _ string) {
				p.createACLs(readACLs().Deny("User:" + p.user).DenyHosts("*").Groups(p.group))
			})},
		{"never-allowed", "cause/accessDenied", rdClassic, "Allow the named principal to read the group, and restart", nil, func(p *patient) {
			topic, group := p.newTraffic(onWitness).topic, p.group
			members := p.startTeam(1, topic)
			p.group = "misspelled" // the new user's ACL names another group
			p.authenticate(topic)
			p.group = group
			time.Sleep(6 * time.Minute) // a group that has only run briefly may stop without a warning
			members.do("stop")
			members = p.startTeam(1, topic)
			user := p.told("cause/accessDenied", "allow it to read group "+group).match(`denies "?User:([\w-]+)`)
			p.createACLs(mayRead(user).Groups(group))
			time.Sleep(3 * time.Second)
			p.replace(members, topic)
			p.cured(list(topic))
		}},
		{"credential", "cause/credentialChanged", rdConsumer, "Restore the credential", nil, func(p *patient) {
			topic := p.newTraffic(onWitness).topic
			p.authenticate(topic)
			members := p.startTeam(1, topic)
			time.Sleep(habitTime)
			_, err := p.Admin().AlterUserSCRAMs(p.t.Context(), []kadm.DeleteSCRAM{{User: p.user, Mechanism: kadm.ScramSha256}}, nil)
			p.must(err)
			time.Sleep(3 * time.Second)
			p.replace(members, topic)
			p.told("cause/credentialChanged", "restore the user's SCRAM credential")
			p.authenticate(topic)
			p.cured(list(topic))
		}},
		{"quota", "cause/quota", rdClassic, "Remove the quota", nil, func(p *patient) {
			_, t := p.running(1)
			p.limitFetches("client-id", p.clientID(1), 10)
			p.told("cause/quota", "undo the change", "--delete-config consumer_byte_rate")
			altered, err := p.Admin().AlterClientQuotas(p.t.Context(), []kadm.AlterClientQuotaEntry{{
				Entity: kadm.ClientQuotaEntity{{Type: "client-id", Name: new(p.clientID(1))}},
				Ops:    []kadm.AlterClientQuotaOp{{Key: "consumer_byte_rate", Remove: true}},
			}})
			p.must(err)
			p.must(altered[0].Err)
			p.cured(list(t.topic))
		}},
		{"address-blocked", "cause/settingChanged", franzClassic, "Remove the host from `max.connections.per.ip.overrides`", nil, func(p *patient) {
			p.seeds = p.network.blocked.seeds()
			members, t := p.running(1)
			p.configure(configOfBroker, "", "max.connections.per.ip.overrides", p.network.blocked.host+":0")
			time.Sleep(3 * time.Second)
			p.replace(members, t.topic)
			p.told("cause/settingChanged", "restore the setting", "--delete-config max.connections.per.ip.overrides")
			p.configure(configOfBroker, "", "max.connections.per.ip.overrides", "")
			p.cured(list(t.topic))
		}},
		{"group-record", "cause/groupRecordTooLarge", rdClassic, "Raise `max.message.bytes` of `__consumer_offsets`", nil, func(p *patient) {
			topics := list(p.newTraffic(onWitness).topic)
			for i := range 30 {
				topics = append(topics, p.place(fmt.Sprint(strings.Repeat("n", 200), i), []int32{witness}))
			}
			p.join(p.newMember(), topics...)
			time.Sleep(30 * time.Second)
			p.join(p.newMember(), topics...)
			p.join(p.newMember(), topics...)
			p.told("cause/groupRecordTooLarge", "Raise max.message.bytes of __consumer_offsets")
			p.configure(configOfTopic, "__consumer_offsets", "max.message.bytes", "1000000")
			p.cured(topics[:1])
		}},
		{"topic-missing", "topicMissing", rdConsumer, "Create the topic", nil, func(p *patient) {
			p.startTeam(1, p.run.Scenario)
			p.told("topicMissing", "Create the topic")
			p.cured(list(p.newTraffic(onWitness).topic))
		}},
		{"retention", "retentionRisk", rdClassic, "Increase `retention.ms`", nil, func(p *patient) {
			topic := p.newTraffic(onWitness, "retention.ms", "240000", "segment.ms", "10000").topic
			members := p.startTeam(1, topic)
			time.Sleep(30 * time.Second)
			members.do("work", "4000")
			p.told("retentionRisk", "Increase the topic's retention.ms")
			p.configure(configOfTopic, topic, "retention.ms", "604800000")
			p.gone("retentionRisk")
			members.do("work", "0")
			p.cured(list(topic))
		}},
		{"transaction", "openTransaction", franzClassic, "Restart the producer", nil, func(p *patient) {
			_, t := p.running(1, "isolation.level", "read_committed")
			start := func() *kgo.Client {
				return p.newClient(kgo.TransactionalID(p.group), kgo.TransactionTimeout(15*time.Minute))
			}
			producer := start()
			p.must(producer.BeginTransaction())
			p.must(produce(p.t.Context(), producer, t.topic, 1))
			p.told("openTransaction", "or restart it")
			await.Until(p.t, "the producer has restarted", func() error { _, _, err := start().ProducerID(p.t.Context()); return err })
			p.cured(list(t.topic))
		}},
		{"oversized", "cause/oversizedBatch", franzClassic, "Raise the response limit above the printed size", nil, func(p *patient) {
			topic := p.newTraffic(onWitness, "max.message.bytes", "5000000").topic
			members := p.startTeam(1, topic, "receive.message.max.bytes", "1100000")
			time.Sleep(habitTime)
			large := &kgo.Record{Topic: topic, Value: bytes.Repeat([]byte{'v'}, 2<<20)}
			p.must(p.newClient(kgo.ProducerBatchMaxBytes(4<<20)).ProduceSync(p.t.Context(), large).FirstErr())
			size := p.told("cause/oversizedBatch", "Raise the client's limits").number(`batch of (\d+)\.\d MiB`)
			p.replace(members, topic, "receive.message.max.bytes", fmt.Sprint((size+1)<<20))
			p.cured(list(topic))
		}},
	}
}
