package contact

import (
	"cmp"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/kafkaclient"
	"github.com/kraftside/kraftside/kafka"
)

const (
	// listenerInterval is the time between two probes of a healthy listener.
	listenerInterval = time.Hour
	// doubtInterval replaces it in the hour before a certificate's expiry, and after a listener that used to work has failed.
	doubtInterval = 30 * time.Second
	// renewalInterval replaces it while a renewal is overdue, and for a listener that has been in doubt for listenerInterval.
	renewalInterval = 5 * time.Minute
	// minProbeSpacing limits the probes that restarts, config changes and stalls cause.
	minProbeSpacing = 10 * time.Second
	maxListeners    = 8
)

// node is what is known about one role of a node.
type node struct {
	role
	incarnation kafka.UUID
	isFenced    bool
	isSuspect   bool
	listeners   []*listener
	// isLeftToPeer is set if another sidecar runs beside the node, and checks it.
	isLeftToPeer bool

	contact   readings.Contact // At is 0 if it has none
	hasHung   bool             // the node has hung since it last responded
	checkedAt time.Time        // when the last check of the contact began
	offset    kafka.Offset     // valid if offsetAt is not 0
	offsetAt  int64            // the first check that found it
	seedTurn  int              // selects the bootstrap address to probe if the node's listener fails
}

// listener is an advertised listener.
type listener struct {
	readings.Listener
	usesTLS bool
	// hasTLSProxy is set if kraftside's regular connections use TLS, although the broker has registered a plaintext protocol.
	hasTLSProxy bool
	// isOpaque is set if the last probe could not show whether Kafka is behind the listener, as without a client certificate.
	isOpaque bool
	// isStale is set if the node has restarted, or was reconfigured, since the last check.
	isStale bool
	// probedAt is when the last probe began, and failingSince when a listener that has worked first failed.
	probedAt     time.Time
	failingSince int64
	// triedAt is when the listener was last probed in place of another one.
	triedAt time.Time
}

// register follows a node's registration. Polled metadata has no address for a fenced broker, which keeps its last one.
func (n *node) register(endPoints []image.EndPoint, incarnation kafka.UUID, isFenced, defaultTLS bool) {
	hasRestarted := incarnation != n.incarnation || n.isFenced && !isFenced
	n.incarnation, n.isFenced = incarnation, isFenced
	if hasRestarted {
		n.forgetListeners()
	}
	isKnown := func(l *listener) bool { return l.Address == addressOf(endPoints[0]) }
	if len(endPoints) == 0 || endPoints[0].Name == "" && slices.ContainsFunc(n.listeners, isKnown) {
		return
	}
	var next []*listener
	for _, e := range endPoints[:min(len(endPoints), maxListeners)] {
		l := &listener{Name: e.Name, Address: addressOf(e)}
		same := slices.IndexFunc(n.listeners, func(old *listener) bool { return old.Address == l.Address })
		replaced := slices.IndexFunc(n.listeners, func(old *listener) bool { return old.Name == e.Name })
		switch {
		case same >= 0 && !slices.Contains(next, n.listeners[same]):
			l = n.listeners[same]
			l.Name = e.Name
		case replaced >= 0:
			l.ReplacesWorking = n.listeners[replaced].HasWorked || n.listeners[replaced].ReplacesWorking
		}
		l.usesTLS = usesTLS(e.SecurityProtocol, defaultTLS) || l.hasTLSProxy
		next = append(next, l)
	}
	n.listeners = next
}

func addressOf(e image.EndPoint) string { return net.JoinHostPort(e.Host, strconv.Itoa(int(e.Port))) }

// usesTLS takes the ID of a SecurityProtocol, which is negative if it is unknown.
func usesTLS(protocol int16, byDefault bool) bool {
	const ssl, saslSSL = 1, 3
	return protocol == ssl || protocol == saslSSL || protocol < 0 && byDefault
}

