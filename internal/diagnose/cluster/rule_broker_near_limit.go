package cluster

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/signals"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/rebalance"
)

const brokerNearLimit engine.Kind = "brokerNearLimit"

var _ = defineForBroker(rule{
	Kind: brokerNearLimit, Place: rootcause.InCluster, Rank: 115,
	Needs: engine.Health, Alert: engine.Alerting{IsAlwaysSent: true, SparesPartitions: true},
	Was:   "was running out of open files or connections{for}",
	Check: (*diagnosis).checkBrokerNearLimit,
	Manual: engine.Manual{
		Meaning: "A broker is running out of open files, or is nearing `max.connections`. This is critical at 95% of the limit, or at " +
			"80% if the broker is predicted to reach the limit within 15 minutes.",
		Evidence:    "The broker has used 80% of the limit. Or it has used half, and three minutes of steady growth would use the rest within an hour.",
		Confirm:     "`kraftside explain --broker ID -o wide` shows the counts, and `ss -tn` lists the connections.",
		Fix:         "Fix the client that opens the connections, or raise the limit.",
		FalseAlarms: "The growth may end before the limit.",
		Limits:      "It needs a sidecar that can read these [signals](signals.md).",
	},
})

// limitUsage is the signal of a broker that needs attention most urgently, and its connections, which are nil if they are unknown.
type limitUsage struct {
	*signals.Status
	connections *signals.Value
}

func (d *diagnosis) limitUsage(nearest signals.Kind) (u limitUsage) {
	all := d.View.Readings.Signals(d.Subject, d.Now)
	if s := all.Of(signals.Connections); s != nil {
		u.connections = &s.Level
	}
	if s := all.Of(nearest); s != nil && s.Pressure.Since != 0 { // a new reading may have arrived
		u.Status = s
	}
	return u
}

// holder returns the client address whose connections take a large part of the resource, or "".
func (u limitUsage) holder() string {
	const largePart = 0.25
	if u.connections == nil || u.connections.SourceValue < largePart*u.Level.Value {
		return ""
	}
	return u.connections.Source
}

func (d *diagnosis) checkBrokerNearLimit() {
	nearest := d.View.Readings.NearestLimit(d.broker(), d.Now)
	if nearest == "" {
		return
	}
	u := d.limitUsage(nearest)
	if u.Status == nil {
		return
	}
	// A leaking client connects to every broker, and all brokers get more partitions together. Either is one problem.
	var others []kafka.NodeID
	for b := range d.Image.Cluster().Brokers() {
		if b.ID != d.broker() && d.View.Readings.NearestLimit(b.ID, d.Now) == nearest {
			others = append(others, b.ID)
		}
	}
	f := engine.Finding{Severity: engine.Warning, Since: u.Pressure.Since, Brokers: append([]kafka.NodeID{d.broker()}, others...)}
	f.Reach.Finding = func(effect *engine.Finding) bool {
		return effect.Kind == brokerNearLimit && slices.Contains(others, effect.Subject.NodeID())
	}
	if u.Pressure.IsUrgent {
		f.Severity = engine.Critical
	}
	text := describeLimitUsage(u)
	text.Summary = fmt.Sprintf("%s has %.0f %s, and its limit is %.0f", d.Subject.Title(), u.Level.Value, u.Title, u.Level.Limit)
	if left := u.Pressure.LimitAt - d.Now; left > 0 {
		f.Confidence = rebalance.Likely
		text.Summary = fmt.Sprintf("%s has %.0f %s, and will reach its limit of %.0f in about %s",
			d.Subject.Title(), u.Level.Value, u.Title, u.Level.Limit, humanize.Millis(engine.RoundForecast(left)))
	}
	if others != nil {
		text.Impact = engine.JoinSentences(text.Impact, "The same is happening on "+engine.SomeNodes("broker", others)+".")
	}
	d.Add(f, text)
}

func describeLimitUsage(u limitUsage) (text wording.Diagnosis) {
	text.Impact = "At the limit, new clients cannot connect to it."
	raise := "raise max.connections"
	if u.Kind == signals.OpenFiles {
		text.Impact = "At the limit, clients cannot connect, and the broker fails when it creates a log segment."
		raise = "raise the broker's limit on open files (prlimit raises it until the next restart)"
	}
	text.Remedy = humanize.Sentence(raise)
	switch address := humanize.Name(u.holder()); {
	case u.holder() != "":
		text.Evidence = fmt.Sprintf("%s holds %s.", address, humanize.Count(int64(u.connections.SourceValue), "connection"))
		text.Remedy = "Check the clients at " + address + " for a connection leak. If they need that many, " + raise + "."
	case u.Kind == signals.OpenFiles && u.connections != nil:
		text.Evidence = fmt.Sprintf("Its listeners have %s. Each log segment also takes a file.", humanize.Count(int64(u.connections.Value), "connection"))
	}
	return text
}
