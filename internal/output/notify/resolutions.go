package notify

import (
	"slices"
	"time"
)

// repeatResolvedFor is how long a resolution is posted again, as Alertmanager's client documentation requires. A replica
// that has missed the resolution would otherwise notify that the alert is firing.
const repeatResolvedFor = 5 * time.Minute

// resolution is an alert that was recently resolved at one severity.
type resolution struct {
	Message *message  `json:"message"`
	Posted  time.Time `json:"posted"`
}

// rememberResolution schedules the repeats of a resolution. n.mu must be held.
func (n *Notifier) rememberResolution(m *message) {
	if !n.o.Config.Alertmanager.Enabled() {
		return
	}
	for _, severity := range m.Severities {
		single := *m
		single.Severity, single.Severities = severity, []string{severity}
		n.resolved = append(n.resolved, &resolution{&single, m.At})
	}
}

// repeatResolutions queues the resolutions that are due again. Alertmanager lets a resolution replace a newer firing
// alert, which another sidecar may have sent, so each one is repeated only while status confirms it.
func (n *Notifier) repeatResolutions(status func(*Alert) Status) {
	now := time.Now()
	var kept, due []*resolution
	for _, r := range n.resolved { // only this goroutine modifies the list
		i := n.firing[r.Message.Key]
		firesAgain := i != nil && slices.Contains(i.Severities, r.Message.Severity)
		if firesAgain || now.Sub(r.Message.At) >= repeatResolvedFor+repostInterval {
			continue
		}
		if now.Sub(r.Posted) >= repostInterval {
			switch status(&r.Message.Alert) {
			case Continues, Transferred:
				continue
			case Ended:
				due = append(due, r)
			}
		}
		kept = append(kept, r)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.resolved = kept
	for _, r := range due {
		r.Posted = now
		n.enqueue(alertmanager, new(*r.Message))
	}
}
