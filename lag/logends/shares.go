package logends

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/internal/refusal"
	"github.com/kraftside/kraftside/lag"
)

// Shares are the offsets of share groups, as their coordinators last told them. They are in
// __share_group_state, which no sidecar reads. Its methods may be called from any goroutine.
type Shares struct {
	told   atomic.Pointer[map[string]shareOffsets]
	denied denials
}

type shareOffsets struct {
	list []lag.ShareOffset
	err  error
}

// maxShareGroups bounds a request.
const maxShareGroups = 100

var errNotAsked = errors.New("its coordinator has not told its offsets yet")

// Offsets is for lag.Options.
func (s *Shares) Offsets(group string) ([]lag.ShareOffset, error) {
	if told := s.told.Load(); told != nil {
		if o, ok := (*told)[group]; ok {
			return o.list, o.err
		}
	}
	return nil, errNotAsked
}

// Ask asks coordinators for their groups, and forgets all others.
func (s *Shares) Ask(ctx context.Context, client *kgo.Client, groups map[kafka.NodeID][]string) {
	told := make(map[string]shareOffsets)
	for coordinator, ids := range groups {
		for some := range slices.Chunk(ids, maxShareGroups) {
			s.ask(ctx, client.Broker(int(coordinator)), some, told)
		}
	}
	s.told.Store(&told)
}

func (s *Shares) ask(ctx context.Context, broker kmsg.Requestor, ids []string, told map[string]shareOffsets) {
	req := kmsg.NewPtrDescribeShareGroupOffsetsRequest()
	for _, id := range ids {
		if err := s.denied.of(kmsg.DescribeShareGroupOffsets, id); err != nil {
			told[id] = shareOffsets{err: err}
		} else {
			req.Groups = append(req.Groups, kmsg.DescribeShareGroupOffsetsRequestGroup{GroupID: id})
		}
	}
	if len(req.Groups) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	at := time.Now().UnixMilli()
	resp, err := req.RequestWith(ctx, broker)
	if err != nil {
		for _, g := range req.Groups {
			told[g.GroupID] = untold(err)
		}
		return
	}
	for i := range resp.Groups {
		told[resp.Groups[i].GroupID] = s.read(&resp.Groups[i], resp.Version, at)
	}
}

func untold(why error) shareOffsets {
	return shareOffsets{err: fmt.Errorf("its coordinator does not tell its offsets: %w", why)}
}

func (s *Shares) read(g *kmsg.DescribeShareGroupOffsetsResponseGroup, version int16, at int64) (o shareOffsets) {
	if err := refusal.ForCode(g.ErrorCode); errors.Is(err, kerr.GroupAuthorizationFailed) {
		return shareOffsets{err: s.denied.add(kmsg.DescribeShareGroupOffsets, g.GroupID, fmt.Errorf("%w; grant the principal DESCRIBE on the group", err))}
	} else if err != nil {
		return untold(err)
	}
	for _, t := range g.Topics {
		for _, p := range t.Partitions {
			if err := refusal.ForCode(p.ErrorCode); err != nil {
				return untold(err)
			}
			if version == 0 {
				p.Lag = -1
			}
			if p.StartOffset >= 0 { // else no member has fetched yet
				o.list = append(o.list, lag.ShareOffset{Partition: lag.Partition{Topic: t.Topic, Number: p.Partition}, At: at, Start: p.StartOffset, Lag: p.Lag})
			}
		}
	}
	slices.SortFunc(o.list, func(a, b lag.ShareOffset) int { return a.Compare(b.Partition) })
	return o
}
