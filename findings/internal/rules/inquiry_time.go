package rules

import (
	"slices"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/human"
	"github.com/kraftside/kraftside/lag"
)

// This file answers when a symptom began, and what changed just before.

const (
	// minGrace is how long a client may keep committing after a fault, because it processes what it has already fetched. It is
	// also how long before a fault its last commit may be. It is three default commit intervals.
	minGrace = 15 * second
	// dormantChange is how long a change that affects only new connections is considered. Clients may stay connected for days.
	dormantChange = 7 * 24 * hour
)

// date sets q.earliest and q.latest.
func (q *inquiry) date() {
	switch f := q.finding; {
	case q.symptom == slow:
		q.compareRates()
	case q.symptom == skipping && f.Since == 0: // a loss is noticed only after the deletion
		q.earliest, q.latest = q.now-eventWindow-24*hour, q.now
	case q.symptom == stalled && len(q.affected) > 0, q.symptom == cannotJoin && len(q.affected) > 0:
		q.earliest = never
		for _, p := range q.affected {
			from, until := q.stopped(p)
			q.earliest, q.latest = min(q.earliest, from), max(q.latest, until)
		}
	case f.Since != 0:
		q.earliest, q.latest = f.Since-q.longestSession()-minGrace, f.Since+minGrace
	case len(q.rebalances) > 0:
		q.earliest, q.latest = q.rebalances[0].StartedAt-q.longestSession()-minGrace, q.rebalances[0].StartedAt+minGrace
	}
}

// lateCommitLimit is how long after a fault a client may commit what it had consumed before. Some do so only when their session ends.
const lateCommitLimit = minute

// stopped returns the period in which a fault must have begun to stall a partition: around its last new offset and the first
// message that was left waiting.
func (q *inquiry) stopped(p place) (from, until int64) {
	grace := max(minGrace, 3*int64(q.baseline.Rhythm(p.Topic).Usual))
	from, until = p.CommittedAt, p.CommittedAt
	if p.State == lag.Stalled {
		written := q.lag.At - p.Age.Least
		from, until = min(from, max(written, from-lateCommitLimit)), max(until, written)
	}
	return from - grace, until + grace
}

// explainedBy returns the partitions among candidates that stopped when a change was made. For other symptoms than a stall, that
// is all of them or none.
func (q *inquiry) explainedBy(c change, candidates []place) []place {
	return where(candidates, func(p place) bool {
		from, until := q.earliest, q.latest
		if q.symptom == stalled || q.symptom == cannotJoin {
			from, until = q.stopped(p)
		}
		return from <= c.at && c.at <= until
	})
}

// changesBetween returns the changes of the given kinds in a period, newest first.
func (d *diagnosis) changesBetween(from, until int64, kinds ...delta.ChangeKind) (found []change) {
	for _, c := range d.surroundings.changes() {
		if c.at < from {
			break
		}
		if c.at <= until && slices.Contains(kinds, c.Kind) {
			found = append(found, c)
		}
	}
	return found
}

// recentChanges returns the changes of the given kinds at the time when the symptom began, newest first.
func (q *inquiry) recentChanges(kinds ...delta.ChangeKind) []change {
	return q.changesBetween(q.earliest, q.latest, kinds...)
}

// noChange returns the outcome for a change that was not found. That rules it out only if the history is complete.
func (q *inquiry) noChange(evidence string) outcome {
	switch {
	case !q.readsMetadataLog():
		return q.withoutMetadataLog()
	case q.earliest == 0:
		return blind("It is not known when the problem began.")
	case !q.surroundings.knowsChanges(q.earliest, q.latest):
		return blind("The change history is incomplete for the time when the problem began.")
	}
	return ruledOut(evidence)
}

func (q *inquiry) readsMetadataLog() bool { return !q.noMetadata && !q.polledMetadata }

func (q *inquiry) withoutMetadataLog() outcome {
	return blind("Only the metadata log shows this, and kraftside does not read it here.")
}

// describeTiming returns the evidence that a change coincides with the symptom.
func (q *inquiry) describeTiming(c change) string {
	when := "when the problem began"
	if c.at < q.createdAt() {
		when = "shortly before the group was created"
	}
	return "That was " + human.Seconds(q.now-c.at) + " ago, " + when + "."
}

// sessionOf returns a member's session timeout, or 0 if it is unknown.
func (d *diagnosis) sessionOf(m *groups.Member) int64 {
	if m.SessionTimeoutMs > 0 || d.Type == groups.Classic {
		return int64(m.SessionTimeoutMs)
	}
	if timeout, known := d.configs.Group(d.Coordinator, d.ID, d.Type.String()+".session.timeout.ms"); known {
		return timeout
	}
	return 0
}

func (d *diagnosis) longestSession() (longest int64) {
	for _, m := range d.Members {
		longest = max(longest, d.sessionOf(m))
	}
	return longest
}

// isAlive reports whether a member has provably been in contact with the coordinator since the symptom began. Otherwise its
// session would have expired. A classic group's record does not show that while it rebalances.
func (q *inquiry) isAlive(m *groups.Member) bool {
	session := q.sessionOf(m)
	outlivedSession := session > 0 && q.latest > 0 && q.now-q.latest > session && q.Rebalancing == nil
	return outlivedSession || q.latest > 0 && q.lastCommitOf(m) > q.latest
}

// lastCommitOf returns the time of the last commit in a member's partitions, even of an unchanged offset, or 0.
func (d *diagnosis) lastCommitOf(m *groups.Member) (last int64) {
	d.eachAssigned(m, func(p lag.Partition, _ *lag.PartitionLag) {
		if at := d.commitOf(p).CommitTimestamp; at != 0 {
			last = max(last, at+d.clockBehind)
		}
	})
	return last
}
