package diskwatch

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/collect/schedule"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/platform/volume"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

const (
	gib   = 1 << 30
	total = 100 * gib
)

// world is brokers 1 and 2, which have two directories and one. Broker 2 leads orders-0, which broker 1 has in /a.
type world struct {
	*webtest.Cluster
	registry *readings.Registry
	began    time.Time

	mu sync.Mutex
	// size is the initial size of orders-0 on broker 1, and rate its growth per second.
	size, rate int64
	faults     map[string]volume.Fault
	hangs      map[string]chan struct{}
	errorCode  int16
	// calls counts the readings by kind and target.
	calls map[string]int
}

// watch runs a Watcher for the duration of a test.
func watch(t *testing.T, node kafka.NodeID, dirs []string, setUp, check func(*world)) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{
			Cluster: webtest.New(t, pipeline.Options{Scope: pipeline.All, NodeID: node}), registry: readings.NewRegistry(node), began: time.Now(),
			size: 10 * gib, faults: make(map[string]volume.Fault), hangs: make(map[string]chan struct{}), calls: make(map[string]int),
		}
		w.Metadata(`RegisterBrokerRecord {"brokerId":1,"brokerEpoch":1,"fenced":false,"logDirs":["$101","$102"]}`,
			`RegisterBrokerRecord {"brokerId":2,"brokerEpoch":1,"fenced":false,"logDirs":["$103"]}`,
			`TopicRecord {"name":"orders","topicId":"$1"}`,
			`PartitionRecord {"topicId":"$1","partitionId":0,"replicas":[2,1],"isr":[2,1],"leader":2}`)
		setUp(w)
		watcher := New(Config{
			Node: node, Dirs: dirs, MetadataDir: "/a", Volumes: w, View: w.View, Readings: w.registry,
			Broker: func(id kafka.NodeID) kmsg.Requestor { return fakeBroker{w, id} },
		})
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go new(schedule.Scheduler).Run(ctx, watcher.Measurement())
		check(w)
	})
}

