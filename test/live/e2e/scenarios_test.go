//go:build e2e && unix

package e2e

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// TestHashes applies the metadata changes that KIP-1101 lists, and others that it does not, to a cluster with consumer,
// share and streams groups.
func TestHashes(t *testing.T) {
	for _, version := range versionsWithHashes(t) {
		t.Run(version, func(t *testing.T) {
			c := &fixture{world: newWorld(t, realkafka.Config{Version: version, Controllers: 1}).recordAs("hashes")}
			play(t, c.hashScenarios())
		})
	}
}

// TestRecovery covers the cases that cannot be replayed from a recording: quorum failover, catching up from a snapshot,
// local sidecars, every metadata source, and kill -9.
func TestRecovery(t *testing.T) {
	t.Parallel() // without a slot, so that the longest test never starts last
	for _, version := range versionsWithHashes(t) {
		t.Run(version, func(t *testing.T) {
			c := &fixture{world: newWorld(t, realkafka.Config{
				Version:  version,
				Security: &realkafka.Security{Protocol: "SASL_PLAINTEXT", Users: map[string]string{tokenOwner: plainPassword}},
				Properties: map[string]string{
					"metadata.max.retention.bytes": "50000", // so that the log before a snapshot is deleted soon
					"delegation.token.secret.key":  tokenSecretKey,
				},
			})}
			play(t, c.recoveryScenarios())
		})
	}
}

func versionsWithHashes(t *testing.T) []string {
	return slices.DeleteFunc(versions(t), func(v string) bool { return strings.HasPrefix(v, "4.0.") })
}

// fixture is the cluster and the groups that persist across all scenarios. Each group has its own __consumer_offsets
// partition.
type fixture struct {
	*world
	consumer, static, share, streams *group
	absent                           *absence
}

func (c *fixture) groups() []*group { return []*group{c.consumer, c.static, c.share, c.streams} }

// scenario is a named step that triggers an event and checks its outcome.
type scenario struct {
	name string
	run  func(*testing.T)
}

// hashScenarios returns the scenarios for TestHashes. It omits most broker changes on Kafka 4.3, which differs from 4.4
// only in its member and assignment records.
func (c *fixture) hashScenarios() []scenario {
	all := []scenario{
		{"groups join", c.join},
		{"topic created", c.topicCreated},
		{"partitions added", c.partitionsAdded},
		{"topic deleted and created again", c.topicRecreated},
		{"expression matches a new topic", c.regexMatches},
		{"group deleted", c.groupDeleted},
		{"static member returns", c.staticReturns},
		{"streams member with internal topics leaves", c.countingLeaves},
		{"broker back in another rack", c.rackChanged},
	}
	if !c.is("4.3") {
		all = append(all, []scenario{
			{"partition reassigned", c.reassigned},
			{"broker away and back", c.brokerAway},
			{"preferred leaders elected", c.leadersElected},
			{"broker unregistered, coordinator moved", c.unregistered},
		}...)
	}
	return append(all, []scenario{
		{"the same image from every source", c.sameImages},
		{"every hash in Kafka's own dump", c.sameDump},
	}...)
}

func (c *fixture) recoveryScenarios() []scenario {
	return []scenario{
		{"groups join", c.join},
		{"a sidecar goes away", c.goesAway},
		{"topic created", c.topicCreated},
		{"three local sidecars, coordinator moved", c.localSidecars},
		// This comes before any controller restarts, because a restart brings back the records that were cleaned.
		{"the sidecar comes back after a snapshot", c.comesBack},
		{"active controller killed", c.controllerKilled},
		{"quorum leader moved twice", c.quorumMoved},
		{"the same image from every source", c.sameImages},
		{"every hash in Kafka's own dump", c.sameDump},
		{"secrets", c.secretsStay},
		{"sidecar killed at 20 moments", c.killed},
	}
}

// play runs scenarios in order and stops at the first failure, since each one starts from the state that the previous
// one left.
func play(t *testing.T, all []scenario) {
	for _, s := range all {
		begin := time.Now()
		if !t.Run(s.name, s.run) {
			return
		}
		t.Logf("%-45s %6.1f s", s.name, time.Since(begin).Seconds())
	}
}

func (c *fixture) join(t *testing.T) {
	c.create(t, "orders", []int32{1, 2}, []int32{2, 3}, []int32{3, 1})
	c.create(t, "in", []int32{1, 2}, []int32{2, 3})
	c.create(t, "out", []int32{1, 2})
	c.streams = c.world.streams(idIn(3, "streams"), "out", "in")
	c.consumer = c.consumers(idIn(0, "consumer"), []string{"orders", "late"})
	c.static = c.consumers(idIn(1, "static"), []string{"orders"}, kgo.InstanceID("instance"))
	c.share = c.shares(idIn(2, "share"), []string{"orders", "late"})
	for _, g := range c.groups() {
		g.settled(t)
	}
}
