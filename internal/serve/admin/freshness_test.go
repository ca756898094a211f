package admin

import (
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
)

// Data read from the disk of an out-of-sync replica must not count as fresh. On disk, a broker that has dropped out of
// the ISR looks like an idle broker.
func TestDiskOfAnOutOfSyncReplicaIsNotFresh(t *testing.T) {
	e := newEndpoint(t, nil)
	e.Metadata(
		`TopicRecord {"name":"__consumer_offsets","topicId":"$9"}`,
		`PartitionRecord {"topicId":"$9","partitionId":0,"replicas":[1,2],"isr":[1,2],"leader":1}`,
	)
	e.Groups(0, `3 {"groupId":"g"} {"epoch":1}`)
	e.GroupsProgress(offsetslog.Progress{Next: 1, End: 1, OnDisk: true, Replica: 1})
	fresh := func() bool {
		f := newTracker(time.Minute, nil).observe(e.View, e.Now())
		return f.partition(&f.view.Partitions[0])
	}
	require.True(t, fresh())
	e.Metadata(`PartitionChangeRecord {"topicId":"$9","partitionId":0,"isr":[2],"leader":2}`)
	require.False(t, fresh())
}

// An image that the pipeline rolled back to after a panic must not be served, because it may lack an ACL or a skipped
// record.
func TestRolledBackImageIsNotServed(t *testing.T) {
	users := filepath.Join(t.TempDir(), "users")
	require.NoError(t, os.WriteFile(users, []byte("admin:a\n"), 0o600))
	var view atomic.Pointer[pipeline.View]
	e := newEndpoint(t, func(o *Options) {
		o.Login, o.Authorizer.AllowIfNoACL, o.View = Login{Mechanisms: []string{Plain}, UsersFile: users}, true, view.Load
	})
	e.Metadata(`RegisterBrokerRecord {"brokerId":1,"brokerEpoch":1,"fenced":false}`, `TopicRecord {"name":"orders","topicId":"$1"}`)
	rolledBack := *e.View()
	rolledBack.Metadata = metadatalog.Progress{HighWatermark: kafka.UnknownOffset}
	e.Metadata(`TopicRecord {"name":"refunds","topicId":"$2"}`)
	view.Store(e.View())
	e.serve(t)
	for _, v := range []*pipeline.View{e.View(), &rolledBack, e.View()} {
		view.Store(v)
		_, err := e.topics(t, kgo.SASL(plain.Auth{User: "admin", Pass: "a"}.AsMechanism()))
		require.Equal(t, v == &rolledBack, err != nil, "%v", err)
		require.Equal(t, v != &rolledBack, e.server.tracker.observe(view.Load, e.Now()).metadata)
	}
}
