//go:build e2e && unix

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/web/api"
)

// TestRunbooks reproduces each alert's condition, runs the commands in its runbook, and checks their output against
// what the runbook describes. If the remedy takes effect within seconds, it also checks that the condition clears.
func TestRunbooks(t *testing.T) {
	parallel(t)
	if !hasNewest(t) {
		return
	}
	d := newOnCallEnv(t, newStage(newWorld(t, realkafka.Config{Version: jvm.Newest, Controllers: 1}).recordAs("runbooks")))
	for _, r := range []struct {
		alert string
		play  func(*runbook)
	}{
		{"KraftsideRebalanceStuck", rebalanceStuck},
		{"KraftsideRebalanceStorm", rebalanceStorm},
		{"KraftsideInstanceIdTwice", instanceIDTwice},
		{"KraftsidePartitionsLeaderless", partitionsLeaderless},
		{"KraftsidePartitionsUnderMinIsr", partitionsUnderMinISR},
		{"KraftsideBrokerDown", brokerDown},
		{"KraftsideStale", stale},
	} {
		require.True(t, t.Run(r.alert, func(t *testing.T) {
			p := d.open(t, r.alert)
			r.play(p)
			p.close()
		}), "the remaining runbooks continue from this state")
	}
}

// rebalanceStuck makes a member hold on to a partition that another member is waiting for, until the first member is
// restarted.
func rebalanceStuck(p *runbook) {
	s := p.scene(p.t, "stuck", groups.Consumer)
	s.create("orders", 2)
	a, b := s.manualMember("a", "orders"), s.manualMember("b", "orders")
	a.holds = true
	s.settle(a)
	eventually(p.t, "a member has to revoke a partition", func() error {
		a.beat()
		b.beat()
		all := s.rebalances(s.group)
		waits := func(m api.RebalanceMember) bool { return len(m.WaitedFor) > 0 }
		if len(all) < 2 || !slices.ContainsFunc(all[len(all)-1].Members, waits) {
			return fmt.Errorf("no member is waiting yet:\n%s", s.transcript(all))
		}
		return nil
	})
	p.kraftside(p.take("kraftside explain GROUP", "GROUP", s.group), `for a \(client kgo, host 127.0.0.1\) to revoke stuck-orders`)
	a.leave()
	a.holds = false
	s.settle(a, b)
	p.kraftside(p.take("kraftside groups GROUP", "GROUP", s.group), "Stable, 2 members")
	s.part, s.groupIDs, s.before = "stuck", []string{s.group}, map[string]int{}
	s.awaitCompleted(s.group)
	a.leave()
	b.leave()
	s.remove("orders") // or one of its partitions would lose its leader later
}

// rebalanceStorm makes a member join and leave repeatedly.
func rebalanceStorm(p *runbook) {
	s := p.scene(p.t, "storm", groups.Consumer)
	s.create("orders", 1)
	a, b := s.manualMember("a", "orders"), s.manualMember("b", "orders")
	a.beat()
	for range 11 {
		b.beat()
		b.leave()
	}
	p.awaitGauge(p.t, "kraftside_group_bumps", `group="storm"`, 20, true)
	p.kraftside(p.take("kraftside explain GROUP --last 20", "GROUP", s.group), `kgo \(127.0.0.1, id b\) left`)
	p.kraftside(p.take("kraftside history --group GROUP", "GROUP", s.group))
	p.kraftside(p.take("kraftside explain --all"), "storm")
	a.leave()
}

// instanceIDTwice makes processes with the same group.instance.id replace each other.
func instanceIDTwice(p *runbook) {
	s := p.scene(p.t, "twice", groups.Classic)
	s.create("orders", 1)
	for n := range 6 {
		s.client(fmt.Sprint("process-", n), []string{"orders"}, kgo.InstanceID("instance-7"))
		if n > 0 {
			eventually(p.t, "the next process has taken over", func() error {
				if v := p.takeovers(s.group); v < int64(n) {
					return fmt.Errorf("%d takeovers", v)
				}
				return nil
			})
		} else {
			s.after(1)
		}
	}
	p.awaitGauge(p.t, "kraftside_group_takeovers", `group="twice"`, 4, true)
	p.kraftside(p.take("kraftside explain GROUP", "GROUP", s.group), "instance-7")
}

func (d *onCallEnv) takeovers(group string) (n int64) {
	if g, ok := d.all.View().Group(group); ok {
		for _, t := range g.Takeovers {
			n += int64(t.Count)
		}
	}
	return n
}

// metadataTailStopped follows the runbook for an unreachable quorum. No log shows that condition, so it cannot be
// replayed, and runs on the cluster of TestPanics instead.
func (s *stage) metadataTailStopped(t *testing.T) {
	p := (&onCallEnv{stage: s}).open(t, "KraftsideMetadataTailStopped")
	defer p.close()
	const gauge = "kraftside_metadata_problem"
	require.NoError(p.t, p.StopController(3001))
	p.awaitGauge(p.t, gauge, "", 0, true)
	eventually(p.t, "the sidecar is not ready", func() error {
		if text, err := read("http://" + p.all.Address() + "/readyz"); err != nil || strings.Contains(text, `"ready":true`) {
			return fmt.Errorf("%s %w", text, err)
		}
		return nil
	})
	text, err := read(p.take("curl http://INSTANCE/readyz")[1])
	require.NoError(p.t, err)
	require.Contains(p.t, text, "controller")
	require.NoError(p.t, p.StartController(3001))
	p.awaitGauge(p.t, gauge, "", 0, false)
}

const unhealthy = "kraftside_partitions_unhealthy"

