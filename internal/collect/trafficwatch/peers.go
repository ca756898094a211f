package trafficwatch

import (
	"context"
	"fmt"
	"time"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/facts/traffic"
	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/platform/rowvalue"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

const (
	peerTimeout = 10 * time.Second
	// peerPatience is how long a peer's request waits for the local broker. It is below peerTimeout, because the peers query the broker
	// themselves if this sidecar fails, which would multiply the requests to a slow broker.
	peerPatience = peerTimeout - time.Second
	// maxCopyPeers limits the peers that a new sidecar asks for baselines, and maxCopyPages the pages that it takes from one.
	maxCopyPeers = 3
	maxCopyPages = 100
	pagePause    = time.Second / 2
	// minHeadStart is how much longer a peer must have watched for its baselines to be worth copying.
	minHeadStart = time.Minute
)

// request asks a peer for the traffic.Watermarks of its broker or, if Before is set, for a traffic.Page.
type request struct {
	After  string `cbor:"1,keyasint,omitempty"`
	Before int64  `cbor:"2,keyasint,omitempty"`
	// AsFollower selects the partitions that the broker follows in sync, instead of those that it leads.
	AsFollower bool `cbor:"3,keyasint,omitempty"`
}

// Serve responds to a peer's request. It is safe for concurrent use.
func (w *Watcher) Serve(ctx context.Context, body []byte) ([]byte, error) {
	var r request
	if err := rowvalue.Decode(body, &r); err != nil {
		return nil, fmt.Errorf("decode the request for traffic: %w", err)
	}
	if r.Before != 0 {
		return rowvalue.Encode(w.Registry.Page(r.After, r.Before)), nil
	}
	v := w.View()
	var read traffic.Watermarks
	if r.AsFollower {
		read = w.readFollowed(ctx, v)
	} else {
		read = w.readLed(ctx, v, v.NodeID)
	}
	return rowvalue.Encode(&read), nil
}

func (w *Watcher) ask(ctx context.Context, broker kafka.NodeID, r request, response any) error {
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	body, err := w.AskPeer(ctx, broker, rowvalue.Encode(r))
	if err != nil {
		return err
	}
	return rowvalue.Decode(body, response)
}

// readPeer returns the high watermarks of the partitions that another sidecar's broker leads. If that sidecar fails, it queries the
// broker, or reports false if this sidecar can read only its own disk.
func (w *Watcher) readPeer(ctx context.Context, v *pipeline.View, broker kafka.NodeID) (read traffic.Watermarks, isRead bool) {
	switch {
	case w.ask(ctx, broker, request{}, &read) == nil:
		return read, true
	case w.ReadsDisk:
		return traffic.Watermarks{}, false
	}
	return w.readLed(ctx, v, broker), true
}

// readLed reads the partitions that a broker leads, outside this process's own share of a round.
func (w *Watcher) readLed(ctx context.Context, v *pipeline.View, broker kafka.NodeID) traffic.Watermarks {
	return w.leader(broker).read(ctx, v, peerPatience, func() []lag.Partition {
		return partitionsByLeader(v.Image.Topics(), func(id kafka.NodeID) bool { return id == broker })[broker]
	})
}

// copyBaselines takes the baselines of the first peers, if those have watched for longer. A rolling restart that re-creates the pods
// would otherwise lose a week of learning.
func (w *Watcher) copyBaselines(ctx context.Context, v *pipeline.View) {
	asked := 0
	for b := range v.Image.Cluster().Brokers() {
		if b.ID == v.NodeID || b.Fenced || asked == maxCopyPeers {
			continue
		}
		asked++
		r := request{Before: w.Registry.WatchedSince(time.Now().UnixMilli()) - minHeadStart.Milliseconds()}
		for range maxCopyPages {
			var page traffic.Page
			if w.ask(ctx, b.ID, r, &page) != nil { // the baselines are learned again
				break
			}
			w.Registry.Adopt(page)
			if r.After = page.Next; r.After == "" || pause.For(ctx, pagePause) != nil {
				break
			}
		}
	}
}
