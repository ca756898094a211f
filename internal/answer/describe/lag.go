package describe

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/web/api"
)

var lagNotes = map[lag.Note]string{
	lag.Markers:         "nothing left to consume; the remaining offsets are transaction markers or aborted records",
	lag.MayBeMarker:     "the last offset may be a transaction marker rather than a message",
	lag.MayBeAborted:    "the remaining offsets may belong to an aborted transaction",
	lag.OpenTransaction: "an open transaction blocks consumers with isolation.level=read_committed",
	lag.Compacted:       "the topic is compacted, so the actual lag may be lower",
	lag.Unowned:         "all messages are waiting, because no member is assigned the partition and no offset is committed",
	lag.Unsubscribed:    "not counted, because no member subscribes to the topic",
}

// lagLines returns the lines that describe a group's consumer lag, most serious first. polled is set if the group's
// offsets come from polls, which show only when an offset was first seen.
func lagLines(t *display.Text, l *api.GroupLag, polled bool) (lines []string) {
	switch {
	case l == nil:
		return nil
	case l.AgeMs == nil || l.MinAgeMs == nil || l.Messages == nil:
		return []string{t.Yellow("not known: " + humanize.Escape(cmp.Or(l.Problem, "the group has no committed offsets for its topics")))}
	case l.Lost > 0:
		lines = append(lines, t.Red("DELETED: Kafka deleted "+humanize.Count(l.Lost, "message")+" that the group had not committed"))
	}
	lines = append(lines, lagAmount(&l.Lag),
		t.Severity(lagTrend(l, polled), l.Lost > 0, l.State != lag.KeepsUp.String() || l.Ahead != 0))
	if l.LossInMs != nil {
		lines = append(lines, t.Yellow("retention may delete unconsumed messages "+wording.FromNow(*l.LossInMs)))
	}
	if l.Ahead > 0 {
		lines = append(lines, t.Yellow(fmt.Sprintf(
			"committed offsets exceed the log end offsets by %d, for example after a log truncation or a copy from another cluster", l.Ahead)))
	}
	if l.UnknownPartitions > 0 {
		lines = append(lines, t.Yellow("not known for "+humanize.Count(l.UnknownPartitions, "partition")+": "+humanize.Escape(l.Problem)))
	} else if l.Problem != "" {
		lines = append(lines, t.Yellow("may be higher: "+humanize.Escape(l.Problem)))
	}
	return append(lines, noteLines(l.Partitions)...)
}

// lagAmount formats the lag in messages and in time, with its accuracy.
func lagAmount(l *api.Lag) string {
	text := humanize.Count(*l.Messages, "message")
	switch {
	case l.MaxAgeMs == nil:
		return text + ", the oldest waiting for at least " + humanize.Seconds(*l.MinAgeMs) + " (its exact age is not known yet)"
	case *l.AgeMs == 0:
		return text
	}
	margin := max(*l.AgeMs-*l.MinAgeMs, *l.MaxAgeMs-*l.AgeMs, time.Second.Milliseconds())
	text += ", the oldest waiting for " + humanize.Seconds(*l.AgeMs) + " (give or take " + humanize.Seconds(margin)
	if l.ByTimestamp {
		text += ", based on its timestamp"
	}
	return text + ")"
}

// lagTrend returns text that states whether the group is catching up. It only considers the partitions in the worst
// state, because a partition that falls behind is not helped by others that catch up.
func lagTrend(l *api.GroupLag, polled bool) string {
	var consumed, produced float64
	var committed api.Time
	var atCommit int64
	n := 0
	for i := range l.Partitions {
		if p := &l.Partitions[i]; p.State == l.State && p.Note != string(lag.Unsubscribed) {
			n, consumed, produced = n+1, consumed+p.ReadRate, produced+p.WriteRate
			committed = max(committed, *cmp.Or(p.CommittedAt, new(api.Time)))
			atCommit = max(atCommit, *cmp.Or(p.AgeAtCommitMs, new(int64)))
		}
	}
	text, keepsUp := wording.LagState(l.State), l.State == lag.KeepsUp.String()
	if n < len(l.Partitions) && !keepsUp {
		text += fmt.Sprintf(" on %d of %d partitions", n, len(l.Partitions))
	}
	switch {
	case keepsUp && *l.AgeMs > atCommit:
		return text + ": " + humanize.Seconds(atCommit) + " behind at the last commit"
	case l.State == lag.Stalled.String() && committed == 0:
		return text
	case l.State == lag.Stalled.String() && polled:
		return text + ": no new offset committed for at least " + humanize.Seconds(int64(l.AsOf-committed))
	case l.State == lag.Stalled.String():
		return text + ": no new offset committed for " + humanize.Seconds(int64(l.AsOf-committed))
	case consumed > 0 && !keepsUp:
		text += ": consuming " + wording.MessageRate(consumed) + " while producers write " + wording.Rate(produced)
	}
	if l.CatchUpInMs != nil {
		text += "; expected to catch up " + wording.FromNow(*l.CatchUpInMs)
	}
	return text
}

// noteLines returns one line per lag note, with the partitions that the note applies to.
func noteLines(all []api.PartitionLag) (lines []string) {
	noted := make(map[string]api.Assignment)
	for i := range all {
		if p := &all[i]; p.Note != "" {
			if noted[p.Note] == nil {
				noted[p.Note] = make(api.Assignment)
			}
			noted[p.Note][p.Topic] = append(noted[p.Note][p.Topic], p.Partition)
		}
	}
	for _, note := range slices.Sorted(maps.Keys(noted)) {
		lines = append(lines, humanize.Partitions(noted[note])+": "+cmp.Or(lagNotes[lag.Note(note)], humanize.Name(note)))
	}
	return lines
}

// uncommittedLines names the assigned partitions that have no committed offset, and therefore no known lag. For a group
// without members, it counts them.
func uncommittedLines(g *api.Group) []string {
	if g.Lag == nil || len(g.Lag.Partitions) == 0 {
		return nil
	}
	seen, uncommitted := make(map[lag.Partition]bool), make(api.Assignment)
	for i := range g.Lag.Partitions {
		seen[lag.Partition{Topic: g.Lag.Partitions[i].Topic, Number: g.Lag.Partitions[i].Partition}] = true
	}
	for i := range g.Members {
		for topic, numbers := range g.Members[i].Assigned {
			for _, number := range numbers {
				if p := (lag.Partition{Topic: topic, Number: number}); !seen[p] {
					seen[p], uncommitted[topic] = true, append(uncommitted[topic], number)
				}
			}
		}
	}
	const why = ": not counted, because no offset is committed"
	switch {
	case len(uncommitted) > 0:
		return []string{humanize.Partitions(uncommitted) + why}
	case g.Lag.UncommittedPartitions > 0:
		return []string{humanize.Count(g.Lag.UncommittedPartitions, "other partition") + why}
	}
	return nil
}
