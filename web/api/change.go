package api

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
)

// ChangeList is the response of /v1/changes: metadata changes, newest first.
type ChangeList struct {
	// Changes lists the metadata changes, newest first.
	Changes []Change `json:"changes"`
	Completeness
	// Next is the value of the after parameter for the next page. It is opaque, and absent on the last page.
	Next string `json:"next,omitempty"`
}

// Change describes the effect of one batch or transaction in the metadata log.
type Change struct {
	// Offset is the offset of the change's last record, or -1 for a polled change.
	Offset kafka.Offset `json:"offset"`
	// FromOffset is the offset of the change's first record, or -1 for a polled change.
	FromOffset kafka.Offset `json:"fromOffset"`
	// Epoch is the leader epoch of the metadata log at the change.
	Epoch kafka.Epoch `json:"epoch"`
	// Timestamp is when the records were written.
	Timestamp Time `json:"timestamp"`
	// Polled is present if the change is the difference between two polls. [Change.Timestamp] is then within its range.
	Polled *Polled `json:"polled,omitempty"`
	// ReplacedLog is absent if the change belongs to the current metadata log, 1 if it belongs to the log that the
	// current one replaced, and so on. A switch to or from polling counts as a replacement.
	ReplacedLog int64 `json:"replacedLog,omitempty"`
	// Snapshot is true if the change was derived by diffing a snapshot, because the instance was down for longer than
	// the log is retained. It may have happened at any time since [Change.FromOffset].
	Snapshot bool `json:"snapshot"`
	// Changes lists up to 100 of the individual differences.
	Changes []MetadataChange `json:"changes"`
	// MoreChanges is the number of differences omitted from [Change.Changes].
	MoreChanges int `json:"moreChanges,omitempty"`
	// Rebalances lists the rebalances that the change caused or triggered, oldest first. It is empty in events.
	Rebalances []SetOff `json:"rebalances"`
}

// MetadataChange is a single difference in the metadata.
type MetadataChange struct {
	// Kind is the type of change. These kinds need explanation:
	//   - brokerRestarted: if the broker advertises a listener differently, [MetadataChange.Name] is that listener.
	//   - leaderUnclean: a replica outside the ISR became the leader, so records may be lost.
	//   - leaderEmptied: the new leader's disk was replaced, so records may be lost.
	//   - minIsrLost, minIsrBack: partitions fell below min.insync.replicas, or recovered.
	//   - credentialChanged: a SCRAM credential changed. An update may only have salted the same password again. Secrets
	//     are never included.
	//   - migratedFromZooKeeper: a controller copied all topics and settings from ZooKeeper (KIP-866).
	//     [MetadataChange.After] is the number of topics.
	//   - logReplaced: the controllers were reformatted, or restored from a backup. The log diverges from the offset in
	//     [MetadataChange.After].
	//   - sourceChanged: kraftside switched between the metadata log and polling.
	Kind string `json:"kind"`
	// Summary describes the change in one sentence.
	Summary string `json:"summary"`
	// Topic is the affected topic, or null.
	Topic *string `json:"topic"`
	// TopicID is the ID of the affected topic, or null.
	TopicID *kafka.TopicID `json:"topicId"`
	// Partition is the affected partition, or the lowest one if there are several. It is null for other changes.
	Partition *int32 `json:"partition"`
	// Broker is the affected broker, or null.
	Broker *kafka.NodeID `json:"broker"`
	// Before is the old value: a list of racks or replicas, a single value such as a partition count, or empty.
	Before []string `json:"before"`
	// After is the new value, in the same form as [MetadataChange.Before].
	After []string `json:"after"`
	// Resource is the resource that a config, quota or credential applies to.
	Resource string `json:"resource,omitempty"`
	// Name is the config or quota key, feature name, ACL ID or SCRAM mechanism.
	Name string `json:"name,omitempty"`
	// Partitions is the number of affected partitions. A broker outage is a single change, which counts the partitions
	// that lost a replica.
	Partitions int `json:"partitions,omitempty"`
	// Leaderless is the number of partitions left without a leader.
	Leaderless int `json:"leaderless,omitempty"`
	// BelowMinISR is the number of partitions left below min.insync.replicas.
	BelowMinISR int `json:"belowMinIsr,omitempty"`
	// Directories is the number of log directories that the broker lost.
	Directories int `json:"directories,omitempty"`
}

// SetOff is a rebalance that is attributed to a metadata change. The change is either the rebalance's cause, or the
// trigger that made the coordinator notice the cause.
type SetOff struct {
	// ID is the rebalance ID.
	ID string `json:"id"`
	// Group is the group ID.
	Group string `json:"group"`
	// Type is the group type.
	Type string `json:"type"`
	// Epoch is the group epoch that the rebalance started, or the generation of a classic group.
	Epoch int32 `json:"epoch"`
	// SkippedEpochs is the number of epochs immediately before [SetOff.Epoch] that the reporting instance did not see.
	SkippedEpochs int32 `json:"skippedEpochs,omitempty"`
	// StartedAt is when the rebalance started.
	StartedAt Time `json:"startedAt"`
	// As is cause if the change caused the rebalance, or trigger if it only made the coordinator notice an earlier
	// cause.
	As string `json:"as"`
}

