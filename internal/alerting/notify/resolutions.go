package notify

import (
	"slices"
	"time"
)

// repeatResolvedFor is how long a resolution is posted again to the replicas that lack it, which would otherwise notify that
// the alert is firing.
const repeatResolvedFor = 5 * time.Minute

// resolution is an alert that was recently resolved at one severity.
type resolution struct {
	Message *message  `json:"message"`
	Posted  time.Time `json:"posted"`
	// AcceptedBy lists the IDs of the replicas that have accepted it, and have not failed since. Notifier.mu guards it.
	AcceptedBy []string `json:"acceptedBy,omitempty"`
}

// isPartOf reports whether a message posts the resolution.
func (r *resolution) isPartOf(m *message) bool {
	isSameEnd := m.Resolved && m.Key == r.Message.Key && m.At.Equal(r.Message.At)
	return isSameEnd && slices.Contains(m.Severities, r.Message.Severity)
}

// neededBy returns a batch without the resolutions that a replica already has. Alertmanager remembers only the resolutions in
// a group's last notification (DedupStage.needsUpdate). It takes an earlier one for news, and notifies the group's firing alerts again.
func (n *Notifier) neededBy(replica string, batch []*message) []*message {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(batch), func(m *message) bool {
		numAccepted := 0
		for _, r := range n.resolved {
			if r.isPartOf(m) && slices.Contains(r.AcceptedBy, replica) {
				numAccepted++
			}
		}
		return numAccepted == len(m.Severities)
	})
}

// recordAcceptances records that a replica has accepted the resolutions in a batch.
func (n *Notifier) recordAcceptances(replica string, batch []*message) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, r := range n.resolved {
		if slices.ContainsFunc(batch, r.isPartOf) && !slices.Contains(r.AcceptedBy, replica) {
			r.AcceptedBy = append(r.AcceptedBy, replica)
		}
	}
}

// forgetAcceptances makes a replica that has failed get the recent resolutions again. Alertmanager keeps alerts only in memory,
// so it may have lost them before it notified.
func (n *Notifier) forgetAcceptances(replica string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, r := range n.resolved {
		r.AcceptedBy = slices.DeleteFunc(r.AcceptedBy, func(id string) bool { return id == replica })
	}
}

// rememberResolution schedules the repeats of a resolution. n.mu must be held.
func (n *Notifier) rememberResolution(m *message) {
	if !n.o.Config.Alertmanager.Enabled() {
		return
	}
	for _, severity := range m.Severities {
		single := *m
		single.Severity, single.Severities = severity, []string{severity}
		n.resolved = append(n.resolved, &resolution{Message: &single, Posted: m.At})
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
			a := r.Message.Alert // status may modify it, while the sender reads the original
			switch status(&a) {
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
