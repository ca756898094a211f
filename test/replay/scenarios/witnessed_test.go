//go:build unix

package scenarios

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/groupmember"
	"github.com/kraftside/kraftside/test/harness/proxy"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/replay/score"
)

// This file builds the clusters whose recordings have the sidecars' own readings. Broker 3 coordinates every group, and the
// faults of other brokers only affect the topics of their own scenarios.

// everyBroker is a replica list that broker 3 leads.
var everyBroker = []int32{3, 2, 1}

// setUp changes a cluster's configuration before it starts.
type setUp = func(*testCluster, *realkafka.Config)

// witnessedCluster has three brokers and three voters with Kafka's default timeouts. Each broker has a volume of its own.
func witnessedCluster(offsetsReplicas []int32, more ...setUp) cluster {
	properties := maps.Clone(outageCluster.properties)
	properties["offsets.topic.num.partitions"] = "2"
	threeVoters := func(_ *testCluster, config *realkafka.Config) { config.Controllers = 3 }
	return cluster{
		brokers: 3, properties: properties, hasReadings: true, setUp: append([]setUp{threeVoters, withVolumes}, more...),
		prepare: func(s *reproduction) {
			s.placeReplicas(kafka.OffsetsTopic, [][]int32{offsetsReplicas, offsetsReplicas},
				"cleanup.policy", "compact", "min.insync.replicas", fmt.Sprint(len(offsetsReplicas)-1))
		},
	}
}

// editBrokers adds to config.EditBroker.
func editBrokers(config *realkafka.Config, edit func(id int32, properties map[string]string)) {
	earlier := config.EditBroker
	config.EditBroker = func(id int32, properties map[string]string) {
		earlier(id, properties)
		edit(id, properties)
	}
}

// withVolumes puts each broker's log directory on a tmpfs, which requires root. It is so large that no traffic threatens to fill it.
func withVolumes(c *testCluster, config *realkafka.Config) {
	var err error
	c.volumes, err = os.MkdirTemp("", "kafka")
	require.NoError(c.batch, err)
	c.batch.Cleanup(func() { assert.NoError(c.batch, os.RemoveAll(c.volumes)) })
	for id := range int32(config.Brokers) {
		c.mountDisk(id+1, 1)
	}
	editBrokers(config, func(id int32, properties map[string]string) { properties["log.dirs"] = c.disk(id, 1) })
}

// disk returns the path of a broker's log directory. Disks are numbered from 1.
func (c *testCluster) disk(broker int32, number int) string {
	return filepath.Join(c.volumes, fmt.Sprintf("broker-%d-disk-%d", broker, number))
}

func (c *testCluster) mountDisk(broker int32, number int) {
	path := c.disk(broker, number)
	require.NoError(c.batch, os.Mkdir(path, 0o755))
	c.command("mount", "-t", "tmpfs", "-o", "size=500g", "tmpfs", path)
	c.batch.Cleanup(func() { c.command("umount", "--lazy", path) })
}

// resizeDisk sets the size of a broker's first disk, such as "200m".
func (c *testCluster) resizeDisk(broker int32, size string) {
	c.command("mount", "-o", "remount,size="+size, c.disk(broker, 1))
}

func (c *testCluster) command(name string, args ...string) {
	output, err := exec.Command(name, args...).CombinedOutput()
	assert.NoError(c.batch, err, "%s %v: %s", name, args, output)
}

// withSite adds a listener to every broker, which is advertised behind proxies. Its clients appear to come from host.
func withSite(listener, host string) setUp {
	return func(c *testCluster, config *realkafka.Config) {
		if c.sites == nil {
			c.sites = make(map[string]*site)
		}
		c.sites[listener] = newSite(c.batch, listener, host, config.Brokers)
		editBrokers(config, c.sites[listener].addListener)
	}
}

// These are the names of the listeners behind proxies. realkafka gives the first its TLS settings.
const (
	tlsListener         = "SECURED"
	replicationListener = "REPLICATION"
	remoteListener      = "REMOTE"
	sharedListener      = "SHARED"
)

// year is the validity of a certificate that is not about to expire.
const year = 365 * 24 * time.Hour

// withTLS adds tlsListener, whose clients need no certificate.
func withTLS(c *testCluster, config *realkafka.Config) {
	config.Security = &realkafka.Security{Protocol: "SSL", CertificateLife: year}
	config.Properties["listener.name.secured.ssl.client.auth"] = "none"
	withSite(tlsListener, "127.0.0.4")(c, config)
}

// withProxiedReplication makes the brokers replicate through replicationListener.
func withProxiedReplication(c *testCluster, config *realkafka.Config) {
	withSite(replicationListener, "127.0.0.1")(c, config)
	editBrokers(config, func(_ int32, properties map[string]string) {
		properties["inter.broker.listener.name"] = replicationListener
	})
}