func (w *world) change(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

func (w *world) count(call string) (n int) {
	w.change(func() { n = w.calls[call] })
	return n
}

func (w *world) disks(id kafka.NodeID) []readings.Disk {
	now := time.Now().UnixMilli()
	if found := readings.DisksOf(w.registry.Snapshot(now)[id], now); found != nil {
		return found.Dirs
	}
	return nil
}

func (w *world) used(dir string) int64 {
	if dir != "/a" {
		return gib
	}
	return w.size + w.rate*int64(time.Since(w.began).Seconds())
}

func (w *world) Space(dir string) (space volume.Space) {
	var hang chan struct{}
	w.change(func() {
		w.calls["space "+dir]++
		hang = w.hangs[dir]
		space = volume.Space{Device: uint64(dir[1]), Total: total, Available: total - w.used(dir), Fault: w.faults[dir]}
	})
	if hang != nil {
		<-hang
	}
	return space
}

func (w *world) Contents(dir string) (c volume.Contents) {
	w.change(func() {
		w.calls["contents "+dir]++
		c.Partitions = []volume.Partition{{Topic: "orders", Bytes: w.used(dir)}}
	})
	return c
}

type fakeBroker struct {
	*world
	id kafka.NodeID
}

const leaderSize = 80 * gib

func (b fakeBroker) Request(_ context.Context, request kmsg.Request) (kmsg.Response, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	topics := request.(*kmsg.DescribeLogDirsRequest).Topics
	wantsSizes := topics == nil || len(topics) > 0
	b.calls[fmt.Sprint("broker ", b.id)]++
	if wantsSizes {
		b.calls[fmt.Sprint("sizes ", b.id)]++
	}
	resp := &kmsg.DescribeLogDirsResponse{Version: 4, ErrorCode: b.errorCode}
	for _, dir := range map[kafka.NodeID][]string{1: {"/b", "/a"}, 2: {"/c"}}[b.id] {
		described := kmsg.DescribeLogDirsResponseDir{Dir: dir, TotalBytes: total, UsableBytes: total - b.used(dir)}
		sizes := map[string]int64{"/a": b.used(dir), "/c": leaderSize}
		if size := sizes[dir]; wantsSizes && size > 0 {
			described.Topics = []kmsg.DescribeLogDirsResponseDirTopic{
				{Topic: "orders", Partitions: []kmsg.DescribeLogDirsResponseDirTopicPartition{{Size: size}}},
			}
		}
		if b.faults[dir] != "" {
			described = kmsg.DescribeLogDirsResponseDir{Dir: dir, ErrorCode: kerr.KafkaStorageError.Code, TotalBytes: -1, UsableBytes: -1}
		}
		resp.Dirs = append(resp.Dirs, described)
	}
	return resp, nil
}

var bothDirs = []string{"/a", "/b"}

func asIs(*world) {}

func TestSteadyDisksAreNotListed(t *testing.T) {
	watch(t, 1, bothDirs, func(w *world) { w.size = 80 * gib }, func(w *world) {
		time.Sleep(time.Hour + time.Second)
		assert.Equal(t, readings.Disk{Dir: "/a", HasMetadata: true, Total: total, Available: 20 * gib}, w.disks(1)[0])
		assert.Zero(t, w.count("contents /a")+w.count("broker 1")+w.count("broker 2"))
	})
	watch(t, kafka.NoNode, nil, asIs, func(w *world) {
		time.Sleep(time.Hour + time.Second)
		assert.Len(t, w.disks(1), 2)
		assert.InDelta(t, 120, w.count("broker 2"), 1)
		assert.Zero(t, w.count("sizes 1")+w.count("sizes 2"))
	})
}

func TestHungVolumeHoldsOneGoroutine(t *testing.T) {
	watch(t, 1, bothDirs, asIs, func(w *world) {
		time.Sleep(time.Minute + time.Second)
		hang := make(chan struct{})
		w.change(func() { w.hangs["/a"] = hang; clear(w.calls) })
		time.Sleep(time.Hour)
		assert.Equal(t, 1, w.count("space /a"))
		assert.Greater(t, w.count("space /b"), 700)
		assert.Equal(t, readings.DiskHung, w.disks(1)[0].Fault)

		close(hang)
		time.Sleep(2 * interval)
		assert.Empty(t, w.disks(1)[0].Fault)
	})
}

func TestUnreadableDirectoryIsOnlyAFaultIfItWorked(t *testing.T) {
	watch(t, 1, bothDirs, func(w *world) { w.faults["/b"] = volume.Denied; w.errorCode = kerr.ClusterAuthorizationFailed.Code }, func(w *world) {
		time.Sleep(time.Minute)
		w.change(func() { w.faults["/a"] = volume.Missing })
		time.Sleep(time.Minute)
		require.Len(t, w.disks(1), 1)
		assert.Equal(t, readings.DiskMissing, w.disks(1)[0].Fault)
	})
}

func TestUnmountedDirectoryIsQueried(t *testing.T) {
	watch(t, 1, []string{"/a"}, asIs, func(w *world) {
		time.Sleep(time.Minute)
		require.Len(t, w.disks(1), 2)
		assert.Equal(t, "/b", w.disks(1)[1].Dir)
		assert.Zero(t, w.count("broker 2"))
	})
}

func TestRequestsThatTheBrokerLogsAreRare(t *testing.T) {
	watch(t, kafka.NoNode, nil, func(w *world) { w.errorCode = kerr.ClusterAuthorizationFailed.Code }, func(w *world) {
		time.Sleep(59 * time.Minute)
		assert.Equal(t, 2, w.count("broker 1"))
	})
	watch(t, kafka.NoNode, nil, func(w *world) { w.faults["/b"] = volume.IOError; w.size = 99 * gib }, func(w *world) {
		time.Sleep(59 * time.Minute)
		assert.Equal(t, 12, w.count("broker 1"))
		assert.Equal(t, readings.DiskOffline, w.disks(1)[1].Fault)
	})
}

func TestGrowthIsForecastAndAttributed(t *testing.T) {
	for node, dirs := range map[kafka.NodeID][]string{1: bothDirs, kafka.NoNode: nil} {
		watch(t, node, dirs, func(w *world) { w.rate = 90 * gib / 3600 }, func(w *world) {
			time.Sleep(20 * time.Minute)
			filling := w.disks(1)[0].Filling
			require.NotNil(t, filling)
			assert.True(t, filling.IsUrgent)
			assert.WithinDuration(t, w.began.Add(time.Hour), time.UnixMilli(filling.FullAt), 5*time.Minute)
			assert.Equal(t, "orders", filling.Filler.Topic)
			assert.InDelta(t, 18, w.count("contents /a")+w.count("sizes 1"), 3)
		})
	}
}

func TestReplicaThatFitsIsNoProblem(t *testing.T) {
	catchUp := func(w *world) {
		w.Metadata(`PartitionChangeRecord {"topicId":"$1","partitionId":0,"isr":[2]}`)
		w.rate = 90 * gib / 3600
	}
	watch(t, 1, bothDirs, catchUp, func(w *world) {
		for range 45 {
			time.Sleep(time.Minute)
			require.Nil(t, w.disks(1)[0].Filling, time.Since(w.began))
		}
		assert.Positive(t, w.count("sizes 2"))
	})
}

func TestLookNamesTheLargestTopic(t *testing.T) {
	watch(t, kafka.NoNode, nil, func(w *world) { w.size = 99 * gib }, func(w *world) {
		registry := readings.NewRegistry(kafka.NoNode)
		New(Config{
			Node: kafka.NoNode, View: w.View, Readings: registry, Broker: func(id kafka.NodeID) kmsg.Requestor { return fakeBroker{w, id} },
		}).Look(context.Background())
		filling := registry.Snapshot(0)[1][0].Disks.Dirs[0].Filling
		assert.True(t, filling.IsUrgent)
		assert.Equal(t, &readings.Filler{Topic: "orders", Bytes: 99 * gib}, filling.Filler)
	})
}
