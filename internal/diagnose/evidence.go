package diagnose

import (
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/evidence"
	"github.com/kraftside/kraftside/internal/facts/signals"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// Observations returns what differs from normal around a subject in a period, whether or not it has a problem. topics lists a group's
// topics. A row leads if it is a log line that stands out by itself.
func (c *Checker) Observations(id subject.ID, topics []string, since, until int64) []api.EvidenceRow {
	q := &engine.Inquest{Subject: id, Period: engine.Period{From: since, Until: until}, Topics: topics}
	switch id.Kind {
	case subject.Broker:
		q.Brokers = []kafka.NodeID{id.NodeID()}
	case subject.Topic:
		q.Topics = []string{id.Name}
	}
	rows := c.shared.Evidence(q)
	var earlier []signals.Unusual
	c.shared.View.Readings.WithSignals(func(b *signals.Board) { earlier = b.UnusualBetween(since, until) })
	for _, row := range q.SignalRows(earlier) {
		if !slices.ContainsFunc(rows, func(current evidence.Row) bool { return current.ID == row.ID }) {
			rows = append(rows, row)
		}
	}
	for i := range rows {
		rows[i].Leads = rows[i].Lead != ""
	}
	return evidence.ToAPI(rows)
}
