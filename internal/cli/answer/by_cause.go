package answer

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// ByCause organizes the rebalances of all groups by their deciding cause, which is the first cause that a rebalance
// lists. Each rebalance appears once.
type ByCause struct {
	Changes []Change      `json:"changes"` // metadata changes, newest first
	Others  []OtherCauses `json:"others"`  // the most frequent kind first
	Scope
	// Period names the time range, as the end of a sentence.
	Period string `json:"-"`
}

// Change is a metadata change with the rebalances that it caused.
type Change struct {
	Cause      ChangeCause     `json:"cause"`
	Rebalances []api.Rebalance `json:"rebalances"` // newest first
}

// ChangeCause describes a metadata change. Records of one batch with the same type and detail count as one change,
// because the controller writes one request as one batch.
type ChangeCause struct {
	Kind    string       `json:"kind"`
	Field   *string      `json:"field"`
	Summary string       `json:"summary"` // about one topic, even if several changed
	Topics  []string     `json:"topics"`  // the topics for which groups rebalanced, sorted
	Record  api.Evidence `json:"record"`

	topic *string // the topic that Summary names
}

// OtherCauses holds the rebalances that share a cause type but cannot be traced to a known metadata record.
type OtherCauses struct {
	// Kind is the kind of the causes, or Unsettled.
	Kind       string          `json:"kind"`
	Rebalances []api.Rebalance `json:"rebalances"` // newest first
}

// Unsettled is the placeholder cause type of a rebalance whose causes are not final yet.
const Unsettled = "unsettled"

// NewByCause groups a list of rebalances by cause. The list must be ordered newest first.
func NewByCause(list []api.Rebalance, period string, s Scope) *ByCause {
	out := &ByCause{Changes: []Change{}, Others: []OtherCauses{}, Scope: s, Period: period}
	changeOf := firstRecordsOfChanges(list)
	changes, others := make(map[kafka.Offset]*change), make(map[string][]api.Rebalance)
	for i := range list {
		r := &list[i]
		record, kind := decidingRecord(r)
		if record == nil {
			others[kind] = append(others[kind], *r)
			continue
		}
		first := changeOf[offsetOf(record)]
		if changes[first] == nil {
			changes[first] = &change{topics: make(map[string]bool)}
		}
		changes[first].add(r, func(e *api.Evidence) bool { return changeOf[offsetOf(e)] == first })
	}
	for _, c := range changes {
		out.Changes = append(out.Changes, c.finish())
	}
	slices.SortFunc(out.Changes, func(a, b Change) int {
		return cmp.Compare(offsetOf(&b.Cause.Record), offsetOf(&a.Cause.Record))
	})
	for kind, list := range others {
		out.Others = append(out.Others, OtherCauses{kind, list})
	}
	slices.SortFunc(out.Others, func(a, b OtherCauses) int {
		return cmp.Or(cmp.Compare(len(b.Rebalances), len(a.Rebalances)), cmp.Compare(a.Kind, b.Kind))
	})
	return out
}

// decidingRecord returns the metadata record that caused a rebalance, or nil if none is known, and the cause type.
func decidingRecord(r *api.Rebalance) (record *api.Evidence, kind string) {
	if !r.Settled || len(r.Causes) == 0 {
		return nil, Unsettled
	}
	return changeRecord(&r.Causes[0]), r.Causes[0].Kind
}

// changeRecord returns the metadata record that changed the group's metadata hash, which is the last metadata record in
// c's evidence. It returns nil if there is none.
func changeRecord(c *api.Cause) (last *api.Evidence) {
	for i := range c.Evidence {
		if e := &c.Evidence[i]; e.Log == "metadata" && (last == nil || offsetOf(e) > offsetOf(last)) {
			last = e
		}
	}
	return last
}

// offsetOf returns the offset that orders and identifies evidence, whether or not it was polled.
func offsetOf(e *api.Evidence) kafka.Offset { return e.Polled.SortOffset(e.Offset) }

// batch is a key that groups the metadata records of one change. Records of the same record batch share a timestamp; a
// record without a timestamp is identified by its offset.
type batch struct {
	record, detail string
	at             api.Time
	offset         kafka.Offset
}

func batchOf(e *api.Evidence) batch {
	b := batch{record: e.Record}
	if e.Detail != nil {
		b.detail = *e.Detail
	}
	if e.Timestamp != nil {
		b.at = *e.Timestamp
	} else {
		b.offset = e.Offset
	}
	return b
}

// firstRecordsOfChanges maps the offset of each metadata record that caused a rebalance in list to the offset of the
// first record that belongs to the same change.
func firstRecordsOfChanges(list []api.Rebalance) map[kafka.Offset]kafka.Offset {
	firsts, changeOf := make(map[batch]kafka.Offset), make(map[kafka.Offset]kafka.Offset)
	for i := range list {
		if e, _ := decidingRecord(&list[i]); e != nil {
			first, ok := firsts[batchOf(e)]
			if !ok || offsetOf(e) < first {
				firsts[batchOf(e)] = offsetOf(e)
			}
		}
	}
	for i := range list {
		if e, _ := decidingRecord(&list[i]); e != nil {
			first, ok := changeOf[offsetOf(e)]
			if !ok || firsts[batchOf(e)] < first {
				changeOf[offsetOf(e)] = firsts[batchOf(e)]
			}
		}
	}
	return changeOf
}

// change accumulates the rebalances of a Change.
type change struct {
	Change
	cause  *api.Cause // the simplest cause so far
	topics map[string]bool
}

// add adds r to the rebalances that the change caused. own reports whether an evidence record belongs to the change.
func (c *change) add(r *api.Rebalance, own func(*api.Evidence) bool) {
	c.Rebalances = append(c.Rebalances, *r)
	if first := &r.Causes[0]; c.cause == nil || simpler(first, c.cause) {
		c.cause = first
	}
	for i := range r.Causes {
		one := &r.Causes[i]
		if record := changeRecord(one); one.Topic != nil && record != nil && own(record) {
			c.topics[*one.Topic] = true
		}
	}
}

// simpler reports whether cause a describes a metadata change more directly than cause b does. A plain metadata cause
// is simpler than any other kind, such as a regular expression match, and a cause with fewer evidence records is
// simpler than a cause with more. On a tie, the cause with the earlier metadata record is simpler.
func simpler(a, b *api.Cause) bool {
	besides := func(c *api.Cause) int {
		if c.Kind != "metadata" {
			return math.MaxInt
		}
		return len(c.Evidence)
	}
	return cmp.Or(
		cmp.Compare(besides(a), besides(b)), cmp.Compare(offsetOf(changeRecord(a)), offsetOf(changeRecord(b))),
	) < 0
}

func (c *change) finish() Change {
	c.Cause = ChangeCause{
		Kind: c.cause.Kind, Field: c.cause.Field, Summary: c.cause.Summary, Topics: []string{}, Record: *changeRecord(c.cause),
		topic: c.cause.Topic,
	}
	c.Cause.Topics = slices.AppendSeq(c.Cause.Topics, maps.Keys(c.topics))
	slices.Sort(c.Cause.Topics)
	return c.Change
}

// groupsOf returns the distinct IDs of the groups that rebalanced in list, in order of first appearance.
func groupsOf(list []api.Rebalance) (groups []string) {
	seen := make(map[string]bool)
	for i := range list {
		if id := list[i].Group; !seen[id] {
			seen[id] = true
			groups = append(groups, id)
		}
	}
	return groups
}
