package notify

import (
	"cmp"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/platform/sorting"
)

const (
	// confirmAfter is how long this sidecar must observe a problem itself, however early the problem began.
	confirmAfter = 15 * time.Second
	// jitter is how much an update may be early. A wait that began with one update must not miss the update at its end by milliseconds.
	jitter = time.Second / 2
	// maxGap is how long an alert may be missing without restarting its Pending time. The regular updates could miss such a gap, so an
	// additional one that happens to see it must not delay the alert. The sender changes that briefly while its broker flaps.
	maxGap = 5*time.Second + jitter
	// resolveAfter is how long a problem must be absent before its alert resolves. It bridges the gaps that a rebalance
	// or a restart leaves in a diagnosis.
	resolveAfter = 30 * time.Second
	// forgetAfter is how long an alert keeps firing while its status is unknown.
	forgetAfter = time.Hour
	// dormantFor is how long a cluster alert is then kept without being posted, so that a webhook still gets its resolution.
	dormantFor     = 7 * 24 * time.Hour
	repostInterval = time.Minute
	// maxAlerts limits the alerts that fire at the same time.
	maxAlerts = 1000
)

// Status says what became of the problem behind a firing alert.
type Status int

// These are the values of Status.
const (
	Unknown     Status = iota // current data neither confirms nor refutes the problem
	Continues                 // the problem still exists
	Ended                     // current data shows that the problem has ended
	Transferred               // the alert is no longer this sidecar's to send or resolve
)

// Options configures a Notifier.
type Options struct {
	Config  *config.Notify
	Version string
	// Dir is the directory of the state file. If it is empty, nothing survives a restart.
	Dir string
	// File is the name of the state file, if that is not the default.
	File string
	// Previous is the stopped Notifier that this one replaces within the process, or nil. Its state may be newer than the file.
	Previous *Notifier
	Log      *slog.Logger
	// Count counts messages by output and result. It must be safe for concurrent use.
	Count func(output, result string, messages int)
	// Transport sends the requests in a simulation. It is nil otherwise.
	Transport http.RoundTripper
}

// Notifier turns observations into messages, and delivers them. Update must be called from one goroutine.
type Notifier struct {
	o         Options
	outputs   []*output
	limiter   *rate.Limiter // for the webhook
	started   time.Time
	pending   map[Key]*candidate
	updatedAt time.Time // of the last Update
	nextDue   time.Time // of the alerts that were pending in that update, or zero
	// caughtUp is closed by the first Update, or by New if no stored message is waiting. See awaitPeers.
	caughtUp chan struct{}

	saving    sync.Mutex  // keeps an older state from overwriting a newer one
	isUnsaved atomic.Bool // the last attempt to store the state has failed

	mu       sync.Mutex
	firing   map[Key]*firingAlert
	copies   map[Key]*Record // see Learn
	resolved []*resolution
	queues   map[string][]*message // has an entry for each enabled output
	held     []*message            // the resolutions in the webhook's queue that must wait; see HoldResolutions
	problems map[string]string     // the last logged error, by subject
}

// candidate is a problem whose alert does not fire yet.
type candidate struct {
	firstSeen, lastSeen time.Time
	// pendingSince is the first of the consecutive updates in which the alert has had Pending, or zero.
	pendingSince time.Time
	suppressed   bool // counted as exceeding maxAlerts
}

// see records that an update has the alert. previous is the time of the update before.
func (c *candidate) see(a *Alert, now, previous time.Time) {
	switch {
	case a.Pending == 0:
		c.pendingSince = time.Time{}
	case c.pendingSince.IsZero() || c.lastSeen.Before(previous) && now.Sub(c.lastSeen) > maxGap:
		c.pendingSince = now
	}
	c.lastSeen = now
}

// firingAlert is an alert that fires, with the state of its delivery.
type firingAlert struct {
	Alert
	// Severities lists every severity at which the alert has fired, lowest first. It is never empty.
	Severities []string `json:"severities"`
	// Announced is the highest severity that was queued for the webhook, or "".
	Announced string `json:"announced,omitempty"`
	// FiredAt is when the alert began to fire, on whichever sidecar. It is zero in the state of earlier releases.
	FiredAt time.Time `json:"firedAt,omitzero"`

	confirmed  time.Time // when the problem was last known to exist
	endedAt    time.Time // since when the problem is known to be absent, or zero
	posted     time.Time // when the alert was last queued for Alertmanager
	suppressed bool      // counted as delayed by the rate limit
	droppedBy  string    // the output that has given up on the last message, or ""
	retryAt    time.Time // when the webhook gets the alert again after its message was dropped, or zero
}

