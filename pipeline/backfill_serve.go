package pipeline

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/platform/rowvalue"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/rebalance"
)

// backfillRequest describes the history that a sidecar has, so that a peer can send what it lacks. Like the response,
// it is encoded as a store row is, and follows the same rules for adding fields. Times are in Unix milliseconds.
type backfillRequest struct {
	Partitions map[int32]*inventory `cbor:"Partitions"`
	// RebalancesSince and ChangesSince are the times before which the sender would not retain anything.
	RebalancesSince int64 `cbor:"RebalancesSince"`
	ChangesSince    int64 `cbor:"ChangesSince"`
	// ChangesBelow selects the metadata changes below this offset.
	ChangesBelow kafka.Offset `cbor:"ChangesBelow"`
	// ExportedBefore is the time before which the sender has no rebalance left to export.
	ExportedBefore int64 `cbor:"ExportedBefore"`
}

// inventory lists the rebalances that a sidecar has in one __consumer_offsets partition.
type inventory struct {
	TopicID kafka.TopicID `cbor:"TopicID"`
	// Below selects the rebalances below this offset. Earlier pages covered the others.
	Below kafka.Offset `cbor:"Below"`
	// CompleteSince is the sender's rebalance.Coverage.Since.
	CompleteSince int64                             `cbor:"CompleteSince"`
	Held          map[kafka.Offset]rebalance.Detail `cbor:"Held"`
	Memory        memoryInventory                   `cbor:"Memory,omitempty"`

	gapEnd kafka.Offset // the sender's rebalance.Coverage.GapEnd when it requested the first page
	// deferred is set if the sender has left a rebalance for a later round, because it had not read far enough.
	deferred bool
}

// backfillResponse is one page of the history that the sender of a backfillRequest lacks.
type backfillResponse struct {
	// Partitions omits the requested partitions that the peer does not follow or is behind in.
	Partitions map[int32]*partitionCopy `cbor:"Partitions"`
	// Changes is nil if no changes were requested, or the peer's metadata is not current or does not reach them.
	Changes *changesCopy `cbor:"Changes"`
	// ExportedBefore is the latest value that any process of the requesting sidecar has reported.
	ExportedBefore int64 `cbor:"ExportedBefore"`
}

type partitionCopy struct {
	// Next is the offset up to which the peer has read the partition.
	Next          kafka.Offset `cbor:"Next"`
	CompleteSince int64        `cbor:"CompleteSince"`
	// Rebalances holds results of rebalance.Encode. More is set if there are more at lower offsets.
	Rebalances map[kafka.Offset][]byte `cbor:"Rebalances"`
	More       bool                    `cbor:"More"`
	// OffsetEvents is sent with the last page, and only if the peer's history goes further back.
	OffsetEvents map[string][]groups.OffsetEvent `cbor:"OffsetEvents"`
	// Memory is sent with the last page.
	Memory memoryCopy `cbor:"Memory,omitempty"`
}

type changesCopy struct {
	CompleteSince int64                           `cbor:"CompleteSince"`
	Entries       map[kafka.Offset]*history.Entry `cbor:"Entries"`
	More          bool                            `cbor:"More"`
}

// backfillPageBytes is the size at which a backfill response is cut off. It is exceeded by at most one item.
const backfillPageBytes = 1 << 20

// ServeBackfill returns the response to a request that Backfill made on the sidecar of the given broker. It returns an
// error if the request is malformed.
func (p *Pipeline) ServeBackfill(broker kafka.NodeID, request []byte, now time.Time) ([]byte, error) {
	var q backfillRequest
	if err := rowvalue.Decode(request, &q); err != nil {
		return nil, fmt.Errorf("decode the backfill request: %w", err)
	}
	v := p.View()
	out := backfillResponse{Partitions: make(map[int32]*partitionCopy)}
	if _, registered := v.Image.Cluster().Broker(broker); registered {
		out.ExportedBefore = p.peerExports.advance(broker, min(q.ExportedBefore, now.UnixMilli()))
	}
	// A sidecar that is cut off may not know yet that a log was replaced.
	if v.Freshness(now).Metadata() == Current {
		room := backfillPageBytes
		lacked := v.lackedRebalances(&q)
		for _, number := range slices.Sorted(maps.Keys(q.Partitions)) {
			if c := v.copyPartition(&q, number, lacked[number], &room); c != nil {
				out.Partitions[number] = c
			}
		}
		v.copyMemory(&q, &out, p.learnedSince(), &room)
		out.Changes = v.copyChanges(&q, &room)
	}
	return rowvalue.Encode(&out), nil
}