// takeAttempts learns from the connections that kraftside has opened anyway.
func (n *node) takeAttempts(network Network) {
	for _, l := range n.listeners {
		a := network.LastAttempt(l.Address)
		if a.Certificate.NotAfter != 0 && !l.usesTLS {
			l.usesTLS, l.hasTLSProxy = true, true
		}
		// A listener that hangs or closes connections accepts them first, so only a probe can show that it has recovered.
		failsLater := l.HasWorked && (l.State == readings.Hangs || l.State == readings.Closes)
		isInconclusive := a.State == "" || a.State == readings.Accepts && failsLater
		if !isInconclusive && a.At.UnixMilli() > l.At {
			l.take(a, n.isFenced)
			l.IsRejected = a.IsRejected
		}
	}
}

func (l *listener) takeProbe(a kafkaclient.Attempt, isFenced bool) {
	if a.State != "" && !a.State.IsFailure() {
		l.isOpaque = a.State == readings.Accepts
	}
	l.take(a, isFenced)
}

func (l *listener) take(a kafkaclient.Attempt, isFenced bool) {
	if a.State == "" {
		return
	}
	l.State, l.At = a.State, a.At.UnixMilli()
	if a.State.IsFailure() {
		l.failingSince = cmp.Or(l.failingSince, l.At)
		l.isStale = l.isStale && isFenced
		return
	}
	hadExpired := l.Certificate.NotAfter != 0 && l.Certificate.NotAfter < l.At
	if hadExpired && a.Certificate != l.Certificate {
		l.RenewedAt = l.At
	}
	l.IsRejected = l.IsRejected && a.Certificate == l.Certificate
	l.Certificate, l.failingSince = a.Certificate, 0
	l.HasWorked, l.ReplacesWorking, l.isStale = true, false, false
}

// isLockedOut reports whether a broker refuses kraftside's regular connections to a listener that has worked.
func (n *node) isLockedOut(network Network) bool {
	return !n.isController && slices.ContainsFunc(n.listeners, func(l *listener) bool {
		return l.HasWorked && l.State == readings.Refuses && network.LastAttempt(l.Address).State == readings.Refuses
	})
}

// forgetListeners makes the listeners due for a probe.
func (n *node) forgetListeners() {
	for _, l := range n.listeners {
		l.isStale = true
	}
}

// awaitReload is like forgetListeners, but gives the broker a round to apply a change of its config.
func (n *node) awaitReload(now time.Time) {
	n.forgetListeners()
	for _, l := range n.listeners {
		l.probedAt = now.Add(roundInterval/2 - minProbeSpacing)
	}
}

// dueListeners returns the listeners to probe. Each stall of a group on the broker is a reason for one probe.
func (n *node) dueListeners(now time.Time, stalledAt int64) (due []*listener) {
	for _, l := range n.listeners {
		last := max(l.At, l.probedAt.UnixMilli())
		isDue := now.UnixMilli()-last >= l.interval(now.UnixMilli()).Milliseconds()
		isInDoubt := l.isStale || l.HasWorked && last < min(stalledAt, now.UnixMilli())
		if isDue || isInDoubt && now.Sub(l.probedAt) >= minProbeSpacing {
			due = append(due, l)
		}
	}
	return due
}

func (l *listener) interval(now int64) time.Duration {
	isRecent := func(at int64) bool { return max(now-at, at-now) < listenerInterval.Milliseconds() }
	isFailing := l.failingSince != 0 && (l.HasWorked || l.ReplacesWorking)
	isOverdue := l.Certificate.NotAfter != 0 && now >= l.Certificate.WarnsFrom()
	switch {
	case isOverdue && now >= l.Certificate.NotAfter && isRecent(l.Certificate.NotAfter): // no record need show the renewal
		return minProbeSpacing
	case isFailing && isRecent(l.failingSince), isOverdue && isRecent(l.Certificate.NotAfter):
		return doubtInterval
	case isFailing, isOverdue:
		return renewalInterval
	}
	return listenerInterval
}

// mayListen reports whether a probe of the listener can still show that its process exists.
func (l *listener) mayListen() bool {
	return l.State == "" || l.State == readings.Hangs || l.HasWorked && l.State != readings.Refuses
}