// severity returns the highest severity at which the alert has fired.
func (i *firingAlert) severity() string { return i.Severities[len(i.Severities)-1] }

func (i *firingAlert) message(at time.Time) *message {
	return &message{Alert: i.Alert, Severities: slices.Clone(i.Severities), At: at}
}

// New returns a Notifier that continues from the state in o.Dir, if there is one.
func New(o Options) *Notifier {
	perHour := o.Config.Webhook.MaxPerHour
	n := &Notifier{
		o: o, outputs: newOutputs(o.Config, o.Version), started: time.Now(),
		limiter: rate.NewLimiter(rate.Limit(perHour)/3600, max(1, perHour/6)),
		pending: make(map[Key]*candidate), firing: make(map[Key]*firingAlert), copies: make(map[Key]*Record),
		queues: make(map[string][]*message), problems: make(map[string]string),
	}
	for _, out := range n.outputs {
		n.queues[out.name], out.transport = nil, o.Transport
	}
	n.load()
	n.caughtUp = make(chan struct{})
	if len(n.queues[webhook]) == 0 {
		close(n.caughtUp)
	}
	n.o.Previous = nil // which would keep all earlier ones in memory
	n.save()
	return n
}

// Started returns when a Notifier first ran with this state. Earlier events must not be sent.
func (n *Notifier) Started() time.Time { return n.started }

// Firing returns the keys of the firing alerts. It must be called from the goroutine that calls Update.
func (n *Notifier) Firing() []Key { return slices.Collect(maps.Keys(n.firing)) }

// FiringAlert returns the firing alert with a key that Firing has returned, on the same goroutine.
func (n *Notifier) FiringAlert(key Key) Alert { return n.firing[key].Alert }

// Update advances the alerts by one observation. active lists the problems for which this sidecar may start an alert.
// status is called for each firing alert that is not among them, with its highest severity, and for each resolution that
// is about to be repeated. It may block.
func (n *Notifier) Update(active []Alert, status func(*Alert) Status) {
	defer n.stopAwaitingPeers()
	// A cluster alert resolves once its problem is less severe, and then starts again. A broker may stay down for weeks
	// after its partitions have recovered.
	active = slices.DeleteFunc(slices.Clone(active), func(a Alert) bool {
		i := n.firing[a.Key]
		return i != nil && a.Class == Cluster && rank(a.Severity) < rank(i.severity())
	})
	statuses, endings := make(map[Key]Status), make(map[Key]Alert)
	for i := range active {
		statuses[active[i].Key] = Continues
	}
	for key, i := range n.firing { // only this goroutine modifies the map and its alerts
		if _, isActive := statuses[key]; !isActive {
			a := i.Alert
			a.Severity = i.severity()
			if statuses[key] = status(&a); statuses[key] == Ended {
				endings[key] = a
			}
		}
	}
	if n.apply(active, statuses, endings, time.Now()) || n.isUnsaved.Load() {
		n.save() // before sending, so that no alert is delivered and then forgotten in a crash
	}
	n.repeatResolutions(status)
	n.wakeSenders()
}

// HasDueAlert reports whether an alert that was pending in the last update would fire now. It must be called from the goroutine that
// calls Update.
func (n *Notifier) HasDueAlert(now time.Time) bool {
	return !n.nextDue.IsZero() && !now.Before(n.nextDue)
}

// ResolveNow resolves the firing alert with a's key, if there is one, and gives it a's text. Unlike Update, it does not wait for the
// problem to return. It must be called from the goroutine that calls Update.
func (n *Notifier) ResolveNow(a Alert) {
	n.mu.Lock()
	if i := n.firing[a.Key]; i != nil {
		i.observe(a)
		n.resolve(i, time.Now())
		delete(n.firing, a.Key)
	}
	n.mu.Unlock()
	n.save()
	n.wakeSenders()
}

func (n *Notifier) wakeSenders() {
	for _, o := range n.outputs {
		select {
		case o.wake <- struct{}{}:
		default:
		}
	}
}

