package logends

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/requests/backpressure"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/internal/requests/refusal"
	"github.com/kraftside/kraftside/kafka"
)

// Shares caches the share group offsets that the coordinators last reported. Its methods are safe for concurrent use,
// except that calls to Poll must not overlap.
type Shares struct {
	// Patience is how long Poll waits for a broker before it continues with the others, and uses the late response in its next call.
	// Zero means that it waits for all of them.
	Patience time.Duration

	requests inflight.Set[kafka.NodeID]
	latest   map[string]shareOffsets // the coordinators' last responses, without Dropped
	offsets  atomic.Pointer[map[string]shareOffsets]
	denied   denials
	state    shareState
}

type shareOffsets struct {
	list []lag.ShareOffset
	err  error
}

// maxShareGroups is the maximum number of groups per request.
const maxShareGroups = 100

var errNotAsked = errors.New("the group's offsets have not been fetched from its coordinator yet")

// Offsets returns the cached offsets of a share group. It is intended for use as lag.Options.ShareOffsets.
func (s *Shares) Offsets(group string) ([]lag.ShareOffset, error) {
	if offsets := s.offsets.Load(); offsets != nil {
		if o, ok := (*offsets)[group]; ok {
			return o.list, o.err
		}
	}
	return nil, errNotAsked
}

// Poll queries each coordinator for the offsets of the given share groups, and drops all other groups from the cache. It
// also reads __share_group_state to find the records that the groups have dropped. That needs READ on the topic,
// without which lag.ShareOffset.Dropped stays nil.
func (s *Shares) Poll(
	ctx context.Context, client *kgo.Client, groups map[kafka.NodeID][]string, topics *image.TopicsImage,
) {
	offsets := s.describe(ctx, client, groups)
	s.state.patience = s.Patience
	s.state.poll(ctx, topics, func(id kafka.NodeID) kmsg.Requestor { return backpressure.Broker(client, id) }, offsets)
	s.offsets.Store(&offsets)
}

func (s *Shares) describe(
	ctx context.Context, client *kgo.Client, groups map[kafka.NodeID][]string,
) map[string]shareOffsets {
	if s.latest == nil {
		s.latest = make(map[string]shareOffsets)
	}
	s.requests.Collect(0)
	for coordinator, ids := range groups {
		s.requests.Start(coordinator, func() func() {
			own := make(map[string]shareOffsets)
			for some := range slices.Chunk(ids, maxShareGroups) {
				s.ask(ctx, backpressure.Broker(client, coordinator), some, own)
			}
			return func() { maps.Copy(s.latest, own) }
		})
	}
	collect(&s.requests, s.Patience)
	offsets := make(map[string]shareOffsets)
	for _, ids := range groups {
		for _, id := range ids {
			if o, isKnown := s.latest[id]; isKnown {
				offsets[id] = shareOffsets{slices.Clone(o.list), o.err}
			}
		}
	}
	maps.DeleteFunc(s.latest, func(id string, _ shareOffsets) bool { _, isWanted := offsets[id]; return !isWanted })
	return offsets
}

func collect(requests *inflight.Set[kafka.NodeID], patience time.Duration) {
	if patience == 0 {
		requests.Finish()
	} else {
		requests.Collect(patience)
	}
}

func (s *Shares) ask(ctx context.Context, broker kmsg.Requestor, ids []string, offsets map[string]shareOffsets) {
	req := kmsg.NewPtrDescribeShareGroupOffsetsRequest()
	for _, id := range ids {
		if err := s.denied.of(kmsg.DescribeShareGroupOffsets, id); err != nil {
			offsets[id] = shareOffsets{err: err}
		} else {
			req.Groups = append(req.Groups, kmsg.DescribeShareGroupOffsetsRequestGroup{GroupID: id})
		}
	}
	if len(req.Groups) == 0 {
		return
	}
	ctx, cancel := inflight.WithTimeout(ctx, readTimeout)
	defer cancel()
	asked := time.Now()
	resp, err := req.RequestWith(ctx, broker)
	if err != nil {
		for _, g := range req.Groups {
			offsets[g.GroupID] = failedShareOffsets(err)
		}
		return
	}
	// The offsets must not seem newer than they are, so only a long wait, as for the request budget, is excluded.
	at := max(asked.UnixMilli(), time.Now().Add(-readTimeout).UnixMilli())
	for i := range resp.Groups {
		offsets[resp.Groups[i].GroupID] = s.read(&resp.Groups[i], resp.Version, at)
	}
}

func failedShareOffsets(why error) shareOffsets {
	return shareOffsets{err: fmt.Errorf("fetch the group's offsets from its coordinator: %w", why)}
}

func (s *Shares) read(g *kmsg.DescribeShareGroupOffsetsResponseGroup, version int16, at int64) (o shareOffsets) {
	if err := refusal.ForCode(g.ErrorCode); errors.Is(err, kerr.GroupAuthorizationFailed) {
		return shareOffsets{err: s.denied.add(kmsg.DescribeShareGroupOffsets, g.GroupID,
			fmt.Errorf("%w; grant the principal DESCRIBE on the group", err))}
	} else if err != nil {
		return failedShareOffsets(err)
	}
	for _, t := range g.Topics {
		for _, p := range t.Partitions {
			one := lag.ShareOffset{
				Topic: t.Topic, Number: p.Partition, At: at, Start: p.StartOffset, Lag: p.Lag,
			}
			if version == 0 {
				one.Lag = -1
			}
			if err := refusal.ForCode(p.ErrorCode); err != nil {
				one.Start, one.Lag, one.Problem = -1, -1, failedShareOffsets(err).err.Error()
			}
			o.list = append(o.list, one)
		}
	}
	sorting.Func(o.list, func(a, b lag.ShareOffset) int { return a.Compare(b.Partition) })
	return o
}
