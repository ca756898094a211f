//go:build e2e && linux

package notifications

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/kraftsidebin"
	"github.com/kraftside/kraftside/web/api"
)

// groupsOnlyRelease is release 0.5.0, the last one in which a broker outage is not a finding.
const groupsOnlyRelease = "26f20cfb"

// TestMixedReleases runs several independent sets of sidecars on one cluster, each with its own webhook. Broker 3 fails, and
// then broker 1, whose sidecar normally sends the cluster alerts. Every set must page and resolve once per outage, and must
// send nothing about the groups that wait for the broker.
func TestMixedReleases(t *testing.T) {
	earlier, current := kraftsidebin.Release(t, groupsOnlyRelease), kraftsidebin.Path(t)
	s := newScenario(t)
	s.startCluster()
	for _, topic := range []string{singleReplicaTopic, busyTopic} {
		for i := range 3 {
			group := fmt.Sprint(topic, "-reader-", i)
			s.join(group, group, topic)
			s.awaitCommit(group)
		}
	}
	upgraded := s.withSidecars("upgraded", earlier, earlier, earlier)
	sets := []*scenario{
		s.withSidecars("earlier-first", earlier, current, current), s.withSidecars("current-first", current, earlier, earlier), upgraded,
	}

	want := make(map[string]int)
	for _, id := range []int32{3, 1} {
		outage := alert{kind: "brokerDown", broker: fmt.Sprint(id)}
		want[firing+" "+outage.String()], want[resolved+" "+outage.String()] = 1, 1
		logf(t, "killing broker %d", id)
		require.NoError(t, s.KillBroker(id))
		deadline := time.Now().Add(90 * time.Second)
		for _, set := range sets {
			if m, ok := set.expect(set.webhook, outage, firing, deadline); ok {
				assert.Equal(t, "critical", m.severity, set.webhook.name)
			}
		}
		if id == 3 {
			upgraded.upgrade(current)
		}
		time.Sleep(quietPeriod)

		logf(t, "restarting broker %d", id)
		restartedAt := time.Now()
		require.NoError(t, s.StartBroker(id))
		for _, set := range sets {
			if m, ok := set.expect(set.webhook, outage, resolved, restartedAt.Add(2*time.Minute)); ok {
				assert.True(t, m.receivedAt.After(restartedAt), "%s received a false resolution", set.webhook.name)
			}
		}
		time.Sleep(notifyFor) // a second sender's resolution may be later
	}
	for _, set := range sets {
		counts, repeats := set.webhook.count()
		assert.Equal(t, want, counts, set.webhook.name)
		assert.Zero(t, repeats, "%s received a message again", set.webhook.name)
		set.checkLogs()
	}
}

// withSidecars returns a copy of the scenario with its own webhook and sidecars. binaries has one element per broker.
func (s *scenario) withSidecars(name string, binaries ...string) *scenario {
	set := *s
	set.logDir, set.webhook = s.newLogDir(name), newReceiver(s.t, "the webhook of "+name, decodeWebhook)
	set.startSidecars(binaries, readsLogDir, "KRAFTSIDE_NOTIFY_WEBHOOK_URL="+set.webhook.url+"/"+secret)
	return &set
}

// upgrade replaces the sidecars one at a time, and checks that each finds its incidents in the store of its predecessor.
func (s *scenario) upgrade(binary string) {
	before := make(map[int32][]string)
	await.Until(s.t, "the sidecars list an incident of each waiting group", func() error {
		time.Sleep(time.Second) // limits the load on the sidecars
		for id, c := range s.sidecars {
			if before[id] = c.incidents(s.t); len(before[id]) < 3 {
				return fmt.Errorf("sidecar %d lists %v", id, before[id])
			}
		}
		return nil
	})
	for _, id := range s.BrokerIDs() {
		logf(s.t, "upgrading sidecar %d", id)
		c := s.sidecars[id]
		require.NoError(s.t, c.process.Stop(), "see %s", c.log)
		c.binary = binary
		c.start(s.t)
		await.Until(s.t, "the sidecar responds; see "+c.log, func() error { // it is not ready if its broker is down
			status, err := query[api.Status](c, "/v1/status")
			if err == nil {
				assert.True(s.t, status.Store.Persisting, "sidecar %d", id)
				assert.Empty(s.t, status.Warnings, "sidecar %d", id)
			}
			return err
		})
		time.Sleep(10 * time.Second) // the next sidecar may take the alert over
	}
	for id, c := range s.sidecars {
		assert.Subset(s.t, c.incidents(s.t), before[id], "sidecar %d", id)
	}
}

// incidents returns the group and the ID of each incident that a sidecar lists for a client of release 0.5.0.
func (c *sidecar) incidents(t *testing.T) (all []string) {
	list, err := query[api.IncidentList](c, "/v1/incidents")
	require.NoError(t, err)
	for _, i := range list.Incidents {
		assert.NotEmpty(t, i.Group, "incident %s", i.ID)
		all = append(all, i.Group+" "+i.ID)
	}
	return all
}
