package engine

import (
	"cmp"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"slices"
)

// DescribeFailure returns the predicate for an address that fails. isPlural selects the form for several.
func DescribeFailure(state readings.State, isPlural bool) string {
	forms := [2]string{"does not respond", "do not respond"}
	switch state {
	case readings.Refuses:
		forms = [2]string{"refuses connections", "refuse connections"}
	case readings.UnknownHost:
		forms = [2]string{"is no longer in DNS", "are no longer in DNS"}
	case readings.Hangs:
		forms = [2]string{"accepts connections, but does not respond", "accept connections, but do not respond"}
	case readings.Closes:
		forms = [2]string{"closes connections without a response", "close connections without a response"}
	}
	if isPlural {
		return forms[1]
	}
	return forms[0]
}

// ListenersOf returns the last checks of a broker's listeners, from the first observer that has any.
func ListenersOf(observers []readings.Node) []readings.Listener {
	if i := slices.IndexFunc(observers, func(n readings.Node) bool { return len(n.Listeners) > 0 }); i >= 0 {
		return observers[i].Listeners
	}
	return nil
}

// NameOf returns how to refer to a listener, whose name polled metadata lacks.
func NameOf(l *readings.Listener) string {
	return "listener " + humanize.Escape(cmp.Or(l.Name, l.Address))
}

// certificateMaxAge is how long a reading of a certificate that is due counts. Such a listener is probed every 5 min.
const certificateMaxAge = 15 * minute

// OverdueListener returns the listener whose certificate expires first among those whose renewal is overdue, or nil.
func OverdueListener(observers []readings.Node, now int64) (first *readings.Listener) {
	listeners := ListenersOf(observers)
	for i := range listeners {
		l := &listeners[i]
		isOverdue := l.Certificate.NotAfter != 0 && l.At >= l.Certificate.WarnsFrom() && now-l.At <= certificateMaxAge
		if isOverdue && (first == nil || l.Certificate.NotAfter < first.Certificate.NotAfter) {
			first = l
		}
	}
	return first
}

// HasExpired reports whether a listener has shown its certificate after the expiry.
func HasExpired(l *readings.Listener) bool { return l != nil && l.At > l.Certificate.NotAfter }

const RenewCertificate = "Renew the certificate, and reload the keystore with kafka-configs.sh or restart the broker."
