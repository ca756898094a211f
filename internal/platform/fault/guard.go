package fault

import (
	"cmp"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/kraftside/kraftside/internal/platform/sorting"
)

const (
	// window is how long a panic counts against its subject. It is longer than a replay from the last durable state
	// takes, so a second panic within it is treated as caused by the same input.
	window = time.Hour
	// maxSubjects bounds the incidents of one component. A bug that affects this many groups is not specific to any
	// of them, so further panics count against the whole component.
	maxSubjects = 100
	// logInterval limits how often a subject that is never quarantined logs its stack.
	logInterval = time.Minute
)

// Advice tells an operator what to do when part of the sidecar has been quarantined after repeated panics.
const Advice = "this is a bug in kraftside: report it with the stack trace from the log; restart or upgrade kraftside to lift the quarantine"

// Guard records the panics of one sidecar, and quarantines a subject when it panics twice within an hour. A
// quarantine lasts until the sidecar restarts. A Guard is safe for concurrent use.
//
// A nil Guard recovers nothing and reports nothing, so programs that embed kraftside's packages see their panics.
type Guard struct {
	log *slog.Logger

	mu        sync.RWMutex
	incidents map[Subject]Incident
	totals    map[Component]int64
	rollback  chan struct{} // closed and replaced by RolledBack
}

// Incident describes the most recent panic attributed to a Subject.
type Incident struct {
	*Panic
	At          time.Time
	Quarantined bool

	loggedAt time.Time
}

// NewGuard returns a Guard that logs each panic with its stack.
func NewGuard(log *slog.Logger) *Guard {
	return &Guard{
		log: log, incidents: make(map[Subject]Incident), totals: make(map[Component]int64), rollback: make(chan struct{}),
	}
}

// Run calls f, unless subject s is quarantined. If f panics, Run recovers and records the panic against s. It returns
// nil if f returned normally, and a redacted error otherwise.
func (g *Guard) Run(s Subject, f func()) error {
	if g == nil {
		f()
		return nil
	}
	if err := g.Quarantined(s); err != nil {
		return err
	}
	if p := Catch(f); p != nil {
		g.Record(p.Attribute(s, ""))
		return p.Redacted()
	}
	return nil
}

// Retry is like Run, for work that a request is waiting for. It calls f again after a panic, and returns true once f
// returns normally, or false once the subject is quarantined. It must not be used for the Request component.
func (g *Guard) Retry(s Subject, f func()) (ok bool) {
	for g.Quarantined(s) == nil {
		if g.Run(s, f) == nil {
			return true
		}
	}
	return false
}

// Record logs and counts p, a panic whose subject has been set, and reports whether that subject is now quarantined.
func (g *Guard) Record(p *Panic) (quarantined bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	now := time.Now()
	maps.DeleteFunc(g.incidents, func(_ Subject, i Incident) bool { return i.expired(now) })
	if g.isWidespread(p.Subject) {
		p.Subject.Name = ""
	}
	previous, repeated := g.incidents[p.Subject]
	i := Incident{Panic: p, At: now, Quarantined: repeated && p.Subject.Component != Request, loggedAt: previous.loggedAt}
	// Calls that were already running can panic after the quarantine has begun.
	if !previous.Quarantined && (i.Quarantined || now.Sub(i.loggedAt) >= logInterval) {
		i.loggedAt = now
		g.log.Error("recovered from a panic", "component", p.Subject.Component, "error", p.Error(),
			"quarantined", i.Quarantined, "stack", string(p.Stack))
	}
	g.incidents[p.Subject] = i
	g.totals[p.Subject.Component]++
	return i.Quarantined
}

func (i *Incident) expired(now time.Time) bool { return !i.Quarantined && now.Sub(i.At) >= window }

// isWidespread reports whether s has no recorded panic yet, but at least maxSubjects other subjects in the same
// component have panicked.
func (g *Guard) isWidespread(s Subject) bool {
	others := 0
	for known := range g.incidents {
		if known == s {
			return false
		}
		if known.Component == s.Component {
			others++
		}
	}
	return others >= maxSubjects
}

// Quarantined returns the redacted panic that caused s, or its whole component, to be quarantined. It returns nil if s
// is not quarantined.
func (g *Guard) Quarantined(s Subject) error {
	if g == nil {
		return nil
	}
	g.mu.RLock()
	defer g.mu.RUnlock()
	for _, subject := range [...]Subject{s, {Component: s.Component, Partition: s.Partition}} {
		if i := g.incidents[subject]; i.Quarantined {
			return i.Redacted()
		}
	}
	return nil
}

// Incidents returns the latest panic of each subject that is quarantined or has panicked in the last hour, oldest
// first.
func (g *Guard) Incidents() []Incident {
	if g == nil {
		return nil
	}
	g.mu.RLock()
	defer g.mu.RUnlock()
	now := time.Now()
	list := slices.DeleteFunc(slices.Collect(maps.Values(g.incidents)), func(i Incident) bool { return i.expired(now) })
	sorting.Func(list, func(a, b Incident) int { return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.Error(), b.Error())) })
	return list
}

// Total returns how many panics a component has had since the sidecar started.
func (g *Guard) Total(c Component) int64 {
	if g == nil {
		return 0
	}
	g.mu.RLock()
	defer g.mu.RUnlock()
	return g.totals[c]
}

// NextRollback returns a channel that is closed when the pipeline next rolls back to its last durable state. Log
// sources that were started before the rollback are then ahead of the pipeline, and must be restarted.
func (g *Guard) NextRollback() <-chan struct{} {
	if g == nil {
		return nil
	}
	g.mu.RLock()
	defer g.mu.RUnlock()
	return g.rollback
}

// RolledBack announces that the pipeline has returned to its last durable state.
func (g *Guard) RolledBack() {
	g.mu.Lock()
	defer g.mu.Unlock()
	close(g.rollback)
	g.rollback = make(chan struct{})
}