// apply updates the state, and reports whether an alert started, escalated or ended.
func (n *Notifier) apply(active []Alert, statuses map[Key]Status, endings map[Key]Alert, now time.Time) (changed bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.nextDue = time.Time{}
	sorting.Func(active, func(a, b Alert) int { return byUrgency(&a, &b) })
	// Short rebalances that follow each other must not keep restarting the wait.
	maps.DeleteFunc(n.pending, func(_ Key, c *candidate) bool {
		return now.Sub(c.lastSeen) > resolveAfter && c.lastSeen.Before(n.updatedAt)
	})
	for _, a := range active {
		if i := n.firing[a.Key]; i != nil {
			changed = i.observe(a) || changed
			continue
		}
		// The problem may have had no incident at first.
		c := cmp.Or(n.pending[a.pendingKey()], n.pending[a.Key], &candidate{firstSeen: now})
		c.see(&a, now, n.updatedAt)
		n.pending[a.pendingKey()] = c
		if n.start(a, c, now) {
			delete(n.pending, a.pendingKey())
			changed = true
		}
	}
	n.updatedAt = now
	for key, i := range n.firing {
		if i.Outcome = ""; statuses[key] == Ended {
			i.Alert = endings[key]
		}
		if !n.advance(i, statuses[key], now) {
			delete(n.firing, key)
			changed = true
		}
	}
	return n.announce(now) || changed
}

// byUrgency orders cluster alerts first, and then by descending severity.
func byUrgency(a, b *Alert) int {
	switch {
	case a.Class == Cluster && b.Class != Cluster:
		return -1
	case a.Class != Cluster && b.Class == Cluster:
		return 1
	}
	return cmp.Or(rank(b.Severity)-rank(a.Severity), cmp.Compare(a.Group, b.Group), cmp.Compare(a.Broker, b.Broker), cmp.Compare(a.Topic, b.Topic),
		cmp.Compare(a.Kind, b.Kind))
}

// onset returns when an alert's problem began at the latest.
func (c *candidate) onset(a *Alert) time.Time {
	if a.Since.IsZero() || a.Since.After(c.firstSeen) {
		return c.firstSeen
	}
	return a.Since
}

// dueAt returns when an alert's problem will have lasted long enough.
func (n *Notifier) dueAt(a *Alert, c *candidate) time.Time {
	if a.Class == Pause {
		return c.firstSeen
	}
	wait := max(n.o.Config.For, a.MinDuration)
	if a.MaxWait > 0 {
		wait = min(wait, a.MaxWait)
	}
	onset := c.onset(a)
	if onset.Equal(c.firstSeen) {
		onset = onset.Add(-jitter)
	}
	due := slices.MaxFunc([]time.Time{onset.Add(wait), c.firstSeen.Add(min(wait, confirmAfter) - jitter)}, time.Time.Compare)
	if !n.o.Config.AllowsPending(a.Pending) || c.pendingSince.IsZero() {
		return due
	}
	pending := a.Pending
	if c.onset(a).Before(n.started) { // a peer may have sent it already
		pending = max(pending, confirmAfter)
	}
	return slices.MinFunc([]time.Time{due, c.pendingSince.Add(pending - jitter)}, time.Time.Compare)
}

// start makes the alert fire if its problem has lasted long enough, and reports whether it did.
func (n *Notifier) start(a Alert, c *candidate, now time.Time) bool {
	a.Since = c.onset(&a)
	if due := n.dueAt(&a, c); now.Before(due) {
		if n.nextDue.IsZero() || due.Before(n.nextDue) {
			n.nextDue = due
		}
		return false
	}
	if len(n.firing) >= maxAlerts && a.Class != Cluster {
		if !c.suppressed {
			c.suppressed = true
			for _, o := range n.outputs {
				n.o.Count(o.name, suppressed, 1)
			}
		}
		return false
	}
	n.firing[a.Key] = &firingAlert{Alert: a, Severities: []string{a.Severity}, FiredAt: now}
	n.o.Log.Info("alert is firing", "id", a.id(), "kind", a.KindAt(a.Severity), "summary", a.Summary)
	return true
}

