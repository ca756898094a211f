package cluster

import (
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
)

var certificateExpiring = defineForBroker(rule{
	Kind: "certificateExpiring", Place: rootcause.InCluster, Rank: 150,
	Needs: engine.Health | engine.Metadata | engine.Probes, Alert: engine.Alerting{IsAlwaysSent: true, SparesPartitions: true},
	Was:   "had an expiring certificate{for}",
	Check: (*diagnosis).checkCertificateExpiring,
	Manual: engine.Manual{
		Meaning: "The TLS certificate of a broker's listener has expired, or soon will. This is critical from 24 hours " +
			"before the expiry. A certificate that is valid for 10 days or less is critical 2 min after it has expired, or as soon as " +
			"kraftside's own connections fail because of it.",
		Evidence: "The certificate expires in less than a week. A short-lived certificate is reported only in the " +
			"last tenth of its lifetime.",
		Confirm: "`openssl s_client -connect HOST:PORT` shows the certificate.",
		Fix:     "Renew the certificate, and reload the broker's keystore.",
	},
})

func (d *diagnosis) checkCertificateExpiring() {
	id := d.broker()
	l := engine.OverdueListener(d.cluster.Readings[id], d.Now)
	if l == nil {
		return
	}
	// Brokers usually get their certificates together, which is one problem.
	f := engine.Finding{Severity: engine.Warning, Brokers: []kafka.NodeID{id}}
	var others []kafka.NodeID
	for b := range d.Image.Cluster().Brokers() {
		if b.ID != id && engine.OverdueListener(d.cluster.Readings[b.ID], d.Now) != nil {
			others = append(others, b.ID)
		}
	}
	f.Brokers = append(f.Brokers, others...)
	f.Reach.Finding = isOfKind("certificateExpiring")
	certificate := "The certificate of " + d.Subject.String() + "'s " + engine.NameOf(l)
	text := wording.Diagnosis{
		Summary: certificate + " expires in " + engine.Roughly(measure.Exact(max(0, l.Certificate.NotAfter-d.Now))),
		Impact:  "Clients then fail when they reconnect.", Remedy: engine.RenewCertificate,
	}
	if d.Now > criticalFrom(l.Certificate) {
		f.Severity = engine.Critical
	}
	if d.Now > l.Certificate.NotAfter {
		f.Since = l.Certificate.NotAfter
		text.Summary = certificate + " expired " + engine.Ago(l.Certificate.NotAfter)
		text.Impact = "Open connections survive, but clients that verify it cannot reconnect."
		text.Remedy += " Do not restart clients until then."
	}
	if slices.ContainsFunc(engine.ListenersOf(d.cluster.Readings[id]), func(l readings.Listener) bool { return l.IsRejected }) {
		f.Severity = engine.Critical
		text.Evidence = "kraftside's own connections fail on it."
	}
	if others != nil {
		text.Evidence = engine.JoinSentences(text.Evidence, "A renewal is also overdue on "+engine.SomeNodes("broker", others)+".")
	}
	d.Add(f, text)
}

// criticalFrom returns when an expiry deserves a page. A day leaves time for a manual renewal. A certificate whose renewal is not even
// overdue by then is rotated automatically, possibly at the last moment, so it gets the time of any routine event.
func criticalFrom(v readings.Validity) int64 {
	if dayBefore := v.NotAfter - 24*hour; v.WarnsFrom() < dayBefore {
		return dayBefore
	}
	return v.NotAfter + engine.RoutineOutage
}
