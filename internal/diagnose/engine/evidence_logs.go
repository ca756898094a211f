package engine

import (
	"maps"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/facts/evidence"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/logs/logdigest"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// This file selects the lines of the brokers' logs that may concern a problem.

func (s *Shared) logRows(q *Inquest) (rows []evidence.Row) {
	var digests []*logdigest.Digest
	for _, id := range slices.Sorted(maps.Keys(s.Readings())) {
		// What the others log about a broker that is down is only an effect of that.
		if isEffect := q.AreDown && !slices.Contains(q.Brokers, id); isEffect {
			continue
		}
		name, observers := subject.OfBroker(id).String(), s.Readings()[id]
		if id == kafka.NoNode { // a standalone instance follows the logs of all brokers as one
			name = "a broker"
		}
		if shared := readings.Best(observers, func(n *readings.Node) *logdigest.Digest { return n.Digest }); shared != nil && len(shared.Rows) > 0 {
			digests = append(digests, &logdigest.Digest{Name: name, Node: id, Covered: shared.Covered, Rows: shared.Rows})
		}
		rows = append(rows, q.lastingLogRows(id, name, readings.LogOf(observers))...)
	}
	if digests == nil {
		return rows
	}
	ranked := logdigest.Rank(digests, logdigest.Question{Onset: q.Onset, Until: q.Period.Until, Nodes: q.Brokers, Exits: q.Exits})
	ranked = slices.DeleteFunc(ranked, func(e logdigest.Evidence) bool { return e.Occurrences.Last < q.Period.From })
	if q.isAboutServers() {
		return append(rows, evidence.OfLogs(ranked, true)...)
	}
	for i := range ranked {
		if row, concerns := q.clientLogRow(&ranked[i]); concerns {
			rows = append(rows, row)
		}
	}
	return rows
}

// clientLogRow returns the row for a line that names a group or a topic, or that began with its problem and continues. A broker has many
// clients, so only the former can lead.
func (q *Inquest) clientLogRow(e *logdigest.Evidence) (_ evidence.Row, concerns bool) {
	isMentioned := func(name string) bool { return evidence.Mentions(e.Line, name) || evidence.Mentions(e.Root, name) }
	isNamed := isMentioned(q.Subject.Name) || slices.ContainsFunc(q.Topics, isMentioned)
	if !e.SoundsBad || !isNamed && !(e.BeganWithProblem && e.Recurs) {
		return evidence.Row{}, false
	}
	row := evidence.OfLog(e, true)
	if !isNamed {
		row.Score -= int(evidence.Named)
	}
	return row.LeadingIf(isNamed && e.StandsOut && e.BeganWithProblem), true
}

// lastingLogRows returns the rows for the known messages whose effect outlasts the unusual lines that a sidecar shares.
func (q *Inquest) lastingLogRows(id kafka.NodeID, name string, log readings.Log) (rows []evidence.Row) {
	add := func(match evidence.Match, since, last int64, clause, exception string) {
		if match == evidence.Unrelated || since > q.Period.Until {
			return
		}
		row := evidence.Event(evidence.Log, since, name+clause, name+" logged that "+clause, q.Score(evidence.Unusual, match, since))
		row.Last = api.Time(last)
		if exception != "" {
			row.UntrustedText = []string{humanize.Escape(exception)}
		}
		rows = append(rows, row)
	}
	for _, u := range log.Uncleanable {
		match := q.matchOfTopic(u.Partition[:max(0, strings.LastIndexByte(u.Partition, '-'))])
		add(match, u.At, 0, "its log cleaner has given up on "+humanize.Name(u.Partition), u.Exception)
	}
	for _, w := range log.RefusedWrites {
		clause := "it refused a write to " + humanize.Name(w.Topic)
		if w.Principal != "" {
			clause += " by " + humanize.Name(w.Principal)
		}
		if w.At >= q.Period.From {
			add(q.matchOfTopic(w.Topic), w.Since, w.At, clause, w.Exception)
		}
	}
	if r := log.Rejected; r.At >= q.Period.From && r.At != 0 {
		add(q.matchOfBroker(id), r.Since, r.At, "it rejected connections from "+humanize.Name(r.Address)+", which had reached its limit", "")
	}
	return rows
}
