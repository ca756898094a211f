package sidecar

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/grouppoll"
	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/replay/pollreport"
)

// unreadableInterval is the minimum time between two polls of the groups that have unreadable records. A follower polls them too, or
// a coordinator move would restart a group's stall.
const unreadableInterval = 5 * time.Second

// unreadableCheck returns how often to look for unreadable groups.
func (s *Sidecar) unreadableCheck() time.Duration {
	if s.isOneShot() { // a user is waiting
		return 50 * time.Millisecond
	}
	return time.Second
}

// awaitUnreadableGroups waits briefly for the first poll of each unreadable group.
func (s *Sidecar) awaitUnreadableGroups(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, unreadableInterval)
	defer cancel()
	isUnpolled := func(id string) bool {
		g, exists := s.View().Group(id)
		return exists && g.StandIn.Until == 0 && cmp.Or(s.config.Focus, id) == id
	}
	for _, ids := range s.pipeline.UnreadableGroups() {
		for slices.ContainsFunc(ids, isUnpolled) && pause.For(ctx, s.unreadableCheck()) == nil {
			s.pipeline.Tick(time.Now())
		}
	}
}

// pollUnreadableGroups polls the groups that have records from a newer Kafka version, for as long as there are any.
func (s *Sidecar) pollUnreadableGroups(ctx context.Context) {
	await := func(ctx context.Context, hasAny bool) error {
		for len(s.pipeline.UnreadableGroups()) > 0 != hasAny {
			if err := pause.About(ctx, s.unreadableCheck()); err != nil {
				return err
			}
		}
		return nil
	}
	for await(ctx, true) == nil {
		polling, stop := context.WithCancel(ctx)
		go func() {
			defer stop()
			_ = await(polling, false) // either way, the polls end
		}()
		s.runSource(polling, "polling the unreadable groups", nil, func(ctx context.Context) error {
			return grouppoll.New(grouppoll.Config{
				Client: s.clients.queries, ClusterID: s.ClusterID(), Interval: max(unreadableInterval, s.config.Poll.Interval),
				Image: func() *image.MetadataImage { return s.View().Image }, Selection: s.pipeline,
			}).Run(ctx, s.pipeline.UnreadableSink())
		}, func(error) error { // without reports, the groups are not current
			for partition := range s.pipeline.UnreadableGroups() {
				progress := offsetslog.Progress{Partition: partition, Polled: new(pollreport.Partition)}
				_ = s.pipeline.UnreadableSink().Progress(progress) // fails only in a rollback
			}
			return nil
		})
		<-polling.Done()
	}
}
