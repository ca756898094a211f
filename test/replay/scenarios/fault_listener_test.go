//go:build unix

package scenarios

import (
	"fmt"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/replay/score"
)

// connectionLimit is max.connections.per.ip for every host except the brokers' own.
const connectionLimit = 50

// listenersCluster has one client listener for each fault. Broker 2's certificate is about to expire.
func listenersCluster() cluster {
	limitConnections := func(_ *testCluster, config *realkafka.Config) {
		config.Properties["max.connections.per.ip"] = fmt.Sprint(connectionLimit)
		config.Properties["max.connections.per.ip.overrides"] = "127.0.0.1:10000"
	}
	c := witnessedCluster(everyBroker, withTLS, withSite(remoteListener, "127.0.0.2"), withSite(sharedListener, "127.0.0.3"), limitConnections)
	c.preload = func(s *reproduction) {
		s.origin = time.Now() // the timetable starts a few seconds later
		s.rotateCertificate(2, s.timeOf(certificateExpires))
	}
	return c
}

// This is the timetable of the listeners batch.
const (
	connectionsLeak    minute = 1
	limitRaised        minute = 4.4
	certificateExpires minute = 4.8
	certificateRenewed minute = 8.2
	listenerBreaks     minute = 8.6
	listenerFixed      minute = 12.2
	listenersEnd       minute = 14.9
)

// unreachableDeadline is outageDeadline plus the time that it takes to see that groups have stalled.
const unreachableDeadline = outageDeadline + 45*time.Second

// listenerFaults returns brokers that replicate normally, but that the clients of one listener cannot connect to. Each fault
// stalls one of two partitions in two groups.
func listenerFaults() []scenario {
	blocks := func(broker int32, fault, cause string, symptoms ...string) score.Truth {
		symptoms = append(symptoms, "clientsCannotConnect", "stuck", "cause/brokerUnreachable")
		return changed(pagesFor(score.Broker(broker), fault, because(cause), symptoms...), within(unreachableDeadline))
	}
	all := []scenario{{
		name: "certificate-expiring", batch: "listeners", client: "franz-go",
		truth: warnsOf(score.Broker(2), "a broker's certificate expires in 5 minutes", []string{"certificateExpiring"}, joined),
		play: func(s *reproduction) {
			s.begin()
			topic := s.runApplication(everyBroker)
			s.askAt(certificateExpires - 0.7)
			s.repairBrokerAt(certificateRenewed, topic, s.renewCertificate)
		},
	}}
	for _, group := range []string{".a", ".b"} {
		all = append(all, scenario{
			name: "connection-limit" + group, batch: "listeners", client: "franz-go",
			truth: blocks(1, "a process on the clients' host uses up max.connections.per.ip on one broker", "connectionLimit",
				"cause/listenerFailed"),
			play: func(s *reproduction) {
				topic := s.runApplicationWith(s.through(sharedListener), []int32{1, 2, 3}, everyBroker)
				s.at(connectionsLeak)
				s.beginIn(topic, 0)
				s.together("leak", func() { s.leakConnections(s.sites[sharedListener], 1) })
				s.askAt(limitRaised - 0.6)
				s.repairBrokerAt(limitRaised, topic, func() {
					s.together("raise", func() { s.configureBroker(1, "max.connections.per.ip", "1000") })
				})
			},
		}, scenario{
			name: "certificate-expired" + group, batch: "listeners", client: "franz-go",
			truth: blocks(2, "a broker's certificate expires, and the clients reconnect", "certificateExpired", "certificateExpiring"),
			play: func(s *reproduction) {
				topic := s.runApplicationWith(s.through(tlsListener), []int32{2, 3, 1}, everyBroker)
				s.at(certificateExpires)
				s.beginIn(topic, 0)
				s.together("reconnect", func() { s.sites[tlsListener].proxies[1].Reset()() })
				s.askAt(certificateRenewed - 0.6)
				s.repairBrokerAt(certificateRenewed, topic, s.renewCertificate)
			},
		}, scenario{
			name: "wrong-listener" + group, batch: "listeners", client: "franz-go",
			truth: blocks(1, "a broker restarts with a wrong advertised address, and then leads again", "listenerChanged"),
			play: func(s *reproduction) {
				topic := s.runApplicationWith(s.through(remoteListener), []int32{1, 2, 3}, everyBroker)
				correct := s.sites[remoteListener].advertised[0]
				s.at(listenerBreaks - 0.3)
				s.together("break", func() { s.advertise(remoteListener, 1, freeAddress(s.batch)) })
				s.at(listenerBreaks)
				s.beginIn(topic, 0)
				s.electPreferredLeader(topic)
				s.askAt(listenerFixed - 0.6)
				s.repairBrokerAt(listenerFixed, topic, func() {
					s.together("fix", func() { s.advertise(remoteListener, 1, correct) })
					s.electPreferredLeader(topic)
				})
			},
		})
	}
	return all
}

// leakConnections closes a site's connections to a broker, and takes all that its host may open.
func (s *reproduction) leakConnections(from *site, broker int32) {
	heal := from.proxies[broker-1].Reset()
	defer heal()
	time.Sleep(2 * time.Second) // the broker must first notice the closed connections
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(from.host)}}
	for range connectionLimit + 10 {
		conn, err := dialer.Dial("tcp", from.bound[broker-1])
		s.must(err)
		s.batch.Cleanup(func() { conn.Close() })
	}
	time.Sleep(time.Second)
}

// configureBroker sets one broker's dynamic config, which only that broker can validate. An empty value deletes the config.
func (s *reproduction) configureBroker(id int32, key, value string) {
	altered, err := s.Admin().AlterBrokerConfigs(s.t.Context(), alteration(key, value), id)
	s.must(err)
	s.must(altered[0].Err)
}

func alteration(key, value string) []kadm.AlterConfig {
	if value == "" {
		return []kadm.AlterConfig{{Op: kadm.DeleteConfig, Name: key}}
	}
	return []kadm.AlterConfig{{Name: key, Value: &value}}
}

// rotateCertificate makes a running broker present a new certificate on tlsListener.
func (s *reproduction) rotateCertificate(id int32, expiry time.Time) {
	keystore, err := s.Reissue(id, expiry)
	s.must(err)
	s.configureBroker(id, "listener.name.secured.ssl.keystore.location", keystore)
}

func (s *reproduction) renewCertificate() {
	s.together("renew", func() { s.rotateCertificate(2, time.Now().Add(year)) })
}

// advertise restarts a broker with another address for one listener.
func (s *reproduction) advertise(listener string, id int32, address string) {
	s.must(s.StopBroker(id))
	s.sites[listener].advertised[id-1] = address
	s.must(s.Restart(id))
}

// electPreferredLeader waits until the first replica leads a topic's first partition.
func (s *reproduction) electPreferredLeader(topic string) {
	await.True(s.t, "the preferred leader is elected", func() bool {
		_, _ = s.Admin().ElectLeaders(s.t.Context(), kadm.ElectPreferredReplica, kadm.TopicsSet{topic: {0: {}}}) // the metadata shows the result
		time.Sleep(time.Second)
		topics, err := s.Admin().ListTopics(s.t.Context(), topic)
		p := topics[topic].Partitions[0]
		return err == nil && len(p.Replicas) > 0 && p.Leader == p.Replicas[0]
	})
}
