package diskwatch

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/facts/diskforecast"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/kafka"
)

// Refresher reads a broker's free space on demand, because a reassignment can use much of it between two rounds of a Watcher. It is safe
// for concurrent use, and sends at most one request per broker and interval.
type Refresher struct {
	// Broker is as in Config.
	Broker   func(kafka.NodeID) kmsg.Requestor
	Readings *readings.Registry

	mu    sync.Mutex
	turns map[kafka.NodeID]*turn
}

// turn holds a broker's last reading. taken holds a value while that is in use, which includes a request.
type turn struct {
	taken chan struct{}
	last  *readings.Disks
}

func (r *Refresher) turnOf(id kafka.NodeID) *turn {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.turns == nil {
		r.turns = make(map[kafka.NodeID]*turn)
	}
	if r.turns[id] == nil {
		r.turns[id] = &turn{taken: make(chan struct{}, 1)}
	}
	return r.turns[id]
}

// Disks returns a recent reading of a broker's directories, or nil. It sends no request that the Watcher would not send: the broker
// must have responded before, and have no faulty directory.
func (r *Refresher) Disks(ctx context.Context, id kafka.NodeID) *readings.Disks {
	turn := r.turnOf(id)
	select {
	case turn.taken <- struct{}{}:
		defer func() { <-turn.taken }()
	case <-ctx.Done():
		return nil
	}
	now := time.Now()
	isRecent := func(d *readings.Disks) bool { return d != nil && now.Sub(time.UnixMilli(d.At)) <= interval+patience }
	known := readings.DisksOf(r.Readings.Snapshot(now.UnixMilli())[id], now.UnixMilli())
	switch {
	case known == nil, r.Broker == nil, isRecent(known):
		return known
	case slices.ContainsFunc(known.Dirs, func(d readings.Disk) bool { return d.Fault != "" }):
		return known
	case isRecent(turn.last):
		return turn.last
	case ctx.Err() != nil:
		return nil
	}
	var b broker
	// A canceled request would close its connection. After an error, the reading has no directories.
	dirs, _ := describe(context.WithoutCancel(ctx), r.Broker(id), []kmsg.DescribeLogDirsRequestTopic{})
	b.take(response{broker: id, at: now, dirs: dirs}, make([]*diskforecast.Listing, len(dirs)))
	turn.last = b.disks(now)
	return turn.last
}