// lackedRebalances returns the rebalances that would improve the history of q's sender, by partition.
func (v *View) lackedRebalances(q *backfillRequest) map[int32][]*rebalance.Rebalance {
	lacked := make(map[int32][]*rebalance.Rebalance)
	for r := range v.AllRebalances() {
		has := q.Partitions[r.ID.Partition]
		if has == nil || r.Replaced || r.ID.Offset >= has.Below || r.StartedAt < q.RebalancesSince {
			continue
		}
		if p, _ := v.Partition(r.ID.Partition); r.Detail(p.CompleteSince).Improves(has.Held[r.ID.Offset]) {
			lacked[r.ID.Partition] = append(lacked[r.ID.Partition], r)
		}
	}
	return lacked
}

// copyPartition returns the newest of the lacked rebalances that fit in room, which it reduces by their size. It
// returns nil if the view cannot serve the partition.
func (v *View) copyPartition(q *backfillRequest, number int32, lacked []*rebalance.Rebalance, room *int) *partitionCopy {
	has := q.Partitions[number]
	p, followed := v.Partition(number)
	if !followed || p.Loading || p.Problem != nil || p.Polled != nil || has == nil || has.TopicID != p.topicID {
		return nil
	}
	c := &partitionCopy{
		Next: p.Next, CompleteSince: max(p.CompleteSince, q.RebalancesSince), Rebalances: make(map[kafka.Offset][]byte),
	}
	slices.SortFunc(lacked, func(a, b *rebalance.Rebalance) int { return cmp.Compare(b.ID.Offset, a.ID.Offset) })
	for _, r := range lacked {
		if c.More = *room <= 0; c.More {
			return c
		}
		c.Rebalances[r.ID.Offset] = r.Encode()
		*room -= len(c.Rebalances[r.ID.Offset])
	}
	if events := v.OffsetEvents(number); c.CompleteSince < has.CompleteSince && len(events) > 0 {
		if c.More = *room <= 0; !c.More {
			c.OffsetEvents = events
			*room -= len(rowvalue.Encode(events))
		}
	}
	return c
}

// copyChanges returns the newest of the requested metadata changes that fit in room, which it reduces by their size.
func (v *View) copyChanges(q *backfillRequest, room *int) *changesCopy {
	if q.ChangesBelow <= 0 || q.ChangesBelow > v.Image.Provenance().Offset+1 {
		return nil
	}
	c := &changesCopy{CompleteSince: v.ChangesSince, Entries: make(map[kafka.Offset]*history.Entry)}
	log := v.MetadataLog()
	for e := range v.Changes(history.PlaceOf(log, q.ChangesBelow-1)) {
		if e.Log != log || e.Time < q.ChangesSince {
			c.CompleteSince = max(c.CompleteSince, e.Time+1)
			break
		}
		if c.More = *room <= 0; c.More {
			break
		}
		c.Entries[e.Offset] = e
		*room -= len(rowvalue.Encode(e))
	}
	return c
}

// peerExports remembers how far each peer has exported its rebalances, so that a peer that loses its store can skip
// them. It is safe for concurrent use.
type peerExports struct {
	mu     sync.Mutex
	before map[kafka.NodeID]int64
}

// advance records a broker's backfillRequest.ExportedBefore, and returns the latest value that it has reported.
func (e *peerExports) advance(broker kafka.NodeID, before int64) int64 {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.before[broker] = max(e.before[broker], before)
	return e.before[broker]
}
