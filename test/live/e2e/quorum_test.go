//go:build e2e && unix

package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
)

// controllerKilled checks that a metadata change written after a controller failover is observed normally.
func (c *fixture) controllerKilled(t *testing.T) {
	c.leaderLost(t, c.KillController)
}

func (c *fixture) quorumMoved(t *testing.T) {
	for range 2 {
		c.leaderLost(t, c.StopController)
	}
}

// leaderLost stops the active controller by calling stop, makes its successor write a change, and then restarts the
// stopped controller.
func (c *fixture) leaderLost(t *testing.T, stop func(int32) error) {
	groups := []*group{c.consumer, c.share}
	settleAll(t, groups)
	old, err := c.ActiveController(within(t))
	require.NoError(t, err)
	require.NoError(t, stop(old))
	bump(t, groups, onlyPending, func() {
		eventually(t, "another controller is the leader", func() error {
			id, err := c.ActiveController(within(t))
			if err == nil && id == old {
				err = fmt.Errorf("controller %d is still the leader", old)
			}
			return err
		})
		c.addPartition(t, "late", 1)
	})
	require.NotEqual(t, kafka.NodeID(old), c.all.View().Metadata.Leader)
	c.awaitVoters(t, old)
	require.NoError(t, c.StartController(old))
	c.awaitVoters(t)
}

// awaitVoters waits until the sidecar reports that the stopped controllers are not fetching, and the others are up.
func (c *fixture) awaitVoters(t *testing.T, stopped ...int32) {
	eventually(t, "the state of the voters is known", func() error {
		q := convert.QuorumOf(c.all.View())
		if len(q.Voters) != len(c.ControllerIDs()) {
			return fmt.Errorf("the voters are %v", q.Voters)
		}
		for _, v := range q.Voters {
			want := health.VoterUp
			if slices.Contains(stopped, int32(v.ID)) {
				want = health.VoterNotFetching
			}
			if v.State != want || v.Replication == nil {
				return fmt.Errorf("voter %d is %s with replication state %+v", v.ID, v.State, v.Replication)
			}
		}
		return nil
	})
}

// absence records a stopped sidecar's store directory and metadata position.
type absence struct {
	dir string
	at  image.Provenance
}

// goesAway runs a sidecar until it has caught up, and stops it. It then writes more metadata than the controllers
// retain.
func (c *fixture) goesAway(t *testing.T) {
	c.absent = &absence{dir: c.t.TempDir()}
	b := c.sidecar("absent", c.absent.dir)
	b.awaitCaughtUp(t)
	b.end(t)
	c.absent.at = b.View().Image.Provenance()
	for i := range 60 {
		c.alterConfig(t, kmsg.ConfigResourceTypeTopic, "out", map[string]string{
			"leader.replication.throttled.replicas": fmt.Sprintf("%d:1,", i) + strings.Repeat("0:1,0:2,", 250) + "0:3",
		})
	}
	c.alterConfig(t, kmsg.ConfigResourceTypeTopic, "out", map[string]string{"leader.replication.throttled.replicas": ""})
}

// comesBack restarts the sidecar that goesAway stopped. It must load a snapshot and reach the same state as the sidecar
// that kept running.
func (c *fixture) comesBack(t *testing.T) {
	next := metadatalog.Position{Offset: c.absent.at.Offset + 1, Epoch: c.absent.at.Epoch}
	eventually(t, "the log is cleaned", func() error { return c.cleaned(t, next) })
	p := c.proxy(t)
	b := c.sidecar("absent", c.absent.dir, p.between)
	b.awaitCaughtUp(t)
	requireResumesAt(t, next, p.metadataFetches())
	require.NotEmpty(t, p.requests(kmsg.NewPtrFetchSnapshotRequest().Key()), "FetchSnapshot requests")
	c.requireSameState(t, b)
	b.end(t)
}

// requireResumesAt checks the first fetches of a restarted sidecar. It must refetch its last record, to verify that the
// log is the same, and then continue from next.
func requireResumesAt(t *testing.T, next metadatalog.Position, fetches []metadatalog.Position) {
	last := metadatalog.Position{Offset: next.Offset - 1, Epoch: next.Epoch}
	require.GreaterOrEqual(t, len(fetches), 2)
	require.Equal(t, []metadatalog.Position{last, next}, fetches[:2], "the first metadata fetches")
}

func (w *world) active(t *testing.T) int32 {
	id, err := w.ActiveController(within(t))
	require.NoError(t, err)
	return id
}

// cleaned returns nil if the active controller has deleted its metadata log at position from, which it detects by
// fetching from there and being redirected to a snapshot.
func (w *world) cleaned(t *testing.T, from metadatalog.Position) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(w.Address(w.active(t))), kgo.RequestRetries(0))
	require.NoError(t, err)
	defer client.Close()
	req := kmsg.NewPtrFetchRequest()
	topic := kmsg.NewFetchRequestTopic()
	topic.TopicID = kafka.MetadataTopicID
	one := kmsg.NewFetchRequestTopicPartition()
	one.FetchOffset, one.LastFetchedEpoch = int64(from.Offset), int32(from.Epoch)
	one.CurrentLeaderEpoch = int32(w.all.View().Image.Provenance().Epoch)
	topic.Partitions = append(topic.Partitions, one)
	req.Topics = append(req.Topics, topic)
	resp, err := client.SeedBrokers()[0].Request(within(t), req)
	if err != nil {
		return err
	}
	p := resp.(*kmsg.FetchResponse).Topics[0].Partitions[0]
	if p.SnapshotID.EndOffset < 0 && p.ErrorCode == 0 {
		return fmt.Errorf("the log still contains %s", from)
	}
	return kerr.ErrorForCode(p.ErrorCode)
}
