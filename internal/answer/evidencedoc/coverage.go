package evidencedoc

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/facts/evidence"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/signals"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// This file says what was checked, and what was not. To call something normal is a claim, so it needs a current measurement.

// These are the phrases of api.EvidenceReport.NotSeen that a user's own logs make untrue.
const (
	ApplicationLogs = "application logs"
	BrokerLogs      = "broker logs"
)

// coverage collects api.EvidenceReport.Normal and NotSeen.
type coverage struct {
	*Facts
	normal, notSeen []string
}

func (f *Facts) coverage(e *api.EvidenceReport) (normal, notSeen []string) {
	c := &coverage{Facts: f, normal: []string{}, notSeen: []string{ApplicationLogs}}
	switch {
	case f.IsPast:
		c.notSeen = append(c.notSeen, "older "+BrokerLogs+", except for the lines that an incident has kept")
		if f.WatchedSince != nil && int64(*f.WatchedSince) > f.Since {
			c.notSeen = append(c.notSeen, "most incidents before "+f.Clock.Second(int64(*f.WatchedSince)))
		}
	case len(e.NotCurrent) > 0:
		c.notSeen = append(c.notSeen, "the current metadata or groups")
		c.checkLogs(e)
	default:
		c.checkState()
		c.checkSignals()
		c.checkLogs(e)
	}
	if f.Unavailable != "" && !f.IsPast {
		c.notSeen = append(c.notSeen, "the current state ("+humanize.Escape(f.Unavailable)+")")
	}
	if e.PolledMetadata != nil {
		c.notSeen = append(c.notSeen, "changes that polling misses, such as ACLs and quotas")
	} else if f.ChangesSince > f.Since {
		c.notSeen = append(c.notSeen, "changes before "+f.Clock.TimeOfDay(f.ChangesSince))
	}
	if len(e.Missing) > 0 {
		c.notSeen = append(c.notSeen, "what "+humanize.Count(len(e.Missing), "missing instance")+" would report")
	}
	return c.normal, c.notSeen
}

func (c *coverage) checkState() {
	const maxUnchecked = 3
	unchecked := c.diagnosis().UncheckedConditions
	for _, u := range unchecked[:min(len(unchecked), maxUnchecked)] {
		c.notSeen = append(c.notSeen, humanize.Escape(shortanswer.Unchecked(u).Name()))
	}
	if g := c.Group; g != nil && g.Lag != nil && g.Lag.State == lag.KeepsUp.String() && g.Lag.Problem == "" {
		c.normal = append(c.normal, "the lag of "+humanize.Count(len(g.Lag.Partitions), "partition"))
	}
	if c.Status == nil || c.Status.Health == nil {
		return
	}
	h := c.Status.Health
	if up := c.Status.Kafka.Brokers - len(h.BrokersDown); up > 0 {
		c.normal = append(c.normal, humanize.Plural(up, "broker is", "brokers are")+" registered and not fenced")
	}
	if h.Leaderless.Count+h.UnderReplicated.Count == 0 && h.Partial == "" {
		c.normal = append(c.normal, "all replicas are in sync")
	}
	if h.Quorum != nil && !slices.ContainsFunc(h.Quorum.Voters, func(v api.Voter) bool { return v.State != "up" }) {
		c.normal = append(c.normal, "the controller quorum")
	}
	if l := c.Status.Lag; l != nil && l.States[lag.KeepsUp.String()] > 0 {
		c.normal = append(c.normal, fmt.Sprintf("the lag of %d of %s", l.States[lag.KeepsUp.String()],
			humanize.Count(merge.TotalCounts(c.Status).Groups, "group")))
	}
}

// selects reports whether the signals of a subject count for the evidence. A group may depend on any broker.
func (c *coverage) selects(id subject.ID) bool {
	if c.Subject.Kind == subject.Broker || c.Subject.Kind == subject.Topic {
		return id == c.Subject
	}
	return id.Kind == subject.Broker
}

// checkSignals calls a family of signals normal if none is unusual, and says on how many brokers it was measured unless that is all.
func (c *coverage) checkSignals() {
	var unmeasured []string
	expected, now := 1, c.Clock.Now.UnixMilli()
	if !c.selects(c.Subject) {
		expected = c.Image.Cluster().NumBrokers()
	}
	var unusual []signals.Unusual
	c.Readings.WithSignals(func(b *signals.Board) { unusual = slices.Concat(b.Unusual(now), b.UnusualBetween(c.Since, c.Until)) })
	for _, family := range signals.Families {
		judged := 0
		c.Readings.WithSignals(func(b *signals.Board) { judged = b.Judged(family.Kinds[0], c.selects, now) })
		isUnusual := slices.ContainsFunc(unusual, func(u signals.Unusual) bool {
			return (c.selects(u.Subject) || !c.selects(c.Subject)) && slices.Contains(family.Kinds, u.Kind)
		})
		switch {
		case isUnusual:
		case judged > 0 && c.Subject.Kind == subject.Topic: // the rows may show other topics' signals
			c.normal = append(c.normal, "this topic's "+family.Title)
		case judged >= max(expected, 1):
			c.normal = append(c.normal, family.Title)
		case judged > 0:
			c.normal = append(c.normal, fmt.Sprintf("%s on %d of %d brokers", family.Title, judged, expected))
		case c.Subject.Kind != subject.Topic:
			unmeasured = append(unmeasured, family.Title)
		}
	}
	if len(unmeasured) == len(signals.Families) {
		unmeasured = []string{"broker signals"}
	}
	c.notSeen = append(c.notSeen, unmeasured...)
}

func (c *coverage) checkLogs(e *api.EvidenceReport) {
	followed, expected := 0, c.Image.Cluster().NumBrokers()
	for id, observers := range c.Readings.Snapshot(c.Clock.Now.UnixMilli()) {
		hasLog := slices.ContainsFunc(observers, func(n readings.Node) bool { return n.Digest != nil })
		if id == kafka.NoNode && hasLog { // it is not known whose logs a standalone instance follows
			return
		}
		if hasLog {
			followed++
		}
	}
	isLog := func(r api.EvidenceRow) bool { return r.Kind == evidence.Log }
	hasLines := slices.ContainsFunc(e.Rows, isLog) ||
		slices.ContainsFunc(e.Problems, func(p api.EvidenceProblem) bool { return slices.ContainsFunc(p.Rows, isLog) })
	switch {
	case followed == 0:
		c.notSeen = append(c.notSeen, BrokerLogs)
	case followed < expected:
		c.notSeen = append(c.notSeen, "the logs of "+humanize.Count(expected-followed, "broker"))
	case !hasLines && c.Subject.Kind == subject.Cluster:
		c.normal = append(c.normal, BrokerLogs)
	}
}
