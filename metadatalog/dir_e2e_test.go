//go:build e2e && unix

package metadatalog_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// TestRealDirectories reads the log directories of a real broker and controller, on Kafka 3.x, 4.0 and the newest
// version. Both readers must deliver the committed records on disk. The broker's reader must pause while the broker is
// down and resume when it returns, and a reader that starts later must read the whole log despite a snapshot.
func TestRealDirectories(t *testing.T) {
	for _, version := range jvm.Selected(jvm.Newest, jvm.Oldest, jvm.Kafka39, jvm.Kafka36, jvm.Kafka33) {
		t.Run(version, func(t *testing.T) { directoryScenario(t, version) })
	}
}

func directoryScenario(t *testing.T, version string) {
	ctx := await.Context(t)
	c := realkafka.Start(t, realkafka.Config{Version: version, Controllers: 1, Brokers: 2, Properties: map[string]string{
		"metadata.log.max.record.bytes.between.snapshots": fmt.Sprint(snapshotBytes),
	}})
	client, err := kgo.NewClient(kgo.SeedBrokers(c.Bootstrap()...), kgo.RequestRetries(0), kgo.DialTimeout(2*time.Second))
	require.NoError(t, err)
	defer client.Close()
	const broker = 1
	controller := c.ControllerIDs()[0]
	applied := &metadatalog.AppliedBound{Client: client, Node: broker, ClusterID: c.ID}
	agreed := &metadatalog.QuorumBound{Client: client, Node: kafka.NodeID(controller)}

	besideBroker := observeDir(t, c.LogDir(broker), c.ID, metadatalog.FirstBound{applied, &metadatalog.QuorumBound{Client: client, Node: broker}})
	besideController := observeDir(t, c.LogDir(controller), c.ID, agreed)
	both := func(topic string, observers ...*observer) {
		_, err := c.Admin().CreateTopic(ctx, 3, 1, nil, topic)
		require.NoError(t, err)
		for _, o := range observers {
			o.await(ctx, topic, func() bool { return o.mentions(topic) })
		}
	}
	both("first", besideBroker, besideController)

	voters, err := metadatalog.DescribeReplication(ctx, client)
	require.NoError(t, err)
	require.Equal(t, []metadatalog.Replication{{Voter: kafka.NodeID(controller)}}, voters)

	require.NoError(t, c.KillBroker(broker))
	both("while-away", besideController)
	require.False(t, besideBroker.mentions("while-away"), "the broker does not have the record")
	require.NoError(t, c.StartBroker(broker))
	besideBroker.await(ctx, "the records written while the broker was down", func() bool { return besideBroker.mentions("while-away") })
	both("back", besideBroker, besideController)
	besideBroker.await(ctx, "the problem to clear", func() bool { return besideBroker.progress().Problem == nil })

	// Trigger the snapshot last. A broker that starts with an empty log downloads the controller's snapshot if there is
	// one, and then lacks the earlier records.
	fillLog(t, c, "back")
	besideBroker.await(ctx, "a snapshot", func() bool { return hasSnapshot(t, c.MetadataDir(broker)) })
	require.NoError(t, metadatalog.CheckDir(c.LogDir(broker)))
	later := observeDir(t, c.MetadataDir(broker), "", applied)
	later.await(ctx, "the whole log", func() bool { return later.mentions("first") && later.mentions("back") })
	require.Zero(t, later.snapshots())

	for _, o := range []*observer{besideBroker, besideController, later} {
		o.stop()
	}
	besideBroker.requireSameAs(t, c.MetadataDir(controller))
	besideController.requireSameAs(t, c.MetadataDir(broker))
	later.requireSameAs(t, c.MetadataDir(controller))
}

func observeDir(t *testing.T, dir, cluster string, bound metadatalog.Bound) *observer {
	ctx, cancel := context.WithCancel(t.Context())
	o := newObserver(t, cancel)
	source := metadatalog.NewDir(metadatalog.DirConfig{Dir: dir, ClusterID: cluster, Bound: bound})
	go func() { o.ended <- source.Run(ctx, metadatalog.Position{}, o) }()
	return o
}

func newObserver(t *testing.T, cancel context.CancelFunc) *observer {
	return &observer{t: t, cancel: cancel, ended: make(chan error, 1), batches: map[kafka.Offset][]byte{}}
}
