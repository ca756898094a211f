package merge

import (
	"cmp"
	"math"
	"slices"

	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/web/api"
)

// compareCosts orders two instances' reports of the same cost. It returns a positive number if c is more informative than o.
// Either may be nil.
func compareCosts(c *api.Cost, o *api.Cost) int {
	if c == nil || o == nil {
		return costDetail(c) - costDetail(o)
	}
	return cmp.Or(costDetail(c)-costDetail(o), cmp.Compare(c.RereadMessages+c.SkippedMessages, o.RereadMessages+o.SkippedMessages))
}

// costDetail scores how much a report knows about consumer lag, which only one instance may have tracked.
func costDetail(c *api.Cost) int {
	switch {
	case c == nil:
		return 0
	case c.Recovery == nil:
		return 1
	}
	states := []rebalance.RecoveryState{rebalance.Unwatched, rebalance.CatchingUp, rebalance.CaughtUp}
	return 2 + slices.Index(states, rebalance.RecoveryState(c.Recovery.State))
}

// Rank measures how complete one instance's record of a rebalance is. Compare ranks only with Above.
type Rank [9]int64

// Above reports whether r belongs to a more complete record of the same rebalance than o. Two records of an ended
// rebalance rank as backfill ranks them, so a response shows the record that all instances will keep. The other elements
// decide, in order, if backfill has no preference or a record is still in progress.
func (r Rank) Above(o Rank) bool {
	if r.replaces(o) || o.replaces(r) {
		return r.replaces(o)
	}
	return slices.Compare(r[1:], o[1:]) > 0
}

// replaces reports whether both records have ended, and backfill would replace the second with the first.
func (r Rank) replaces(o Rank) bool {
	return o[0] != 0 && rebalance.Detail(r[0]).Improves(rebalance.Detail(o[0]))
}

// mostComplete returns the highest-ranking of several records of one rebalance. It discards the records that backfill
// would replace first, because the result would otherwise depend on their order.
func mostComplete(records []*api.Rebalance) (best *api.Rebalance) {
	if len(records) == 1 {
		return records[0]
	}
	ranks := make([]Rank, len(records))
	for i, r := range records {
		ranks[i] = RankOf(r)
	}
	var highest Rank
	for i, rank := range ranks {
		replaced := slices.ContainsFunc(ranks, func(o Rank) bool { return o.replaces(rank) })
		if !replaced && (best == nil || rank.Above(highest)) {
			best, highest = records[i], rank
		}
	}
	return best
}

// RankOf returns the rank of this record of the rebalance. The record that skips the fewest epochs ranks highest, however
// certain the others are, because records that earlier releases stored attribute the changes of missed epochs to the next rebalance.
func RankOf(r *api.Rebalance) Rank {
	var supersededBy, triggers, messages, timed, contiguous int64
	if r.SupersededBy != nil {
		supersededBy = int64(*r.SupersededBy)
	}
	for i := range r.Causes {
		if r.Causes[i].Trigger != nil {
			triggers++
		}
	}
	if r.Cost != nil {
		messages = int64(r.Cost.RereadMessages + r.Cost.SkippedMessages)
	}
	if r.DurationMs != nil {
		timed = 1
	}
	// A record whose end is known outranks a record that is only known to be over, which outranks an open record.
	causes, end := int64(rebalanceDetail(r)>>endBits), 2*int64(rebalanceDetail(r)%(1<<endBits))
	if r.RecordsMissing {
		end = min(end, 1)
	}
	if !r.AfterGap {
		contiguous = 1
	}
	stored := int64(backfillDetail(r))
	if citesBrokerLog(r) { // backfill never sees the lines, so it has no preference
		stored, triggers = 0, math.MaxInt32
	}
	return Rank{
		stored, int64(r.PreviousEpoch), causes, 2*end + contiguous, -supersededBy, int64(Progress(r)),
		int64(costDetail(r.Cost)), messages, 2*triggers + timed,
	}
}

func citesBrokerLog(r *api.Rebalance) bool {
	return slices.ContainsFunc(r.Causes, func(c api.Cause) bool {
		return slices.ContainsFunc(c.Evidence, func(e api.Evidence) bool { return e.Log == rebalance.BrokerLog })
	})
}

// backfillDetail returns the rebalance.Detail of an ended rebalance, or 0 if it has not ended. It omits the observations,
// which backfill merges. Responses do not say for how long an instance has been reading, so all count as equal in that.
func backfillDetail(r *api.Rebalance) rebalance.Detail {
	if !r.Settled || r.CompletedAt == nil && r.SupersededBy == nil {
		return 0
	}
	stored := rebalance.Rebalance{
		PreviousEpoch: r.PreviousEpoch, Settled: true, CompletedAt: 1, RecordsMissing: r.RecordsMissing, AfterGap: r.AfterGap,
		PausesKnown: r.Cost != nil, Causes: make([]rebalance.Cause, len(r.Causes)),
	}
	for i := range r.Causes {
		from, to := &r.Causes[i], &stored.Causes[i]
		to.Kind, to.Summary, to.Confidence = rebalance.Kind(from.Kind), from.Summary, rebalance.Confidence(from.Confidence)
		if from.Trigger != nil {
			to.Trigger = &rebalance.Trigger{Summary: from.Trigger.Summary}
		}
	}
	return stored.Detail(0)
}

// endBits is the number of low bits in the result of rebalanceDetail that say how the rebalance ended.
const endBits = 2

// rebalanceDetail ranks versions of the same rebalance; higher is more informative. An instance with a shorter metadata history
// can determine less about the causes.
func rebalanceDetail(r *api.Rebalance) (n int) {
	explained := len(r.Causes) > 0 && r.Causes[0].Kind != string(rebalance.Unknown)
	certain := explained && r.Causes[0].Confidence == string(rebalance.Certain)
	for _, known := range []bool{r.Settled, explained, certain, r.SupersededBy != nil, r.CompletedAt != nil} {
		n *= 2
		if known {
			n++
		}
	}
	return n
}

// Progress returns a number that increases as a rebalance's state gains information. It is comparable across instances.
func Progress(r *api.Rebalance) int {
	steps := 0
	for i := range r.Members {
		switch m := &r.Members[i]; {
		case m.ReconciledAt != nil:
			steps += 3
		case len(m.WaitedFor) > 0:
			steps += 2
		case m.After != nil:
			steps++
		}
	}
	return rebalanceDetail(r)*(3*len(r.Members)+1) + steps
}
