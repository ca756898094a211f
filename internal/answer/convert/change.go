package convert

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/web/api"
)

// Change converts an entry of the metadata change history to its API form. It leaves Rebalances empty.
func Change(e *history.Entry) api.Change {
	c := api.Change{
		Offset: kafka.LogOffset(e.Offset), FromOffset: kafka.LogOffset(e.From), Epoch: e.Epoch,
		Timestamp: api.Time(e.Time), Polled: polledChange(e), Snapshot: e.Snapshot,
		Changes: []api.MetadataChange{}, MoreChanges: e.More, Rebalances: []api.SetOff{},
	}
	for i := range e.Changes {
		c.Changes = append(c.Changes, metadataChange(&e.Changes[i], e.Summary(i)))
	}
	return c
}

func metadataChange(c *delta.Change, summary string) api.MetadataChange {
	m := api.MetadataChange{
		Kind: string(c.Kind), Summary: summary, Before: api.OrEmpty(c.RacksBefore), After: api.OrEmpty(c.RacksAfter),
		Resource: c.Resource, Name: c.Name,
		Partitions: c.Partitions, Leaderless: c.Leaderless, BelowMinISR: c.BelowMinISR, Directories: c.Directories,
	}
	if c.OfBroker() {
		if m.Broker = &c.Broker; c.Name != "" {
			m.Before, m.After = orNothing(c.Old), orNothing(c.New)
		}
		return m
	}
	switch c.Kind {
	case delta.FeatureChanged, delta.ConfigChanged, delta.QuotaChanged, delta.AclCreated, delta.AclDeleted,
		delta.CredentialChanged,
		delta.VotersChanged, delta.ControllerElected, delta.LogReplaced, delta.SourceChanged, delta.MigratedFromZooKeeper:
		m.Before, m.After = orNothing(c.Old), orNothing(c.New)
		if c.Topic != "" {
			m.Topic = &c.Topic
		}
		return m
	case delta.LeaderLost, delta.LeaderBack, delta.LeaderUnclean, delta.LeaderEmptied, delta.MinISRLost, delta.MinISRBack:
		m.Partition = &c.Partition
	case delta.TopicCreated:
		m.After = []string{strconv.Itoa(c.PartitionsAfter)}
	case delta.TopicRecreated:
		m.Before, m.After = []string{c.OldTopicID.String()}, []string{c.TopicID.String()}
	case delta.PartitionsAdded:
		m.Before, m.After = []string{strconv.Itoa(c.PartitionsBefore)}, []string{strconv.Itoa(c.PartitionsAfter)}
	case delta.ReplicasChanged:
		m.Partition, m.Before, m.After = &c.Partition, nodeTexts(c.ReplicasBefore), nodeTexts(c.ReplicasAfter)
	case delta.RacksChanged:
		m.Partition = &c.Partition
	}
	m.Topic, m.TopicID = &c.Topic, &c.TopicID
	return m
}

func orNothing(value string) []string {
	if value == "" {
		return []string{}
	}
	return []string{value}
}

func nodeTexts(ids []kafka.NodeID) []string {
	texts := []string{}
	for _, id := range ids {
		texts = append(texts, fmt.Sprint(id))
	}
	return texts
}

// SetOffs indexes rebalances by the metadata records that caused or triggered them.
type SetOffs struct{ records []setOff }

type setOff struct {
	offset kafka.Offset
	time   int64 // disambiguates the offset, which a replaced log reuses
	as     string
	r      *rebalance.Rebalance
}

// NewSetOffs indexes the rebalances in v for which keep returns true. A nil keep selects all of them.
func NewSetOffs(v *pipeline.View, keep func(*rebalance.Rebalance) bool) *SetOffs {
	s := new(SetOffs)
	for r := range v.AllRebalances() {
		if keep != nil && !keep(r) {
			continue
		}
		for i := range r.Causes {
			s.add(r, api.AsCause, r.Causes[i].Evidence)
			if t := r.Causes[i].Trigger; t != nil {
				s.add(r, api.AsTrigger, t.Evidence)
			}
		}
	}
	sorting.Func(s.records, func(a, b setOff) int { return cmp.Compare(a.offset, b.offset) })
	return s
}

func (s *SetOffs) add(r *rebalance.Rebalance, as string, list []rebalance.Evidence) {
	for i := range list {
		if list[i].Log == rebalance.MetadataLog {
			s.records = append(s.records, setOff{list[i].Offset, list[i].Timestamp, as, r})
		}
	}
}

// By returns the rebalances attributed to metadata change e, oldest first.
func (s *SetOffs) By(e *history.Entry) (list []api.SetOff) {
	for _, o := range s.of(e) {
		r := o.r
		list = append(list, api.SetOff{
			ID: r.ID.String(), Group: r.Group, Type: r.Type.String(), Epoch: r.Epoch,
			SkippedEpochs: max(r.Epoch-max(r.PreviousEpoch, 0)-1, 0), StartedAt: api.Time(r.StartedAt), As: o.as,
		})
	}
	return merge.SetOffs(list)
}

// Topic reports whether any rebalance attributed to metadata change e has a cause that involves the given topic.
func (s *SetOffs) Topic(e *history.Entry, topic string) bool {
	return slices.ContainsFunc(s.of(e), func(o setOff) bool {
		return slices.ContainsFunc(o.r.Causes, func(c rebalance.Cause) bool { return c.Topic == topic })
	})
}

// Groups returns the number of groups with a rebalance attributed to metadata change e.
func (s *SetOffs) Groups(e *history.Entry) int { return s.groupsOf(history.Burst{e}) }

func (s *SetOffs) groupsOf(b history.Burst) int {
	groups := make(map[string]bool)
	for _, e := range b {
		for _, o := range s.of(e) {
			groups[o.r.Group] = true
		}
	}
	return len(groups)
}

// of returns the index entries for the metadata records of e.
func (s *SetOffs) of(e *history.Entry) []setOff {
	find := func(offset kafka.Offset) int {
		i, _ := slices.BinarySearchFunc(s.records, offset, func(o setOff, offset kafka.Offset) int { return cmp.Compare(o.offset, offset) })
		return i
	}
	within := s.records[find(e.From):max(find(e.From), find(e.Offset+1))]
	if e.Snapshot {
		return within
	}
	return slices.DeleteFunc(slices.Clone(within), func(o setOff) bool { return o.time != e.Time })
}
