package answer

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/answer/evidencedoc"
	"github.com/kraftside/kraftside/internal/facts/evidence"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/logs/logdigest"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// This file adds logs to the evidence without knowing their programs, or whose they are.

// nameNodes names the logs of Kafka's servers by their IDs, and returns when the last log ends.
func nameNodes(digests []*logdigest.Digest) (end int64) {
	for _, d := range digests {
		end = max(end, d.Covered.Last)
		if d.Node != kafka.NoNode {
			d.Name = fmt.Sprint("node ", d.Node)
		}
	}
	return end
}

// AddLogs ranks the lines of some logs for each problem, and then for the whole period.
func (e *Evidence) AddLogs(digests []*logdigest.Digest, withText bool) {
	end := min(cmp.Or(nameNodes(digests), int64(e.Until)), int64(e.Until))
	for i := range e.Problems {
		if p := &e.Problems[i]; p.Since != 0 {
			p.Rows = append(p.Rows, rowsAbout(p, e.logsOf(p, digests), end, withText)...)
		}
	}
	// The servers log the same lines, but one application's errors must not hide another's.
	isServer := func(d *logdigest.Digest) bool { return d.Node != kafka.NoNode }
	sets := [][]*logdigest.Digest{slices.DeleteFunc(slices.Clone(digests), func(d *logdigest.Digest) bool { return !isServer(d) })}
	for _, d := range digests {
		if !isServer(d) {
			sets = append(sets, []*logdigest.Digest{d})
		}
	}
	const maxOfSet = 2
	for _, set := range sets {
		ranked := slices.DeleteFunc(logdigest.Rank(set, logdigest.Question{Until: end}), func(l logdigest.Evidence) bool {
			return !l.SoundsBad || !l.IsUndated && l.Occurrences.Last < int64(e.Since)
		})
		rows := evidence.OfLogs(ranked, withText)
		for _, row := range rows[:min(len(rows), maxOfSet)] {
			row.Leads = row.Lead != ""
			e.Rows = append(e.Rows, row.EvidenceRow)
		}
	}
}

// NoteFiles calls HasRead if any of some files covers a part of the period, and otherwise says that none does.
func (e *Evidence) NoteFiles(digests []*logdigest.Digest, logs string) {
	covers := func(d *logdigest.Digest) bool {
		isUndated := len(d.Rows) > 0 && d.Rows[0].IsUndated
		return isUndated || d.Covered.Last >= int64(e.Since) && d.Covered.First <= int64(e.Until)
	}
	if slices.ContainsFunc(digests, covers) {
		e.HasRead(logs)
		e.MaxWords = evidencedoc.MaxWords // the user wants to see what is in them
	} else {
		e.AddNotes([]string{"The " + logs + " that you passed have no entry in this period."})
	}
}

// logsOf returns the logs that may be about a problem. A log that is named after a group or a topic belongs to that one alone.
func (e *Evidence) logsOf(p *api.EvidenceProblem, all []*logdigest.Digest) []*logdigest.Digest {
	isNamedAfter := func(p *api.EvidenceProblem, d *logdigest.Digest) bool {
		id := evidencedoc.SubjectOf(p)
		return (id.IsGroup() || id.Kind == subject.Topic) && id.Name != "" && strings.Contains(d.Name, id.Name)
	}
	if own := slices.DeleteFunc(slices.Clone(all), func(d *logdigest.Digest) bool { return !isNamedAfter(p, d) }); len(own) > 0 {
		return own
	}
	return slices.DeleteFunc(slices.Clone(all), func(d *logdigest.Digest) bool {
		return slices.ContainsFunc(e.Problems, func(other api.EvidenceProblem) bool { return isNamedAfter(&other, d) })
	})
}

func rowsAbout(p *api.EvidenceProblem, digests []*logdigest.Digest, end int64, withText bool) []api.EvidenceRow {
	q := logdigest.Question{Onset: int64(p.Since), Until: min(cmp.Or(int64(p.End), end), end)}
	if id := evidencedoc.SubjectOf(p); id.Kind == subject.Broker {
		q.Nodes = []kafka.NodeID{id.NodeID()}
	}
	ranked := slices.DeleteFunc(logdigest.Rank(digests, q), func(l logdigest.Evidence) bool { return !l.BeganWithProblem && !l.StandsOut })
	return evidence.ToAPI(evidence.OfLogs(ranked, withText))
}
