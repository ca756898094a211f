//go:build unix

package recorder

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/harness/simcluster"
)

// These readings change all the time, so their intervals determine the size of a recording.
const (
	logEndInterval = 2 * time.Second
	quorumInterval = 3 * time.Second
	diskInterval   = 5 * time.Second
)

// AddReadings also records the servers' listeners, the quorum, and each broker's disks, replicas and problems in its log.
func (w *Watcher) AddReadings() (err error) {
	w.hasReadings = true
	for _, id := range w.cluster.ControllerIDs() {
		w.watchListener(id, w.cluster.Address(id), false)
		err = errors.Join(err, w.pollServer(id, watchInterval/2, (*brokerWatcher).pollLeadership))
	}
	for _, id := range w.cluster.BrokerIDs() {
		w.watchListeners(id)
		w.every(diskInterval, func() { w.readVolumes(id) })
		err = errors.Join(err,
			w.pollServer(id, logEndInterval, (*brokerWatcher).pollLogEnds),
			w.pollServer(id, quorumInterval, (*brokerWatcher).pollQuorum),
			w.pollServer(id, diskInterval, (*brokerWatcher).pollLogDirs),
		)
	}
	return err
}

// pollLeadership fetches from a controller with epoch 0, which returns only its view of the quorum.
func (b *brokerWatcher) pollLeadership(ctx context.Context) {
	partition := kmsg.NewFetchRequestTopicPartition()
	partition.CurrentLeaderEpoch = 0
	req := kmsg.NewPtrFetchRequest()
	req.Topics = []kmsg.FetchRequestTopic{{TopicID: kafka.MetadataTopicID, Partitions: []kmsg.FetchRequestTopicPartition{partition}}}
	record(ctx, b, req, func(r *kmsg.FetchResponse, values map[string]any) {
		for _, t := range r.Topics {
			leader := t.Partitions[0].CurrentLeader
			values[""] = simcluster.Leadership{Leader: leader.LeaderID, Epoch: leader.LeaderEpoch}
		}
	})
}

// pollQuorum records no value while the broker cannot forward the request to an active controller.
func (b *brokerWatcher) pollQuorum(ctx context.Context) {
	req := kmsg.NewPtrDescribeQuorumRequest()
	req.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: kafka.MetadataTopic, Partitions: make([]kmsg.DescribeQuorumRequestTopicPartition, 1)}}
	values := make(map[string]any)
	if resp, err := send[*kmsg.DescribeQuorumResponse](ctx, b, req); err == nil {
		values[""] = resp
	}
	if ctx.Err() == nil {
		b.replace(kmsg.DescribeQuorum, b.id, values)
	}
}

// pollLogEnds asks as a debugging replica, which followers answer too.
func (b *brokerWatcher) pollLogEnds(ctx context.Context) {
	const debuggingReplica, latest = -2, -1
	m, err := send[*kmsg.MetadataResponse](ctx, b, kmsg.NewPtrMetadataRequest())
	if err != nil {
		return
	}
	req := kmsg.NewPtrListOffsetsRequest()
	req.ReplicaID = debuggingReplica
	for _, t := range m.Topics {
		topic := kmsg.ListOffsetsRequestTopic{Topic: *t.Topic}
		for _, p := range t.Partitions {
			if slices.Contains(p.Replicas, b.id) {
				asked := kmsg.ListOffsetsRequestTopicPartition{Partition: p.Partition, CurrentLeaderEpoch: -1, Timestamp: latest}
				topic.Partitions = append(topic.Partitions, asked)
			}
		}
		req.Topics = append(req.Topics, topic)
	}
	resp, err := send[*kmsg.ListOffsetsResponse](ctx, b, req)
	if err != nil {
		return
	}
	values := make(map[string]any)
	for _, t := range resp.Topics {
		ends := make(map[int32]int64)
		for _, p := range t.Partitions {
			if p.ErrorCode == 0 {
				ends[p.Partition] = p.Offset
			}
		}
		values[t.Topic] = ends
	}
	b.replace(simcluster.LogEnds, b.id, values)
}

func (b *brokerWatcher) pollLogDirs(ctx context.Context) {
	record(ctx, b, kmsg.NewPtrDescribeLogDirsRequest(), func(r *kmsg.DescribeLogDirsResponse, values map[string]any) {
		for _, dir := range r.Dirs {
			slices.SortFunc(dir.Topics, func(a, b kmsg.DescribeLogDirsResponseDirTopic) int { return strings.Compare(a.Topic, b.Topic) })
			for _, t := range dir.Topics {
				slices.SortFunc(t.Partitions, func(a, b kmsg.DescribeLogDirsResponseDirTopicPartition) int {
					return cmp.Compare(a.Partition, b.Partition)
				})
			}
		}
		values[""] = r
	})
}

// properties returns the configuration that a server was last started with. It may be incomplete while the file is written.
func (w *Watcher) properties(id int32) map[string]string {
	content, _ := os.ReadFile(w.cluster.ConfigFile(id)) // the next poll reads it again
	all := make(map[string]string)
	for line := range strings.Lines(string(content)) {
		if line, isComplete := strings.CutSuffix(line, "\n"); isComplete {
			key, value, _ := strings.Cut(line, "=")
			all[key] = value
		}
	}
	return all
}

func (w *Watcher) readVolumes(id int32) {
	for dir := range strings.SplitSeq(w.properties(id)["log.dirs"], ",") {
		var fs syscall.Statfs_t
		if syscall.Statfs(dir, &fs) != nil { // the disk is being replaced
			continue
		}
		block := int64(fs.Bsize)
		v := simcluster.Volume{
			Total: int64(fs.Blocks) * block, Free: int64(fs.Bfree) * block, Usable: int64(fs.Bavail) * block,
			Inodes: int64(fs.Files), FreeInodes: int64(fs.Ffree), Directories: measureDirectories(dir),
		}
		v.DirectoryID, _ = realkafka.DirectoryID(dir) // it is empty until the disk is formatted
		w.mu.Lock()
		w.setLocked(simcluster.Subject{API: simcluster.Volumes, Broker: id, Name: dir}, time.Now().UnixMilli(), v)
		w.mu.Unlock()
	}
}

// measureDirectories returns simcluster.Volume.Directories. It skips the files that Kafka deletes in the meantime.
func measureDirectories(dir string) map[string][2]int64 {
	const statBlock = 512
	sizes := make(map[string][2]int64)
	files, _ := filepath.Glob(filepath.Join(dir, "*", "*")) // the pattern is valid
	for _, file := range files {
		var stat syscall.Stat_t
		if syscall.Stat(file, &stat) == nil {
			name := filepath.Base(filepath.Dir(file))
			sizes[name] = [2]int64{sizes[name][0] + stat.Blocks*statBlock, sizes[name][1] + 1}
		}
	}
	return sizes
}
