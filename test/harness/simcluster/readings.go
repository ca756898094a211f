package simcluster

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/platform/volume"
	"github.com/kraftside/kraftside/kafka"
)

// This file replays a broker's disks and replicas, and summarizes its readings for grading.

// HasReadings reports whether the recording has the servers' listeners, the quorum, and the brokers' disks and replicas.
func (r *Recording) HasReadings() bool { return len(r.listeners) > 0 }

// Readings is what could be read about one broker at one time.
type Readings struct {
	// Reaction is the reaction of the listener that the recorder polled.
	Reaction Reaction
	// IsBehind is set if the broker had stopped applying the metadata log.
	IsBehind bool
	// Listeners has every address that the broker had advertised by then.
	Listeners []Listener
	Volumes   []VolumeTrend
}

// VolumeTrend is a Volume, with the bytes by which its usage grew in the preceding minute.
type VolumeTrend struct {
	Volume
	GrowthPerMinute int64
}

// ReadingsAt returns a broker's readings at the given time.
func (r *Recording) ReadingsAt(id int32, at time.Time) *Readings {
	b := &broker{Recording: r, id: id, now: at.UnixMilli()}
	found := &Readings{Reaction: b.reaction(), IsBehind: b.isBehind(), Listeners: all[Listener](b, Listeners)}
	for _, dir := range r.LogDirs(id) {
		now, exists := get[Volume](b, Volumes, dir)
		if !exists {
			continue
		}
		trend := VolumeTrend{Volume: now}
		if before, existed := valueAt[Volume](r, Subject{Volumes, id, dir}, at.Add(-time.Minute).UnixMilli()); existed {
			trend.GrowthPerMinute = before.Usable - now.Usable
		}
		found.Volumes = append(found.Volumes, trend)
	}
	return found
}

func (b *broker) reaction() Reaction { return b.listener(b.address()).Reaction }

// nextChange returns the time until the next fact about one of the server's subjects.
func (b *broker) nextChange(api kmsg.Key, name string) (next time.Duration, exists bool) {
	s := Subject{api, b.id, name}
	later := b.timelines[s][b.indexAt(s, b.now):]
	if len(later) == 0 {
		return 0, false
	}
	return time.Duration(later[0].at-b.now) * time.Millisecond, true
}

// logEnd returns the log end offset of the broker's own replica, or an error code. Without readings, it is only known for a replica
// that is in sync.
func (b *broker) logEnd(topic string, partition int32, highWatermark int64) (offset int64, code int16) {
	ends, _ := get[map[int32]int64](b, LogEnds, topic)
	offset, isRecorded := ends[partition]
	t, _ := get[kmsg.MetadataResponseTopic](b.first(), kmsg.Metadata, topic)
	switch {
	case int(partition) < len(t.Partitions) && slices.Contains(t.Partitions[partition].ISR, b.id):
		return max(offset, highWatermark), 0 // the high watermark is more recent
	case isRecorded:
		return offset, 0
	}
	return -1, kerr.NotLeaderForPartition.Code
}

func (b *broker) describeLogDirs(q *kmsg.DescribeLogDirsRequest) kmsg.Response {
	if !b.HasReadings() {
		return &kmsg.DescribeLogDirsResponse{ErrorCode: kerr.ClusterAuthorizationFailed.Code}
	}
	resp := remainder[kmsg.DescribeLogDirsResponse](b, kmsg.DescribeLogDirs)
	if q.Topics == nil {
		return resp
	}
	resp.Dirs = slices.Clone(resp.Dirs)
	for i := range resp.Dirs {
		resp.Dirs[i].Topics = slices.DeleteFunc(slices.Clone(resp.Dirs[i].Topics), func(t kmsg.DescribeLogDirsResponseDirTopic) bool {
			return !slices.ContainsFunc(q.Topics, func(asked kmsg.DescribeLogDirsRequestTopic) bool { return asked.Topic == t.Topic })
		})
	}
	return resp
}

// LogDirs returns the paths of a broker's log directories.
func (r *Recording) LogDirs(id int32) []string { return r.names[Subject{API: Volumes, Broker: id}] }

// VolumesOf returns a reader of a broker's log directories as of the current time.
func (r *Recording) VolumesOf(id int32) volume.Reader { return volumes{r, id} }

type volumes struct {
	recording *Recording
	broker    int32
}

func (v volumes) read(logDir string) (Volume, bool) {
	return valueAt[Volume](v.recording, Subject{Volumes, v.broker, logDir}, time.Now().UnixMilli())
}

// Space implements volume.Reader. Each log directory has a file system of its own.
func (v volumes) Space(logDir string) volume.Space {
	recorded, _ := v.read(logDir)
	space := volume.Space{
		Device: uint64(slices.Index(v.recording.LogDirs(v.broker), logDir) + 1),
		Total:  recorded.Total, Available: recorded.Usable, Reserved: recorded.Free - recorded.Usable,
		Inodes: recorded.Inodes, FreeInodes: recorded.FreeInodes,
	}
	var err error
	if space.DirectoryID, err = kafka.ParseUUID(recorded.DirectoryID); err != nil {
		space.Fault = volume.Missing
	}
	return space
}

// Contents implements volume.Reader.
func (v volumes) Contents(logDir string) (contents volume.Contents) {
	recorded, _ := v.read(logDir)
	for _, name := range slices.Sorted(maps.Keys(recorded.Directories)) {
		bytes := recorded.Directories[name][0]
		files := recorded.Directories[name][1]
		dash := strings.LastIndexByte(name, '-')
		index, err := strconv.ParseInt(name[dash+1:], 10, 32)
		if err != nil { // Kafka has renamed the partition
			contents.Deleted += bytes
			continue
		}
		contents.Partitions = append(contents.Partitions, volume.Partition{Topic: name[:dash], Index: int32(index), Bytes: bytes, Files: files})
	}
	return contents
}
