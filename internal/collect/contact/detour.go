package contact

import (
	"context"
	"time"

	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/kafkaclient"
	"github.com/kraftside/kraftside/internal/requests/inflight"
)

// detours holds further addresses at which Kafka may respond while a broker's listener fails. Without current metadata, only they
// distinguish a failed proxy from a dead broker. An empty address is skipped.
type detours struct {
	other   string // another listener of the broker
	usesTLS bool   // applies to other
	seed    string // a bootstrap address
}

// chooseDetours keeps the addresses that responded in the last check, and otherwise takes the candidates in turn.
func (w *Watcher) chooseDetours(n *node, best *listener, now time.Time) (d detours) {
	if l := n.otherListener(best); l != nil {
		l.triedAt = now
		d.other, d.usesTLS = l.Address, l.usesTLS
	}
	if d.seed = n.contact.Bootstrap; d.seed != "" {
		return d
	}
	for range w.Bootstrap {
		n.seedTurn++
		if seed := w.Bootstrap[n.seedTurn%len(w.Bootstrap)]; !w.isChecked(seed) {
			d.seed = seed
			break
		}
	}
	return d
}

// isChecked reports whether the check of some broker probes an address anyway.
func (w *Watcher) isChecked(address string) bool {
	for _, n := range w.nodes {
		if l := n.bestListener(w.Brokers); l != nil && l.Address == address {
			return true
		}
	}
	return false
}

// otherListener returns a listener besides failed that has worked and can show whether the broker is running, or nil.
func (n *node) otherListener(failed *listener) (other *listener) {
	for _, l := range n.listeners {
		isCandidate := l != failed && l.HasWorked && !l.isOpaque
		if isCandidate && l.Address == n.contact.OtherListener {
			return l
		}
		if isCandidate && (other == nil || l.triedAt.Before(other.triedAt)) {
			other = l
		}
	}
	return other
}

// attemptWith is like attempt, but concurrently probes the detours. If the listener fails, it also returns those that have responded.
func (n Network) attemptWith(ctx context.Context, l *listener, d detours) (a kafkaclient.Attempt, responding detours) {
	var probes inflight.Set[*string]
	start := func(address string, usesTLS bool, to *string) {
		if address == "" {
			return
		}
		probes.Start(to, func() func() {
			state := n.Probe(ctx, address, usesTLS).State
			return func() {
				if state == readings.Responds && a.State.IsFailure() {
					*to = address
				}
			}
		})
	}
	start(d.other, d.usesTLS, &responding.other)
	start(d.seed, n.UsesTLS, &responding.seed)
	a = n.attempt(ctx, l)
	probes.Finish()
	return a, responding
}
