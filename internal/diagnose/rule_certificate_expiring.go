package diagnose

import (
	"slices"

	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/kafka"
)

var certificateExpiring = define(rule{
	Kind: "certificateExpiring", About: subject.Broker, Stage: Infrastructure, Place: inCluster, Rank: 12,
	Needs: Health | Metadata, IsFirsthand: true, Alert: Alerting{IsAlwaysSent: true, SparesPartitions: true},
	Was:   "had an expiring certificate{for}",
	Check: (*diagnosis).checkCertificateExpiring,
	Manual: manual{
		Meaning: "The TLS certificate of a broker's listener has expired, or soon will. This is critical if " +
			"kraftside's own connections already fail because of it.",
		Evidence: "The certificate expires in less than a week. A short-lived certificate is reported only in the " +
			"last tenth of its lifetime.",
		Confirm: "`openssl s_client -connect HOST:PORT` shows the certificate.",
		Fix:     "Renew the certificate, and reload the broker's keystore.",
	},
})

// certificateMaxAge is how long a reading of a certificate that is due counts. Such a listener is probed every 5 min.
const certificateMaxAge = 15 * minute

// overdueListener returns the listener whose certificate expires first among those whose renewal is overdue, or nil.
func overdueListener(witnesses []readings.Node, now int64) (first *readings.Listener) {
	listeners := listenersOf(witnesses)
	for i := range listeners {
		l := &listeners[i]
		isOverdue := l.Certificate.NotAfter != 0 && l.At >= l.Certificate.WarnsFrom() && now-l.At <= certificateMaxAge
		if isOverdue && (first == nil || l.Certificate.NotAfter < first.Certificate.NotAfter) {
			first = l
		}
	}
	return first
}

// hasExpired reports whether a listener has shown its certificate after the expiry.
func hasExpired(l *readings.Listener) bool { return l != nil && l.At > l.Certificate.NotAfter }

const renewCertificate = "Renew the certificate, and reload the keystore with kafka-configs.sh or restart the broker."

func (d *diagnosis) checkCertificateExpiring() {
	id := d.broker()
	l := overdueListener(d.cluster.Readings[id], d.now)
	if l == nil {
		return
	}
	// Brokers usually get their certificates together, which is one problem.
	f := Finding{Severity: Warning, Brokers: []kafka.NodeID{id}}
	var others []kafka.NodeID
	for b := range d.surroundings.image.Cluster().Brokers() {
		if b.ID != id && overdueListener(d.cluster.Readings[b.ID], d.now) != nil {
			others = append(others, b.ID)
		}
	}
	f.Brokers = append(f.Brokers, others...)
	f.reach.finding = isOfKind("certificateExpiring")
	certificate := "The certificate of " + d.subject.String() + "'s " + nameOf(l)
	text := findingText{
		Summary: certificate + " expires in " + roughly(measure.Exact(max(0, l.Certificate.NotAfter-d.now))),
		Impact:  "Clients then fail when they reconnect.", Remedy: renewCertificate,
	}
	if d.now > l.Certificate.NotAfter {
		f.Since = l.Certificate.NotAfter
		text.Summary = certificate + " expired " + ago(l.Certificate.NotAfter)
		text.Impact = "Open connections survive, but clients that verify it cannot reconnect."
		text.Remedy += " Do not restart clients until then."
	}
	if slices.ContainsFunc(listenersOf(d.cluster.Readings[id]), func(l readings.Listener) bool { return l.IsRejected }) {
		f.Severity = Critical
		text.Evidence = "kraftside's own connections fail on it."
	}
	if others != nil {
		text.Evidence = joinSentences(text.Evidence, "A renewal is also overdue on "+someNodes("broker", others)+".")
	}
	d.add(f, text)
}
