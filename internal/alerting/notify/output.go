package notify

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/platform/pause"
)

// These are the names of the outputs, as used in settings, logs and metrics.
const (
	alertmanager = "alertmanager"
	webhook      = "webhook"
)

// These are the results that Options.Count receives.
const (
	sent       = "sent"
	failed     = "failed" // will be retried
	dropped    = "dropped"
	suppressed = "suppressed"
)

const (
	firstRetry = time.Second
	maxRetry   = time.Minute
	// maxAge is the age from which a message can be obsolete. It also caps Retry-After.
	maxAge = time.Hour
	// rejectedRetry is the time until an alert is offered again to a webhook that has rejected it.
	rejectedRetry = 5 * time.Minute
	// maxQueued is the length of a queue beyond which its oldest messages are dropped.
	maxQueued = 2 * maxAlerts
	// expiryMargin is how long Alertmanager keeps an alert firing without a new post, in addition to notify.for. It lets
	// a sidecar restart, or another one take over, without a false resolution.
	expiryMargin = 10 * time.Minute
)

// output is a receiver together with its message format.
type output struct {
	name string
	receiver
	body     func(batch []*message) any
	maxBatch int
	wake     chan struct{} // signals that the queue has new messages
}

// newOutputs returns the outputs that c enables.
func newOutputs(c *config.Notify, version string) (all []*output) {
	add := func(name string, r config.Receiver, maxBatch int, body func([]*message) any) {
		if r.Enabled() {
			to := receiver{
				Receiver: r, alertmanager: name == alertmanager, caFile: c.CAFile, userAgent: "kraftside/" + version,
				resolve: net.DefaultResolver.LookupNetIP,
			}
			all = append(all, &output{name, to, body, maxBatch, make(chan struct{}, 1)})
		}
	}
	add(alertmanager, c.Alertmanager, 100, func(batch []*message) any {
		if len(batch) > 0 && batch[0].Class == test {
			return alertmanagerBody(batch, time.Now().Add(testExpiry))
		}
		return alertmanagerBody(batch, time.Now().Add(c.For+expiryMargin))
	})
	add(webhook, c.Webhook.Receiver, 1, func(batch []*message) any {
		if c.Webhook.Format == config.WebhookSlack {
			return slackBody(batch[0])
		}
		return jsonBody(batch[0])
	})
	return all
}

// CheckFiles returns a message for each file of a configured receiver that cannot be used.
func CheckFiles(c *config.Notify) (problems []string) {
	check := func(_ any, err error) {
		if err != nil {
			problems = append(problems, err.Error())
		}
	}
	outputs := newOutputs(c, "")
	for _, o := range outputs {
		check(o.urls())
		check(o.token())
	}
	if len(outputs) > 0 { // the receivers share the CA file
		check(outputs[0].newTransport())
	}
	return problems
}

// Senders returns a loop for each output, by the output's name. Each delivers the output's messages in order, until its
// context is done. A slow receiver delays only its own loop.
func (n *Notifier) Senders() map[string]func(context.Context) {
	all := make(map[string]func(context.Context))
	for _, o := range n.outputs {
		all[o.name] = func(ctx context.Context) { n.deliver(ctx, o) }
	}
	return all
}

func (n *Notifier) deliver(ctx context.Context, o *output) {
	if o.name == webhook {
		n.awaitPeers(ctx)
	}
	for backoff := firstRetry; ctx.Err() == nil; {
		batch := n.peek(o)
		if len(batch) == 0 {
			select {
			case <-o.wake:
			case <-ctx.Done():
			}
			continue
		}
		results := n.post(ctx, o, batch)
		err := cmp.Or(results...)
		// Alertmanager's replicas deduplicate notifications, so one is enough. The others get the next periodic post,
		// of a resolution too.
		delivered := slices.ContainsFunc(results, accepted)
		if !delivered && ctx.Err() != nil {
			return
		}
		n.logResult(o, err)
		refusal, _ := errors.AsType[*statusError](err)
		switch {
		case delivered:
			n.remove(o, sent, func(m *message) bool { return slices.Contains(batch, m) })
			backoff = firstRetry
		case refusal != nil && refusal.rejectsMessage():
			n.remove(o, dropped, func(m *message) bool { return slices.Contains(batch, m) })
		default:
			n.o.Count(o.name, failed, len(batch))
			if pause.For(ctx, max(backoff, requestedDelay(results))) != nil {
				return
			}
			backoff = min(2*backoff, maxRetry)
			n.remove(o, dropped, func(m *message) bool { return n.isObsolete(o.name, m) })
			n.refresh(o)
		}
	}
}

// alertOf returns the firing alert that a message announces, or nil if the message is a resolution, or its alert has ended since.
// n.mu must be held.
func (n *Notifier) alertOf(m *message) *firingAlert {
	if i := n.firing[m.Key]; i != nil && !m.Resolved && !m.At.Before(i.FiredAt) {
		return i
	}
	return nil
}