// observe updates the description of a firing alert, and reports whether its severity has risen.
func (i *firingAlert) observe(a Alert) (escalated bool) {
	kind := a.KindAt(a.Severity)
	a.Since, a.Episode = i.Since, i.Episode
	a.Labels, a.SentKinds = i.Labels, i.SentKinds // they are part of an alert's identity in Alertmanager
	if a.Others == "" {
		a.Others, a.Named, a.NamedAt = i.Others, i.Named, i.NamedAt
	}
	if i.Cohort != nil && (a.Cohort == nil || a.Cohort.Groups < i.Cohort.Groups) {
		a.Cohort = i.Cohort
	}
	i.Alert = a
	if escalated = rank(a.Severity) > rank(i.severity()); escalated {
		i.escalate(a.Severity, kind)
	}
	return escalated
}

// escalate makes the alert fire at a higher severity too, with the given kind.
func (i *firingAlert) escalate(severity, kind string) {
	kinds := map[string]string{severity: kind}
	maps.Copy(kinds, i.SentKinds)
	i.Severities, i.SentKinds = append(i.Severities, severity), kinds
	i.posted, i.retryAt = time.Time{}, time.Time{}
}

// advance re-posts or resolves a firing alert, and reports whether it is still firing.
func (n *Notifier) advance(i *firingAlert, status Status, now time.Time) bool {
	switch status {
	case Transferred:
		n.discard(func(m *message) bool { return m.Key == i.Key && !m.Resolved })
		return false
	case Ended:
		// It is not re-posted meanwhile, because another sidecar may already have resolved it.
		if i.endedAt = cmp.Or(i.endedAt, now); now.Sub(i.endedAt) < resolveAfter-jitter {
			return true
		}
		n.resolve(i, now)
		return false
	case Continues:
		i.confirmed = now
	case Unknown:
		if unconfirmed := now.Sub(i.confirmed); unconfirmed >= forgetAfter {
			return i.Class == Cluster && unconfirmed < dormantFor
		}
	}
	if i.endedAt = (time.Time{}); now.Sub(i.posted) >= repostInterval {
		i.posted = now
		n.enqueue(alertmanager, i.message(now))
	}
	return true
}

func (n *Notifier) resolve(i *firingAlert, now time.Time) {
	m := i.message(now)
	m.Resolved = true
	n.enqueue(alertmanager, m)
	n.rememberResolution(m)
	n.keepCopy(&Record{Key: i.Key, ResolvedAt: now})
	if i.Announced != "" && i.Class != Pause {
		n.enqueue(webhook, m)
	}
	n.o.Log.Info("alert is resolved", "id", i.id(), "kind", i.KindAt(i.severity()))
}

// announce queues the new and escalated alerts for the webhook, as far as the rate limit allows. It reports whether it
// queued any.
func (n *Notifier) announce(now time.Time) bool {
	if !n.o.Config.Webhook.Enabled() {
		return false
	}
	var waiting []*firingAlert
	hasRetried := false
	for _, i := range n.firing {
		switch {
		case i.Announced == i.severity() || !i.confirmed.Equal(now):
		case i.retryAt.IsZero():
			waiting = append(waiting, i)
		case !now.Before(i.retryAt): // it has passed the rate limit before, and must not use up the allowance of new alerts
			i.Announced, i.retryAt, hasRetried = i.severity(), time.Time{}, true
			n.enqueue(webhook, i.message(now))
		}
	}
	sorting.Func(waiting, func(a, b *firingAlert) int { return byUrgency(&a.Alert, &b.Alert) })
	allowed := 0
	for allowed < len(waiting) && n.limiter.AllowN(now, 1) {
		allowed++
	}
	for _, i := range waiting[:allowed] {
		m := i.message(now)
		i.Announced, m.Suppressed = m.highestSeverity(), len(waiting)-allowed
		n.enqueue(webhook, m)
	}
	for _, i := range waiting[allowed:] {
		if !i.suppressed {
			i.suppressed = true
			n.o.Count(webhook, suppressed, 1)
		}
	}
	return allowed > 0 || hasRetried
}

// isNews reports whether err, which may be nil, differs from the previous error of the same subject.
func (n *Notifier) isNews(subject string, err error) bool {
	text := ""
	if err != nil {
		text = err.Error()
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	previous := n.problems[subject]
	n.problems[subject] = text
	return text != previous
}