// withControllerLink routes one broker's traffic to the controllers through controllerLink. A broker learns the leader's address
// from the controllers, so they advertise a second listener for it.
func withControllerLink(broker int32) setUp {
	const listener, firstController = "LINK", 3001
	return func(c *testCluster, config *realkafka.Config) {
		config.StaticQuorum = true
		c.controllerLink = proxy.New(c.batch)
		var bound, advertised, voters []string
		for i := range config.Controllers {
			bound = append(bound, freeAddress(c.batch))
			advertised = append(advertised, freeAddress(c.batch))
			voters = append(voters, fmt.Sprint(firstController+i, "@", advertised[i]))
			c.controllerLink.TCP(advertised[i], bound[i])
		}
		config.EditController = func(id int32, properties map[string]string) {
			properties["advertised.listeners"] = properties["listeners"] + "," + listener + "://" + advertised[id-firstController]
			properties["listeners"] += "," + listener + "://" + bound[id-firstController]
			properties["controller.listener.names"] += "," + listener
			properties["listener.security.protocol.map"] += "," + listener + ":PLAINTEXT"
		}
		editBrokers(config, func(id int32, properties map[string]string) {
			if id == broker {
				properties["controller.quorum.voters"] = strings.Join(voters, ",")
				properties["controller.listener.names"] = listener
				properties["listener.security.protocol.map"] += "," + listener + ":PLAINTEXT"
			}
		})
	}
}

// runApplication creates a topic with the given replicas for each partition, and starts a producer and a member.
func (s *reproduction) runApplication(replicas ...[]int32) (topic string) {
	return s.runApplicationWith(nil, replicas...)
}

// runApplicationWith is like runApplication, with further options for the member. Its address is its own, unless it uses a site.
func (s *reproduction) runApplicationWith(options []kgo.Opt, replicas ...[]int32) (topic string) {
	topic = s.placeReplicas(s.group, replicas)
	s.runApplicationOn(topic, len(replicas), options...)
	return topic
}

// runApplicationOn is like runApplicationWith, for an existing topic.
func (s *reproduction) runApplicationOn(topic string, partitions int, options ...kgo.Opt) {
	s.produceThroughOutages(topic, partitions)
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 1, byte(s.position+1))}, Timeout: 10 * time.Second}
	defaults := []kgo.Opt{
		kgo.SeedBrokers(s.Bootstrap()...), kgo.Dialer(dialer.DialContext),
		kgo.ConsumerGroup(s.group), kgo.ClientID(s.group), kgo.ConsumeTopics(topic),
	}
	s.t.Cleanup(groupmember.ForTest(s.t, nil, append(defaults, options...)...).Kill)
	s.awaitCommits(partitions)
}

// through returns the options of a client that connects to a proxied listener.
func (s *reproduction) through(listener string) []kgo.Opt {
	options := []kgo.Opt{kgo.SeedBrokers(slices.Clone(s.sites[listener].advertised)...)}
	if listener == tlsListener {
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM(s.AuthorityPEM())
		options = append(options, kgo.Dialer((&tls.Dialer{Config: &tls.Config{RootCAs: roots}}).DialContext))
	}
	return options
}

// flood writes one large message per second to a topic's first partition, until stop is called or the scenario ends.
func (s *reproduction) flood(topic string, bytes int) (stop func()) {
	producer := s.newClient(kgo.MaxBufferedRecords(10))
	value := make([]byte, bytes)
	stop = repeat(s.t.Context(), time.Second, func(ctx context.Context) {
		producer.TryProduce(ctx, &kgo.Record{Topic: topic, Value: value}, nil)
	})
	s.t.Cleanup(stop)
	return stop
}

// fill writes the given number of megabytes to a topic's first partition.
func (s *reproduction) fill(topic string, megabytes int) {
	producer := s.newClient()
	value := make([]byte, 500_000)
	for range 2 * megabytes {
		s.must(producer.ProduceSync(s.t.Context(), &kgo.Record{Topic: topic, Value: value}).FirstErr())
	}
}

// pagesFor returns the truth of a fault that holds up the scenario's group, and deserves a page about another subject.
func pagesFor(subject score.Subject, fault string, causes []string, symptoms ...string) score.Truth {
	truth := halts(fault, causes, symptoms...)
	truth.Subject = subject
	truth.PageWithin = outageDeadline
	return truth
}

// warnsOf returns the truth of a fault that deserves a warning about a subject, and does not hold up the scenario's group.
func warnsOf(subject score.Subject, fault string, causes []string, symptoms ...string) score.Truth {
	return score.Truth{Fault: fault, Subject: subject, Causes: causes, Symptoms: symptoms, Warns: true}
}

// changed returns a truth after an edit.
func changed(truth score.Truth, edit func(*score.Truth)) score.Truth {
	edit(&truth)
	return truth
}

func recurs(t *score.Truth) { t.Recurs = true }

// sparesGroup marks a fault that deserves a page before any group is affected.
func sparesGroup(t *score.Truth) { t.Ongoing = false }

func within(deadline time.Duration) func(*score.Truth) {
	return func(t *score.Truth) { t.PageWithin = deadline }
}

// bystanders returns a healthy group for each batch in which some brokers keep working.
func bystanders() (all []scenario) {
	add := func(batch string, asked minute, replicas ...[]int32) {
		all = append(all, scenario{name: "bystander." + batch, batch: batch, client: "franz-go", play: func(s *reproduction) {
			var options []kgo.Opt
			if s.sites[remoteListener] != nil {
				options = s.through(remoteListener)
			}
			s.runApplicationWith(options, replicas...)
			s.askAt(asked)
		}})
	}
	add("quorum", quorumReturns-0.6, []int32{3, 2}, []int32{2, 3})
	add("flapping", 3.5, everyBroker, []int32{3, 1, 2})
	add("isolation", leaderReachable-0.6, everyBroker, []int32{3, 1, 2})
	add("listeners", listenerFixed-0.6, everyBroker, []int32{3, 1, 2})
	add("replication", 4, []int32{3}, []int32{3})
	add("disks", diskEnlarged-0.6, everyBroker, []int32{3, 1, 2})
	return all
}
