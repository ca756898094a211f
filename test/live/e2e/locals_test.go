//go:build e2e && unix

package e2e

import (
	"fmt"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/topichash"
	"github.com/kraftside/kraftside/web/api"
)

// locals starts one sidecar with scope "local" per broker. The sidecars find each other at the loopback addresses
// 127.0.0.{broker ID}.
func (w *world) locals(t *testing.T, options ...func(id int32, c *config.Config)) map[int32]*inProcess {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	free := l.Addr().(*net.TCPAddr).Port
	require.NoError(t, l.Close())
	all := map[int32]*inProcess{}
	for _, id := range w.BrokerIDs() {
		all[id] = w.sidecar(fmt.Sprintf("local-%d", id), w.t.TempDir(), func(c *config.Config) {
			c.NodeID, c.Groups.Scope = kafka.NodeID(id), config.ScopeLocal
			c.Peers.Address = "127.0.0.{id}"
			c.HTTP.Listen = fmt.Sprintf("127.0.0.%d:%d", id, free)
			for _, o := range options {
				o(id, c)
			}
		})
	}
	for _, b := range all {
		b.awaitCaughtUp(t)
		eventually(t, "the HTTP server is listening", func() error { return b.listens() })
	}
	return all
}

func (b *inProcess) listens() error {
	if b.Address() == "" {
		return fmt.Errorf("sidecar %s is not listening", b.name)
	}
	return nil
}

// When a group's coordinator moves, the new coordinator's sidecar serves the group immediately, because it has been
// following the partition all along.
func (c *fixture) localSidecars(t *testing.T) {
	settleAll(t, c.groups())
	locals := c.locals(t)
	hides, loads := map[int32]int{}, map[int32]map[int32]time.Time{}
	for id, b := range locals {
		eventually(t, fmt.Sprintf("sidecar %d follows every partition", id), func() error {
			if n := len(b.loadedAt()); n != offsetsPartitions {
				return fmt.Errorf("following %d of %d partitions", n, offsetsPartitions)
			}
			return nil
		})
		hides[id], loads[id] = b.hides(), b.loadedAt()
	}
	for _, g := range c.groups() {
		partition := c.log.mustNewest(t, g.id).Partition
		from := c.leader(t, kafka.OffsetsTopic, partition)
		c.answeredBy(t, locals, g, from)
		to := c.moveCoordinator(t, partition)
		require.NotEqual(t, from, to)
		g.settled(t)
		c.answeredBy(t, locals, g, to)
	}
	for id, b := range locals {
		require.Equal(t, hides[id], b.hides(), "sidecar %d must not hide any group while loading", id)
		require.Equal(t, loads[id], b.loadedAt(), "sidecar %d must not load any partition", id)
	}
	for _, b := range locals {
		c.sameAnswers(t, b)
	}
	for _, b := range locals {
		b.end(t)
	}
}

// loadedAt returns when the sidecar last started following each partition.
func (b *inProcess) loadedAt() map[int32]time.Time {
	at := map[int32]time.Time{}
	for _, p := range b.View().Partitions {
		if !p.Since.IsZero() { // zero while the partition is loading
			at[p.Partition] = p.Since
		}
	}
	return at
}

// answeredBy waits until only the given broker's sidecar is responsible for the group, and all sidecars show the stored
// hash.
func (c *fixture) answeredBy(t *testing.T, locals map[int32]*inProcess, g *group, broker int32) {
	t.Helper()
	eventually(t, fmt.Sprintf("sidecar %d is responsible for group %s", broker, g.id), func() error {
		stored := c.log.mustNewest(t, g.id)
		for id, b := range locals {
			v := b.View()
			shown, ok := v.Group(g.id)
			if !ok {
				return fmt.Errorf("sidecar %d does not show the group", id)
			}
			if v.Answers(shown) != (id == broker) {
				return fmt.Errorf("sidecar %d is responsible: %t", id, v.Answers(shown))
			}
			if shown.Hash == nil || shown.Hash.Value != stored.Hash || shown.Answer.Computed != stored.Hash {
				return fmt.Errorf("sidecar %d: %v %v, stored %s", id, shown.Hash, shown.Answer, stored)
			}
		}
		return nil
	})
}

// sameAnswers queries a sidecar with scope "local" for all groups and topics, and compares the results with those from
// the sidecar with scope "all".
func (c *fixture) sameAnswers(t *testing.T, b *inProcess) {
	var topics struct {
		Topics  []api.Topic
		Missing []api.Missing
	}
	for _, path := range []string{"/v1/groups", "/v1/verify"} {
		eventually(t, path+" of sidecar "+b.name+" covers the whole cluster", func() error {
			one, all := getGroups(t, b.Address(), path), getGroups(t, c.all.Address(), path)
			if one != all {
				return fmt.Errorf("%s\nfrom the sidecar with scope all:\n%s", one, all)
			}
			return nil
		})
	}
	getJSON(t, b.Address(), "/v1/topics", &topics)
	require.Empty(t, topics.Missing)
	require.Len(t, topics.Topics, c.all.View().Image.Topics().NumTopics())
	shown := map[string]api.Topic{}
	for _, topic := range topics.Topics {
		shown[topic.Name] = topic
	}
	for _, g := range c.groups() {
		for _, name := range g.topics {
			if topic, ok := shown[name]; ok {
				require.Contains(t, topic.Groups, g.id, name)
			}
		}
	}
}

// getGroups fetches a group list and returns each group's hashes and verdict as text.
func getGroups(t testing.TB, address, path string) (text string) {
	var body struct {
		Groups  []api.Group
		Missing []api.Missing
	}
	getJSON(t, address, path, &body)
	text = fmt.Sprintf("missing %v\n", body.Missing)
	for _, g := range body.Groups {
		stored, computed := "-", "-"
		if h := g.MetadataHash.Stored; h != nil {
			stored = fmt.Sprint(*h)
		}
		if h := g.MetadataHash.Computed; h != nil {
			computed = fmt.Sprint(*h)
		}
		text += fmt.Sprintf("%s %s epoch %d stored %s computed %s %s\n", g.Type, g.Group, g.Epoch, stored, computed, topichash.Verdict(g.MetadataHash.Verdict))
	}
	return text
}