// bestListener returns the listener that says most about the node: one that kraftside uses, or else one that has worked, unless
// it is opaque. It is nil if the node has none.
func (n *node) bestListener(network Network) (best *listener) {
	rank := func(l *listener) (points int) {
		if l.HasWorked {
			points += 4
		}
		if !l.isOpaque {
			points += 2
		}
		if n.contact.State == readings.Hangs && l.mayListen() {
			points += 8
		}
		if network.LastAttempt(l.Address).State != "" {
			points++
		}
		return points
	}
	for _, l := range n.listeners {
		if best == nil || rank(l) > rank(best) {
			best = l
		}
	}
	return best
}

// isContactDue takes whether kraftside's own failing connections are the only reason for a check. A response then settles the question,
// and frequent checks would only add to the load of a broker that drops connections. A check is due in the round nearest to its time.
func (n *node) isContactDue(now time.Time, isOnlyLockedOut bool) bool {
	c := &n.contact
	isFailing := c.State != readings.Responds
	lasted := time.Duration(c.At-c.Since) * time.Millisecond
	switch {
	case isOnlyLockedOut && !isFailing, n.isSuspect && isFailing && lasted >= listenerInterval:
		return now.Sub(n.checkedAt) >= slowAfter-roundInterval/2
	case n.isSuspect && lasted >= slowAfter:
		return now.Sub(n.checkedAt) >= slowInterval-roundInterval/2
	}
	return true
}

func (n *node) compareWait(other *node) int {
	return cmp.Or(n.checkedAt.Compare(other.checkedAt), cmp.Compare(n.id, other.id))
}

func (n *node) forgetContact() {
	n.contact = readings.Contact{}
	n.offsetAt = 0
	n.hasHung = false
}

// takeState records the result of a check of the contact.
func (n *node) takeState(state readings.State, l *listener, at int64) {
	c := &n.contact
	// The accept queue of a frozen process fills up. The kernel then drops further connections, or with tcp_abort_on_overflow refuses
	// them, so only another listener shows that the process has exited.
	isAmbiguous := state == readings.Refuses && n.hasHung
	switch {
	case c.State == readings.Hangs && (state == readings.Unreachable || isAmbiguous && slices.ContainsFunc(n.listeners, (*listener).mayListen)):
		state = readings.Hangs
	case isAmbiguous && len(n.listeners) == 1:
		state = readings.Unreachable
	}
	hasRecovered := state == readings.Responds || state == readings.Accepts
	n.hasHung = state == readings.Hangs || n.hasHung && !hasRecovered
	hasChanged := (state == readings.Responds) != (c.State == readings.Responds) || (state == readings.Accepts) != (c.State == readings.Accepts)
	if c.At == 0 || hasChanged {
		c.Since = at
	}
	c.HasRefused = state == readings.Refuses || state == readings.Closes || c.HasRefused && !hasRecovered
	c.State, c.At = state, at
	c.HasWorked = c.HasWorked || state == readings.Responds
	if l != nil {
		c.Address = l.Address
		c.HasWorked = c.HasWorked || l.HasWorked
	}
}

// takeOffset records the metadata offset that a broker has applied, which is negative if it is unknown.
func (n *node) takeOffset(offset kafka.Offset, at int64) {
	c := &n.contact
	c.Advances = offset >= 0 && n.offsetAt != 0 && offset > n.offset
	switch {
	case offset < 0 && c.State == readings.Responds: // one request has failed
	case offset < 0:
		c.StillSince, c.Quorum = 0, ""
	case n.offsetAt == 0 || offset != n.offset:
		n.offset, n.offsetAt = offset, at
		c.StillSince, c.Quorum = 0, ""
	default:
		c.StillSince = n.offsetAt
	}
}

// testify returns the node's contact, or nil if nothing is wrong or nothing is known.
func (n *node) testify() *readings.Contact {
	if !n.isSuspect || n.contact.State == "" {
		return nil
	}
	return new(n.contact)
}

func (n *node) checkedListeners() (all []readings.Listener) {
	for _, l := range n.listeners {
		if l.At != 0 && !l.isStale {
			all = append(all, l.Listener)
		}
	}
	return all
}
