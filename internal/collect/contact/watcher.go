// Package contact checks whether brokers and controllers respond, and when their certificates expire. It writes what it finds to
// the readings.
//
// In a healthy cluster, it probes each listener once an hour and after each restart, unless kraftside has just connected to it
// anyway. That shows which addresses work from here. It checks a node more often only while something is wrong.
package contact

import (
	"context"
	"maps"
	"math"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/internal/collect/schedule"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/kafkaclient"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

const (
	roundInterval = 5 * time.Second
	// hurriedInterval replaces roundInterval for a one-shot query. The active controller writes a record every 500 ms.
	hurriedInterval = 700 * time.Millisecond
	// A node is checked in every round at first, and every slowInterval once its state has lasted for slowAfter.
	slowAfter    = time.Minute
	slowInterval = 15 * time.Second
	// maxChecks limits the nodes that are checked at the same time.
	maxChecks = 16
)

// Network holds the ways to reach one kind of server.
type Network struct {
	// Probe opens a connection just to check a listener. It is nil if that is not allowed.
	Probe func(ctx context.Context, address string, usesTLS bool) kafkaclient.Attempt
	// LastAttempt returns the result of kraftside's last regular connection to an address.
	LastAttempt func(address string) kafkaclient.Attempt
	// UsesTLS applies to a listener from polled metadata, which is the one that kraftside uses.
	UsesTLS bool
}

// Config configures a Watcher.
type Config struct {
	View     func() *pipeline.View
	Readings *readings.Registry
	// Local is the broker that this sidecar is responsible for, or kafka.NoNode if that applies to all brokers.
	Local                kafka.NodeID
	Brokers, Controllers Network
	// Bootstrap lists the configured addresses of brokers.
	Bootstrap []string
	// Offset returns the metadata offset that a broker has applied, over an existing connection.
	Offset func(context.Context, kafka.NodeID) (kafka.Offset, error)
	// Quorum asks a broker to forward a request to the active controller.
	Quorum func(context.Context, kafka.NodeID) error
	// IsHurried is set while a user waits for the first result. Healthy listeners are then not probed.
	IsHurried func() bool
}

// Watcher checks the nodes.
type Watcher struct {
	Config
	nodes        map[role]*node
	checks       inflight.Set[role]
	inFlight     int
	quorum       quorum
	newestChange kafka.Offset // the place of the last history entry that noteChanges has seen
	isSettled    atomic.Bool
	isStalled    atomic.Bool
}

// role is a broker or a controller. A combined node has both roles.
type role struct {
	id           kafka.NodeID
	isController bool
}

// New returns a Watcher. It sends nothing until its Measurement is taken.
func New(c Config) *Watcher { return &Watcher{Config: c} }

// IsSettled reports whether the first rounds have shown that the quorum works, or for how long it has not. It is safe to call
// while the Watcher runs.
func (w *Watcher) IsSettled() bool { return w.isSettled.Load() }

// IsStalled reports whether the brokers' metadata offsets have stopped, so that the Watcher is asking the controllers. It is safe to
// call while the Watcher runs.
func (w *Watcher) IsStalled() bool { return w.isStalled.Load() }

// Measurement returns the rounds of checks, starting without any knowledge of the nodes.
func (w *Watcher) Measurement() *schedule.Measurement {
	w.nodes, w.inFlight = make(map[role]*node), 0
	w.quorum = quorum{sentinel: kafka.NoNode}
	var interval time.Duration
	return &schedule.Measurement{
		Every: func() time.Duration { return interval },
		Pace:  schedule.Strict,
		Take:  func(ctx context.Context) { interval = w.checkNodes(ctx) },
		Stop: func() {
			defer w.withdraw()
			w.checks.Finish()
		},
	}
}

// checkNodes runs a round, and returns the interval until the next one.
func (w *Watcher) checkNodes(ctx context.Context) time.Duration {
	began, interval := time.Now(), roundInterval
	if w.IsHurried() {
		interval = hurriedInterval
	}
	if v := w.View(); v.MetadataKnown() {
		w.round(ctx, v, began)
		w.checks.Collect(interval - interval/10)
		w.publish()
	} else if w.IsHurried() {
		interval /= 10
	}
	return interval
}

// round starts the checks that are due.
func (w *Watcher) round(ctx context.Context, v *pipeline.View, now time.Time) {
	w.track(v)
	w.noteChanges(v, now)
	isInDoubt := w.quorum.begin(v, now)
	isBlind := reachesNoGroup(v)
	others := v.Readings.Snapshot(now.UnixMilli())
	// The nodes that have waited longest go first, in case there are more than maxChecks.
	byLastCheck := func(a, b *node) int { return a.compareWait(b) }
	for _, n := range slices.SortedFunc(maps.Values(w.nodes), byLastCheck) {
		n.takeAttempts(w.networkOf(n))
		observers := others[n.id]
		// A sidecar that has never read the metadata cannot check its broker.
		hasOwnSidecar := len(observers) > 0 && observers[0].IsLocal() && (observers[0].Contact != nil || observers[0].SeesQuorum)
		isResponsible := w.Local == kafka.NoNode || n.id == w.Local || n.isController
		n.isLeftToPeer = hasOwnSidecar && !isResponsible
		isLockedOut := isBlind && !n.isController || n.isLockedOut(w.networkOf(n))
		n.isSuspect = (isInDoubt || n.isFenced || isLockedOut) && !n.isLeftToPeer
		isSentinel := !n.isController && w.quorum.follows(n.id)
		if !n.isSuspect && !isSentinel {
			n.forgetContact()
		}
		isOnlyLockedOut := isLockedOut && !isInDoubt && !n.isFenced && !isSentinel
		p := plan{checksContact: (n.isSuspect || isSentinel) && n.isContactDue(now, isOnlyLockedOut)}
		p.triesDetours = p.checksContact && isInDoubt && !n.isController && !n.isFenced
		p.asksQuorum = p.checksContact && w.inFlight < maxChecks && w.quorum.mayAsk(n, now)
		if isResponsible && !n.isFenced && !w.IsHurried() {
			p.listeners = n.dueListeners(now, lastStall(observers))
		}
		w.start(ctx, n, p)
	}
}

// reachesNoGroup reports whether all connections on which kraftside reads the groups fail. Connection attempts do not show that if a proxy
// accepts them.
func reachesNoGroup(v *pipeline.View) bool {
	isUnreachable := func(p *offsetslog.Problem) bool { return p != nil && p.Kind == offsetslog.Unreachable }
	isOtherwise := func(p pipeline.Partition) bool { return !isUnreachable(p.Problem) }
	partitions := v.FollowedPartitions()
	return isUnreachable(v.Assignment.Problem) || len(partitions) > 0 && !slices.ContainsFunc(partitions, isOtherwise)
}

func lastStall(observers []readings.Node) (at int64) {
	for i := range observers {
		at = max(at, observers[i].StalledAt)
	}
	return at
}

// noteChanges makes a broker's listeners due when its dynamic config changes, which is how a keystore is reloaded.
func (w *Watcher) noteChanges(v *pipeline.View, now time.Time) {
	previous := w.newestChange
	for e := range v.Changes(math.MaxInt64) {
		w.newestChange = max(w.newestChange, e.Place())
		if e.Place() <= previous || previous == 0 {
			return
		}
		for i := range e.Changes {
			c := &e.Changes[i]
			if c.Kind != delta.ConfigChanged || !strings.HasPrefix(c.Name, "listener.") {
				continue
			}
			for r, n := range w.nodes {
				if !r.isController && c.OfBrokerConfig(r.id) {
					n.awaitReload(now)
				}
			}
		}
	}
}

// track follows the registrations.
func (w *Watcher) track(v *pipeline.View) {
	c := v.Image.Cluster()
	registered := make(map[role]bool)
	find := func(r role) *node {
		registered[r] = true
		if w.nodes[r] == nil {
			w.nodes[r] = &node{role: r}
		}
		return w.nodes[r]
	}
	for b := range c.Brokers() {
		n := find(role{id: b.ID})
		n.register(endPointsOf(v, b), b.IncarnationID, b.Fenced, w.Brokers.UsesTLS)
	}
	for controller := range c.Controllers() {
		n := find(role{id: controller.ID, isController: true})
		n.register(controller.EndPoints, controller.IncarnationID, false, w.Controllers.UsesTLS)
	}
	maps.DeleteFunc(w.nodes, func(r role, _ *node) bool { return !registered[r] })
	w.Readings.Retain(func(id kafka.NodeID) bool { return registered[role{id, false}] || registered[role{id, true}] })
}

func (w *Watcher) networkOf(n *node) Network {
	if n.isController {
		return w.Controllers
	}
	return w.Brokers
}

func (w *Watcher) publish() {
	for _, n := range w.nodes {
		n.contact.InLogSince = w.quorum.inLogSince
		contact := n.testify()
		w.Readings.Update(n.id, func(to *readings.Node) {
			if n.isController {
				to.Controller = contact
				return
			}
			to.Contact = contact
			to.Listeners = nil
			if !n.isLeftToPeer { // otherwise, the reports would grow with the square of the cluster
				to.Listeners = n.checkedListeners()
			}
			to.SeesQuorum = n.id == w.Local && w.quorum.isInLog && !w.quorum.hasLogStopped
		})
	}
	w.isSettled.Store(w.quorum.isSettled(time.Now()))
	w.isStalled.Store(w.quorum.isStalled)
}

// withdraw removes the readings that are true only while they are renewed.
func (w *Watcher) withdraw() {
	for r := range w.nodes {
		w.Readings.Update(r.id, func(n *readings.Node) {
			n.Contact = nil
			n.Controller = nil
			n.SeesQuorum = false
		})
	}
	w.isSettled.Store(true)
	w.isStalled.Store(false)
}
