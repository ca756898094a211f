package contact

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/kafkaclient"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/kafka"
)

const (
	requestTimeout = 4 * time.Second
	// attemptMaxAge is how long a regular connection attempt stands in for a probe. Clients retry more often than that.
	attemptMaxAge = 30 * time.Second
)

// plan says what one check of a node includes.
type plan struct {
	checksContact, asksQuorum bool
	triesDetours              bool
	listeners                 []*listener
}

// result is the outcome of the part of a check that concerns the contact.
type result struct {
	state     readings.State
	probe     kafkaclient.Attempt
	detours   detours // those that responded while the probe failed
	offset    kafka.Offset
	quorumErr error
}

// start runs a check in the background, unless the node's last check is still running.
func (w *Watcher) start(ctx context.Context, n *node, p plan) {
	network := w.networkOf(n)
	if network.Probe == nil {
		p.listeners = nil
	}
	if w.inFlight >= maxChecks || !p.checksContact && p.listeners == nil {
		return
	}
	// The check must not read what later rounds modify.
	best := n.bestListener(network)
	var target listener
	if best != nil && (best.HasWorked || p.listeners == nil) { // otherwise, this check finds a better one
		target = *best
	}
	targets := make([]listener, len(p.listeners))
	for i, l := range p.listeners {
		targets[i] = *l
	}
	var alternatives detours
	if p.triesDetours && network.Probe != nil {
		alternatives = w.chooseDetours(n, best, time.Now())
	}
	hasSession, isSuspect := !n.isController && !n.isFenced, n.isSuspect
	hasStarted := w.checks.Start(n.role, func() func() {
		r := result{offset: kafka.UnknownOffset}
		if p.checksContact && hasSession {
			r = w.query(ctx, n.id, p.asksQuorum)
		}
		if p.checksContact && isSuspect && r.state == "" && target.Address != "" {
			r.probe, r.detours = network.attemptWith(ctx, &target, alternatives)
			r.state = r.probe.State
		}
		probes := make([]kafkaclient.Attempt, len(targets))
		for i := range targets {
			probes[i] = network.Probe(ctx, targets[i].Address, targets[i].usesTLS)
		}
		return func() {
			w.inFlight--
			for i, l := range p.listeners {
				l.takeProbe(probes[i], n.isFenced)
			}
			if p.checksContact && ctx.Err() == nil {
				w.take(n, best, p, &r)
			}
		}
	})
	if !hasStarted {
		return
	}
	w.inFlight++
	now := time.Now()
	for _, l := range p.listeners {
		l.probedAt = now
	}
	if p.checksContact {
		n.checkedAt = now
	}
	if p.asksQuorum {
		w.quorum.asking(now)
	}
}

// query checks a broker over kraftside's own connection. A failure yields no state, because it may be kraftside's fault.
func (w *Watcher) query(ctx context.Context, id kafka.NodeID, asksQuorum bool) (r result) {
	limited, cancel := inflight.WithTimeout(ctx, requestTimeout)
	defer cancel()
	offset, err := w.Offset(limited, id)
	if _, isRejection := errors.AsType[*kerr.Error](err); isRejection {
		return result{state: readings.Responds, offset: kafka.UnknownOffset}
	} else if err != nil {
		return result{offset: kafka.UnknownOffset}
	}
	r = result{state: readings.Responds, offset: offset}
	if asksQuorum {
		limited, cancel := inflight.WithTimeout(ctx, requestTimeout)
		defer cancel()
		if r.quorumErr = w.Quorum(limited, id); r.quorumErr != nil && limited.Err() != nil {
			r.quorumErr = kerr.RequestTimedOut
		}
	}
	return r
}

// attempt probes a listener. If that is not allowed, it returns the last regular attempt that has failed.
func (n Network) attempt(ctx context.Context, l *listener) kafkaclient.Attempt {
	if n.Probe != nil {
		return n.Probe(ctx, l.Address, l.usesTLS)
	}
	if last := n.LastAttempt(l.Address); last.State.IsFailure() && time.Since(last.At) <= attemptMaxAge {
		return last
	}
	return kafkaclient.Attempt{}
}

func (w *Watcher) take(n *node, l *listener, p plan, r *result) {
	now := time.Now()
	if l != nil {
		l.takeProbe(r.probe, n.isFenced)
	}
	n.takeState(r.state, l, now.UnixMilli())
	n.contact.OtherListener, n.contact.Bootstrap = r.detours.other, r.detours.seed
	if n.contact.Quorum == readings.Hangs && r.state != readings.Responds {
		w.handOverSilence()
	}
	n.takeOffset(r.offset, now.UnixMilli())
	w.quorum.isAsking = w.quorum.isAsking && !p.asksQuorum
	if p.asksQuorum && n.contact.StillSince != 0 {
		n.contact.Quorum = w.quorum.takeResponse(r.quorumErr, n.contact.Quorum, now)
	}
	if !n.isController {
		w.quorum.takeProgress(n, r.probe.State != "", now)
	}
}

// handOverSilence keeps the evidence of a lost quorum when the broker that has supplied it fails. The other brokers hold it until their
// offsets advance. Otherwise, the quorum would seem to be back until the controllers are asked again.
func (w *Watcher) handOverSilence() {
	for _, other := range w.nodes {
		if c := &other.contact; c.StillSince != 0 && c.Quorum == "" {
			c.Quorum = readings.Hangs
		}
	}
}