// partitionsLeaderless takes partitions offline. One recovers when its broker returns, and another through an unclean
// election.
func partitionsLeaderless(p *runbook) {
	p.create(p.t, "single", []int32{3})
	p.create(p.t, "lost", []int32{2, 3})
	p.create(p.t, "pair", []int32{2, 3})
	p.alterConfig(p.t, kmsg.ConfigResourceTypeTopic, "pair", map[string]string{"min.insync.replicas": "2"})
	require.NoError(p.t, p.StopBroker(3))
	require.NoError(p.t, p.StopBroker(2))
	p.awaitGauge(p.t, unhealthy, `lacks="leader"`, 1, true)
	p.kraftside(p.take("kraftside status"), "broker 3 to recover single-0", "broker 2 to recover lost-0")
	p.kraftside(p.take("kraftside topics TOPIC", "TOPIC", "lost"))
	require.NoError(p.t, p.StartBroker(3))
	eventually(p.t, "only one partition has no leader", func() error {
		if n := gauge(p.t, p.all.Address(), unhealthy, `lacks="leader"`); n != 1 {
			return fmt.Errorf("%g partitions have no leader", n)
		}
		return nil
	})
	p.tool(p.take("kafka-leader-election.sh --election-type unclean --topic TOPIC --partition N --bootstrap-server HOST:PORT", "TOPIC", "lost", " N ", " 0 "))
	p.awaitGauge(p.t, unhealthy, `lacks="leader"`, 0, false)
}

// partitionsUnderMinISR follows the runbook for partitions below min.insync.replicas, starting from the state that
// partitionsLeaderless left.
func partitionsUnderMinISR(p *runbook) {
	p.awaitGauge(p.t, unhealthy, `lacks="min_isr"`, 0, true)
	p.kraftside(p.take("kraftside status"), "Broker 2 has been down for")
	p.kraftside(p.take("kraftside topics TOPIC", "TOPIC", "pair"))
	require.NoError(p.t, p.StartBroker(2))
	p.awaitGauge(p.t, unhealthy, `lacks="min_isr"`, 0, false)
}

// brokerDown follows the runbook for a broker that is down, and decommissions the broker.
func brokerDown(p *runbook) {
	p.create(p.t, "orders", []int32{1, 2}, []int32{2, 3})
	for _, name := range []string{"billing", "payments"} {
		p.readers = append(p.readers, p.consumers(idIn(0, name), []string{"orders"}))
	}
	settleAll(p.t, p.readers)
	require.NoError(p.t, p.StopBroker(3))
	p.awaitGauge(p.t, "kraftside_brokers_down", "", 0, true)
	p.kraftside(p.take("kraftside status"), "Broker 3 has been down for")
	p.kraftside(p.take("kraftside whatif --unregister-broker N", "N", "3"), "2 groups will rebalance later")
	p.tool(p.take("kafka-cluster.sh unregister --id N --bootstrap-server HOST:PORT", " N ", " 3 "))
	p.awaitGauge(p.t, "kraftside_brokers_down", "", 0, false)
}

// stale follows the runbook for stale hashes, starting from the state that brokerDown left: the broker's rack has
// dropped out of the topic hashes, but no coordinator has noticed. Restarting a member does not help, because another
// group keeps the hash in the coordinator's cache.
func stale(p *runbook) {
	const verdicts, label = "kraftside_group_verdicts", `verdict="stale"`
	p.awaitGauge(p.t, verdicts, label, 1, true)
	restarted, other := p.readers[0].id, p.readers[1].id
	before := len(rebalances(p.t, p.all.Address(), restarted))
	p.readers[0].end()
	p.consumers(restarted, []string{"orders"})
	eventually(p.t, "the group has rebalanced for both the member that left and the member that joined", func() error {
		if n := len(rebalances(p.t, p.all.Address(), restarted)); n < before+2 {
			return fmt.Errorf("%d rebalances, previously %d", n, before)
		}
		return nil
	})
	p.awaitGauge(p.t, verdicts, label, 1, true)
	p.kraftside(p.take("kraftside groups --verdict stale"), restarted, other)
	p.kraftside(p.take("kraftside groups GROUP", "GROUP", other), "when the metadata of orders next changes, or")

	p.kraftside(p.take("kraftside topics TOPIC", "TOPIC", "orders"))
	file := filepath.Join(p.t.TempDir(), "plan.json")
	plan := strings.NewReplacer("TOPIC", "orders", "PARTITION", "1", "BROKER_IDS", "2").Replace(examplePlan.FindString(p.text))
	require.NoError(p.t, os.WriteFile(file, []byte(plan), 0o600))
	p.files = map[string]string{"plan.json": plan}
	p.kraftside(p.take("kraftside whatif --reassign plan.json"), `2 of \d+ groups will rebalance`)
	p.tool(p.take("kafka-reassign-partitions.sh --execute --reassignment-json-file plan.json --bootstrap-server HOST:PORT", "plan.json", file))
	for _, id := range []string{restarted, other} {
		eventually(p.t, "group "+id+" rebalances because of the earlier change", func() error {
			all := rebalances(p.t, p.all.Address(), id)
			if last := all[len(all)-1]; !last.Settled || last.Causes[0].Kind != "metadata" {
				return fmt.Errorf("the last rebalance was caused by %v", last.Causes)
			}
			return nil
		})
	}
	p.awaitGauge(p.t, verdicts, label, 0, false)
}

// examplePlan matches the reassignment plan template in the runbook.
var examplePlan = regexp.MustCompile(`\{"version":1,.*\}`)
