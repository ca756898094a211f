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
		Meaning: "The TLS certificate of a broker's listener has expired, or soon will. This is critical if " +
			"kraftside's own connections already fail because of it.",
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
