package notify

import (
	"slices"
	"time"
)

// Progress says how far an active alert has come.
type Progress struct {
	// DueAt is set while the alert waits for its problem to last long enough.
	DueAt time.Time
	// IsLimited is set while the rate limit or the limit on firing alerts delays it.
	IsLimited bool
	// Failing names an output that has not accepted it, or is empty.
	Failing string
}

// ProgressOf returns the progress of an alert after the last Update. It is the zero value once the alert has been sent. It must be
// called from the goroutine that calls Update.
func (n *Notifier) ProgressOf(a *Alert) Progress {
	n.mu.Lock()
	defer n.mu.Unlock()
	i := n.firing[a.Key]
	if i == nil {
		if c := n.pending[a.pendingKey()]; c != nil && !c.suppressed {
			return Progress{DueAt: n.dueAt(a, c)}
		}
		return Progress{IsLimited: true}
	}
	for _, o := range n.outputs {
		isQueued := slices.ContainsFunc(n.queues[o.name], func(m *message) bool { return m.Key == a.Key })
		if isQueued && n.problems[o.name] != "" || i.droppedBy == o.name {
			return Progress{Failing: o.name}
		}
	}
	return Progress{IsLimited: n.o.Config.Webhook.Enabled() && i.Announced != i.severity()}
}

// HasUndelivered reports whether any message is waiting for delivery.
func (n *Notifier) HasUndelivered() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return len(n.queues[alertmanager])+len(n.queues[webhook]) > 0
}
