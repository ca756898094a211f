//go:build e2e && unix

package e2e

import (
	"errors"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// TestSwap first deletes __consumer_offsets, whose groups must disappear. It then replaces the cluster with another one
// at the same addresses. The sidecar, which started without a store, must keep showing the last state of the original
// cluster.
func TestSwap(t *testing.T) {
	parallel(t)
	w := &world{t: t, Cluster: realkafka.Start(t, realkafka.Config{Version: versions(t)[0], Controllers: 1, Brokers: 1})}
	commit := func(group string) {
		client, err := kgo.NewClient(kgo.SeedBrokers(w.Bootstrap()...))
		require.NoError(t, err)
		defer client.Close()
		admin := kadm.NewClient(client)
		eventually(t, "topic orders exists", func() error {
			_, err := admin.CreateTopic(within(t), 1, 1, nil, "orders")
			if errors.Is(err, kerr.TopicAlreadyExists) {
				return nil
			}
			return err
		})
		eventually(t, "offsets of "+group+" are committed", func() error {
			return admin.CommitAllOffsets(within(t), group, kadm.Offsets{"orders": {0: {Topic: "orders", At: 5}}})
		})
	}
	commit("deleted")
	b := w.sidecar("swapped", t.TempDir())
	b.awaitCaughtUp(t)
	eventually(t, "the sidecar is ready", func() error { return ready(b) })
	id := b.ClusterID()
	require.Equal(t, w.ID, id)

	client, err := kgo.NewClient(kgo.SeedBrokers(w.Bootstrap()...))
	require.NoError(t, err)
	defer client.Close()
	deleted, err := kadm.NewClient(client).DeleteTopics(within(t), kafka.OffsetsTopic)
	require.NoError(t, err)
	require.NoError(t, deleted.Error())
	commit("before")
	eventually(t, "the sidecar reads the new topic", func() error {
		v := b.View()
		if _, there := v.Group("before"); !there {
			return errors.New("the new topic's group is missing")
		}
		if _, there := v.Group("deleted"); there {
			return errors.New("the old topic's group is still shown")
		}
		return b.caughtUp()
	})

	image := b.View().Image
	require.NoError(t, w.Replace())
	commit("after")
	eventually(t, "the sidecar notices", func() error {
		v := b.View()
		if m, g := v.Metadata.Problem, v.Assignment.Problem; m == nil || g == nil || m.Kind != metadatalog.WrongCluster || g.Kind != offsetslog.WrongCluster {
			return errors.Join(errors.New("not yet"), ready(b))
		}
		return nil
	})
	require.Error(t, ready(b))
	require.Equal(t, id, b.ClusterID())
	v := b.View()
	require.Equal(t, image.Topics().NumTopics(), v.Image.Topics().NumTopics())
	_, there := v.Group("before")
	require.True(t, there)
	_, there = v.Group("after")
	require.False(t, there)
}

// ready returns an error unless the sidecar's /readyz succeeds.
func ready(b *inProcess) error {
	r, err := http.Get("http://" + b.Address() + "/readyz")
	if err != nil {
		return err
	}
	defer r.Body.Close()
	if r.StatusCode != http.StatusOK {
		return errors.New(r.Status)
	}
	return nil
}