// isObsolete reports whether an undelivered message is no longer worth sending. Alertmanager gets each firing alert again every
// minute, and expires the others. A webhook depends on a single message to open an alert, and on another to close it. n.mu must be held.
func (n *Notifier) isObsolete(output string, m *message) bool {
	isNeeded := output == webhook && (m.Resolved || n.alertOf(m) != nil)
	return !isNeeded && time.Since(m.At) >= maxAge
}

// refresh gives an output's waiting messages the current text of their alerts. Only the output's own loop may call it, because that
// loop identifies the messages in flight by their addresses.
func (n *Notifier) refresh(o *output) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for at, m := range n.queues[o.name] {
		if i := n.alertOf(m); i != nil && i.confirmed.Equal(n.updatedAt) && i.severity() == m.highestSeverity() {
			current := *m
			current.Alert = i.Alert
			n.queues[o.name][at] = &current
		}
	}
}

// post sends a batch to an output, and returns one result per URL.
func (n *Notifier) post(ctx context.Context, o *output, batch []*message) []error {
	if o.name != alertmanager {
		return o.post(ctx, o.body(batch))
	}
	return o.postEach(ctx, func(replica string, post func(any) error) error {
		// Even an empty post shows whether the replica is still running.
		needed := n.neededBy(replica, batch)
		if err := post(o.body(needed)); err != nil {
			n.forgetAcceptances(replica)
			return err
		}
		n.recordAcceptances(replica, needed)
		return nil
	})
}

// requestedDelay returns the longest Retry-After among the results, up to maxAge.
func requestedDelay(results []error) (delay time.Duration) {
	for _, err := range results {
		if refusal, ok := errors.AsType[*statusError](err); ok {
			delay = max(delay, refusal.retryAfter)
		}
	}
	return min(delay, maxAge)
}

// logResult logs the result of a request if it differs from the output's previous result.
func (n *Notifier) logResult(o *output, err error) {
	switch {
	case !n.isNews(o.name, err):
	case err != nil:
		n.o.Log.Warn("cannot send notifications", "output", o.name, "error", err)
	default:
		n.o.Log.Info("sending notifications again", "output", o.name)
	}
}

// peek returns the next messages for an output.
func (n *Notifier) peek(o *output) (batch []*message) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, m := range n.queues[o.name] {
		if o.name == webhook && slices.Contains(n.held, m) {
			continue
		}
		if batch = append(batch, m); len(batch) == o.maxBatch {
			break
		}
	}
	return batch
}

// remove removes the matching messages from an output's queue, and counts them under the given result.
func (n *Notifier) remove(o *output, result string, matches func(*message) bool) {
	n.mu.Lock()
	before := len(n.queues[o.name])
	for _, m := range n.queues[o.name] {
		switch i := n.alertOf(m); {
		case i == nil || !matches(m):
		case result == dropped:
			i.noteDropped(o.name, m)
		case i.droppedBy == o.name:
			i.droppedBy = ""
		}
	}
	n.queues[o.name] = slices.DeleteFunc(n.queues[o.name], matches)
	removed := before - len(n.queues[o.name])
	n.mu.Unlock()
	if removed == 0 {
		return
	}
	n.o.Count(o.name, result, removed)
	if result == dropped {
		n.o.Log.Error("dropped notifications that could not be delivered", "output", o.name, "count", removed)
	}
	n.save()
}

// noteDropped records that an output has given up on a message about the alert. The webhook then gets the alert again later.
func (i *firingAlert) noteDropped(output string, m *message) {
	i.droppedBy = output
	if output == webhook && i.Announced == m.highestSeverity() {
		i.Announced, i.retryAt = "", time.Now().Add(rejectedRetry)
		if n := len(m.Severities); n > 1 { // the lower severity still needs its resolution
			i.Announced = m.Severities[n-2]
		}
	}
}

// enqueue appends a message to the named output's queue, if that output is enabled. n.mu must be held.
func (n *Notifier) enqueue(name string, m *message) {
	queue, enabled := n.queues[name]
	if !enabled {
		return
	}
	if name == alertmanager { // which needs only the latest state of an alert
		queue = slices.DeleteFunc(queue, m.supersedes)
	} else { // an earlier resolution must not follow m
		n.held = slices.DeleteFunc(n.held, func(old *message) bool { return old.Key == m.Key })
	}
	if len(queue) >= maxQueued {
		if i := n.alertOf(queue[0]); i != nil {
			i.noteDropped(name, queue[0])
		}
		queue = slices.Delete(queue, 0, 1)
		n.o.Count(name, dropped, 1)
	}
	n.queues[name] = append(queue, m)
}