// These are the values of SetOff.As.
const (
	AsCause   = "cause"
	AsTrigger = "trigger"
)

// NewChange converts an entry of the metadata change history to its API form. It leaves Rebalances empty.
func NewChange(e *history.Entry) Change {
	c := Change{
		Offset: kafka.LogOffset(e.Offset), FromOffset: kafka.LogOffset(e.From), Epoch: e.Epoch,
		Timestamp: Time(e.Time), Polled: polledChange(e), Snapshot: e.Snapshot,
		Changes: []MetadataChange{}, MoreChanges: e.More, Rebalances: []SetOff{},
	}
	for i := range e.Changes {
		c.Changes = append(c.Changes, metadataChange(&e.Changes[i], e.Summary(i)))
	}
	return c
}

func metadataChange(c *delta.Change, summary string) MetadataChange {
	m := MetadataChange{
		Kind: string(c.Kind), Summary: summary, Before: list(c.RacksBefore), After: list(c.RacksAfter),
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
			s.add(r, AsCause, r.Causes[i].Evidence)
			if t := r.Causes[i].Trigger; t != nil {
				s.add(r, AsTrigger, t.Evidence)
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
func (s *SetOffs) By(e *history.Entry) (list []SetOff) {
	for _, o := range s.of(e) {
		r := o.r
		list = append(list, SetOff{
			ID: r.ID.String(), Group: r.Group, Type: r.Type.String(), Epoch: r.Epoch,
			SkippedEpochs: max(r.Epoch-max(r.PreviousEpoch, 0)-1, 0), StartedAt: Time(r.StartedAt), As: o.as,
		})
	}
	return joinSetOffs(list)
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

// joinSetOffs merges lists, oldest first, keeping each rebalance once. If a change is both the cause and the trigger of
// a rebalance, it is reported as the cause.
func joinSetOffs(lists ...[]SetOff) []SetOff {
	all := append([]SetOff{}, slices.Concat(lists...)...)
	sorting.Func(all, func(a, b SetOff) int {
		return cmp.Or(
			cmp.Compare(a.StartedAt, b.StartedAt),
			cmp.Compare(a.Group, b.Group),
			cmp.Compare(a.ID, b.ID),
			cmp.Compare(a.SkippedEpochs, b.SkippedEpochs),
			cmp.Compare(a.As, b.As),
		)
	})
	all = slices.CompactFunc(all, func(a, b SetOff) bool { return a.ID == b.ID })
	// An instance that missed the rebalance that a change caused blames the change for the next rebalance that it saw.
	previous := make(map[string]int32)
	return slices.DeleteFunc(all, func(s SetOff) bool {
		epoch, seen := previous[s.Group]
		previous[s.Group] = s.Epoch
		return seen && epoch < s.Epoch && epoch >= s.Epoch-s.SkippedEpochs
	})
}

// CompareChanges orders changes newest first.
func CompareChanges(a, b *Change) int {
	return cmp.Or(cmp.Compare(a.ReplacedLog, b.ReplacedLog),
		cmp.Compare(b.Polled.SortOffset(b.Offset), a.Polled.SortOffset(a.Offset)))
}

// isSameSwitch reports whether two adjacent changes only say that an instance switched to the same source. Each does so at its own time.
func isSameSwitch(a, b *Change) bool {
	isSwitch := func(c *Change) bool { return len(c.Changes) == 1 && c.Changes[0].Kind == string(delta.SourceChanged) }
	return isSwitch(a) && isSwitch(b) && (a.Polled == nil) == (b.Polled == nil)
}

// JoinChanges merges the changes from several instances, newest first. A change that one instance read record by record
// takes precedence over another instance's snapshot diff.
func JoinChanges(lists ...[]Change) []Change {
	all, isPolled := []Change{}, func(c Change) bool { return c.Polled != nil }
	for _, list := range lists {
		if slices.ContainsFunc(all, isPolled) { // each instance's polls see a change at another time
			list = slices.DeleteFunc(slices.Clone(list), isPolled)
		}
		all = append(all, list...)
	}
	// Instances that switched to polling and back at different times count the replacements differently.
	numbers := make(map[ChangeID]int64)
	for i := range all {
		id := ChangeID{Offset: all[i].Offset, Timestamp: all[i].Timestamp}
		if number, isKnown := numbers[id]; isKnown && all[i].Polled == nil {
			all[i].ReplacedLog = number
		}
		numbers[id] = all[i].ReplacedLog
	}
	sorting.StableFunc(all, func(a, b Change) int { return CompareChanges(&a, &b) })
	out := all[:0]
	for _, c := range all {
		switch last := len(out) - 1; {
		case last >= 0 && CompareChanges(&out[last], &c) == 0 && (out[last].Snapshot == c.Snapshot || c.Snapshot):
			out[last].Rebalances = joinSetOffs(out[last].Rebalances, c.Rebalances)
		case last >= 0 && CompareChanges(&out[last], &c) == 0:
			c.Rebalances = joinSetOffs(out[last].Rebalances, c.Rebalances)
			out[last] = c
		case last >= 0 && isSameSwitch(&out[last], &c):
		default:
			out = append(out, c)
		}
	}
	return out
}
