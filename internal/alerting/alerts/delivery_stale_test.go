package alerts

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func (f *fleet) pass(d time.Duration) {
	for range d / fleetStep {
		f.step()
	}
}

// requireOpen checks whether the webhook has an open alert for a subject.
func (f *fleet) requireOpen(subject string, want bool) {
	f.t.Helper()
	require.Equal(f.t, want, f.ledger.open[subject] != nil, strings.Join(f.ledger.events, "\n"))
}

// crashWithQueuedResolution pages for an outage, and crashes the sender while the webhook does not accept the resolution.
func (f *fleet) crashWithQueuedResolution(subject string) *member {
	sender := f.members[0]
	f.ledger.begin(subject)
	f.setBroken(subject, true)
	f.pass(lastingOutage)
	f.requireOpen(subject, true)
	f.setReceiverFault(webhookHost, isUnavailable, true)
	f.setBroken(subject, false)
	f.pass(calmPeriod)
	f.setCrashed(sender, true, false)
	f.setReceiverFault(webhookHost, isUnavailable, false)
	return sender
}

func TestOldResolutionDoesNotCloseALaterOccurrence(t *testing.T) {
	const subject = "billing"
	simulate(t, func(w *world) {
		f := newFleet(w)
		defer f.stop()
		first := f.crashWithQueuedResolution(subject)
		f.moveCoordinator(f.members[1])
		f.pass(calmPeriod)
		f.requireOpen(subject, false)
		f.ledger.begin(subject)
		f.setBroken(subject, true)
		f.pass(lastingOutage)
		f.requireOpen(subject, true)

		f.setIsolated(first, true)
		f.setCrashed(first, false, false)
		f.pass(5 * time.Minute)
		f.requireOpen(subject, true)
		f.setIsolated(first, false)
		f.pass(time.Minute)
		f.requireOpen(subject, true)
		require.False(w.t, first.notifier.HasUndelivered())

		f.setBroken(subject, false)
		f.pass(calmPeriod)
		f.requireOpen(subject, false)
	})
}

func TestIsolatedSidecarSendsAResolutionThatItCanConfirm(t *testing.T) {
	for _, subject := range []string{"billing", failingBroker} {
		simulate(t, func(w *world) {
			f := newFleet(w)
			defer f.stop()
			first := f.crashWithQueuedResolution(subject)
			f.setIsolated(first, true)
			f.setCrashed(first, false, false)
			f.pass(2 * fleetStep)
			f.requireOpen(subject, false)
			require.False(w.t, first.notifier.HasUndelivered())
		})
	}
}
