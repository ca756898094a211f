package diskwatch

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/facts/diskforecast"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/platform/volume"
	"github.com/kraftside/kraftside/internal/requests/backpressure"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/internal/requests/refusal"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

const (
	// These are the intervals between two requests to a broker. A broker logs a stack trace for each request while one of its
	// directories is offline, and a line for each denial.
	queryInterval   = 30 * time.Second
	fillingInterval = 10 * time.Second
	offlineInterval = 5 * time.Minute
	deniedInterval  = 30 * time.Minute
	queryTimeout    = 5 * time.Second
	// maxDirs limits the directories of one broker.
	maxDirs = 64
	// sameVolumeSlack is by how many bytes the free space of two directories on one file system can differ in a response.
	sameVolumeSlack = 16 << 20
)

// broker is the state of a broker that is queried with DescribeLogDirs.
type broker struct {
	dirs []*remoteDir
	next time.Time
	// registration changes when the broker restarts or loses a directory, which is worth a request before next.
	registration registration
	// isFailing is set if the last request has failed.
	isFailing bool
}

type registration struct {
	epoch int64
	dirs  int
}

type remoteDir struct {
	directory
	// isSeparate is set once the directory has been seen to differ from all earlier ones.
	isSeparate bool
}

func (w *Watcher) queryBrokers(ctx context.Context, v *pipeline.View) {
	if w.Broker == nil || !v.MetadataKnown() || w.isDenied() {
		return
	}
	maps.DeleteFunc(w.brokers, func(id kafka.NodeID, _ *broker) bool {
		_, exists := v.Image.Cluster().Broker(id)
		return !exists
	})
	for b := range v.Image.Cluster().Brokers() {
		if !b.Fenced && w.needsQuery(b) {
			w.query(ctx, v, b)
		}
	}
}

func (w *Watcher) needsQuery(b *image.Broker) bool {
	if w.Node == kafka.NoNode {
		return true
	}
	awaitsFirstReading := slices.ContainsFunc(w.local, func(d *localDir) bool { return !d.isRead && d.Fault == "" })
	isComplete := w.readsAll(b.LogDirs) && w.brokers[b.ID] == nil
	return b.ID == w.Node && !awaitsFirstReading && !isComplete
}

func (w *Watcher) query(ctx context.Context, v *pipeline.View, registered *image.Broker) {
	id, now := registered.ID, time.Now()
	if w.brokers[id] == nil {
		w.brokers[id] = new(broker)
	}
	b := w.brokers[id]
	current := registration{registered.Epoch, len(registered.LogDirs)}
	wantsListing := slices.ContainsFunc(b.dirs, func(d *remoteDir) bool { return d.wantsListing(now) })
	isEarly := wantsListing && !b.isFailing && !b.hasOfflineDir()
	if now.Before(b.next) && current == b.registration && !isEarly {
		return
	}
	b.registration = current
	lister := w.listerOf(v, id)
	w.reads.Start(target{broker: id}, func() func() {
		topics := []kmsg.DescribeLogDirsRequestTopic{} // an empty list requests only the space, and nil all partitions
		if wantsListing {
			topics = nil
		}
		dirs, err := describe(ctx, w.Broker(id), topics)
		at := time.Now()
		return w.prepare(ctx, lister, response{id, at, dirs, wantsListing, err}, b)
	})
}

// response is the result of a request to a broker.
type response struct {
	broker        kafka.NodeID
	at            time.Time
	dirs          []kmsg.DescribeLogDirsResponseDir
	hasPartitions bool
	err           error
}

var errNoSpace = errors.New("the broker does not report the space of its log directories")

// describe returns a broker's directories, sorted by path.
func describe(ctx context.Context, to kmsg.Requestor, topics []kmsg.DescribeLogDirsRequestTopic) ([]kmsg.DescribeLogDirsResponseDir, error) {
	const firstWithSpace = 4 // KIP-827
	ctx, cancel := inflight.WithTimeout(backpressure.Optional(ctx), queryTimeout)
	defer cancel()
	req := kmsg.NewPtrDescribeLogDirsRequest()
	req.Topics = topics
	resp, err := req.RequestWith(ctx, to)
	switch {
	case err != nil:
		return nil, err
	case resp.ErrorCode != 0:
		return nil, refusal.ForCode(resp.ErrorCode)
	case resp.Version < firstWithSpace:
		return nil, errNoSpace
	}
	sorting.Func(resp.Dirs, func(a, b kmsg.DescribeLogDirsResponseDir) int { return strings.Compare(a.Dir, b.Dir) })
	return resp.Dirs[:min(len(resp.Dirs), maxDirs)], nil
}

// prepare turns a response's partitions into listings, which may take further requests. It returns the function that applies them.
func (w *Watcher) prepare(ctx context.Context, lister lister, r response, b *broker) func() {
	listings := make([]*diskforecast.Listing, len(r.dirs))
	for i := 0; r.hasPartitions && i < len(r.dirs); i++ {
		listings[i] = lister.list(ctx, partitionsIn(&r.dirs[i]))
	}
	return func() {
		b.isFailing = r.err != nil
		switch {
		case refusal.IsDenied(r.err):
			w.deny()
		case refusal.IsPermanent(r.err) || errors.Is(r.err, errNoSpace):
			b.next = r.at.Add(deniedInterval)
		case r.err != nil:
			b.next = r.at.Add(max(queryInterval, b.interval()))
		default:
			b.take(r, listings)
			b.next = r.at.Add(b.interval() - interval/2)
			if r.broker != w.Node || !w.hasLocalReading() {
				w.publish(r.broker, b.disks(r.at))
			}
		}
	}
}

func partitionsIn(dir *kmsg.DescribeLogDirsResponseDir) (all []volume.Partition) {
	for _, t := range dir.Topics {
		for _, p := range t.Partitions {
			all = append(all, volume.Partition{Topic: t.Topic, Index: p.Partition, Bytes: p.Size, IsFuture: p.IsFuture})
		}
	}
	return all
}

// take applies a successful response. listings has an entry, which may be nil, for each of its directories.
func (b *broker) take(r response, listings []*diskforecast.Listing) {
	dirs := make([]*remoteDir, len(r.dirs))
	for i := range r.dirs {
		described := &r.dirs[i]
		d := &remoteDir{}
		if known := slices.IndexFunc(b.dirs, func(d *remoteDir) bool { return d.Dir == described.Dir }); known >= 0 {
			d = b.dirs[known]
		}
		d.Dir = described.Dir
		first := slices.IndexFunc(r.dirs[:i], func(earlier kmsg.DescribeLogDirsResponseDir) bool {
			gap := earlier.UsableBytes - described.UsableBytes
			return earlier.TotalBytes == described.TotalBytes && max(gap, -gap) <= sameVolumeSlack
		})
		d.isSeparate = d.isSeparate || first < 0
		d.isDuplicate = !d.isSeparate
		if d.isDuplicate && r.hasPartitions {
			listings[first].Merge(listings[i])
		}
		dirs[i] = d
	}
	b.dirs = dirs
	for i, d := range dirs {
		var reading readings.Disk
		switch described := &r.dirs[i]; {
		case described.ErrorCode != 0:
			reading.Fault = readings.DiskOffline
		case described.TotalBytes > 0 && described.UsableBytes >= 0:
			reading.Total = described.TotalBytes
			reading.Available = min(described.UsableBytes, described.TotalBytes)
		}
		d.observe(r.at, reading, listings[i])
	}
}

func (b *broker) hasOfflineDir() bool {
	return slices.ContainsFunc(b.dirs, func(d *remoteDir) bool { return d.Fault != "" })
}

func (b *broker) interval() time.Duration {
	isFilling := func(d *remoteDir) bool {
		const soon = 600 // seconds
		return d.Rate*soon > d.Available
	}
	switch {
	case b.hasOfflineDir():
		return offlineInterval
	case slices.ContainsFunc(b.dirs, isFilling):
		return fillingInterval
	}
	return queryInterval
}

func (b *broker) disks(at time.Time) *readings.Disks {
	all := &readings.Disks{At: at.UnixMilli()}
	for _, d := range b.dirs {
		all.Dirs = append(all.Dirs, d.Disk)
	}
	return all
}
