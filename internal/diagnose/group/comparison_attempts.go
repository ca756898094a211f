package group

import (
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/protocol/clients"
	"slices"
)

// This file compares how long the owners of a stalled partition have lasted with the timers that can end a membership.

const (
	// shortLife is the time within which a process fails on startup. It covers a rebalance, a first fetch and a few retries.
	shortLife = 15 * second
	// minAttempts is the number of failed attempts that make a pattern. A single departure may be an unrelated restart.
	minAttempts = 2
	// maxAttempts is the number of attempts that are compared and listed. The fault may have changed since the older ones.
	maxAttempts = 10
)

// lasted returns the duration of a tenure that has ended.
func (t tenure) lasted() int64 { return t.until - t.from }

// endsAfter reports whether a member was removed by a timer that started with its first messages, or up to early before them.
func (t tenure) endsAfter(timeout, early int64) bool {
	return timeout > 0 && period{From: timeout - early, Until: timeout + shortLife}.Has(t.lasted())
}

func (t tenure) endsAtOnce() bool { return t.lasted() <= shortLife }

func (t tenure) endsWithSession() bool { return t.endsAfter(t.left.Session.Ms, heartbeatSlack) }

// endsWithRebalanceTimeout allows for a last poll just before the coordinator records the assignment.
func (t tenure) endsWithRebalanceTimeout() bool {
	return t.endsAfter(t.left.RebalanceTimeout, heartbeatSlack/2)
}

// endsWithPollInterval is false for a static member, which stays beyond its poll interval (KIP-345).
func (t tenure) endsWithPollInterval() bool {
	return !t.left.NoPollInterval && t.InstanceID == "" && t.endsWithRebalanceTimeout()
}

// endsBeforePollInterval reports whether a member left too soon to have been slow. A client without a poll interval may send its
// heartbeats between messages, so that a slow message lets its session expire.
func (t tenure) endsBeforePollInterval() bool {
	limit := t.left.RebalanceTimeout
	if t.left.NoPollInterval && t.left.Classic {
		limit = min(limit, t.left.Session.Ms)
	}
	return !t.left.HiddenPollInterval && t.lasted() < limit-heartbeatSlack
}

func (c *comparison) recentFailures() []tenure { return c.failed[max(0, len(c.failed)-maxAttempts):] }

func (c *comparison) isLooping() bool { return len(c.failed) >= minAttempts }

// attemptsAll reports whether the failed attempts have something in common.
func (c *comparison) attemptsAll(matches func(tenure) bool) bool {
	return c.isLooping() && engine.Every(c.recentFailures(), matches)
}

// isShortLived reports whether the owners fail as soon as they start, whether they leave or are killed.
func (q *inquiry) isShortLived() bool {
	return q.compared().attemptsAll(func(t tenure) bool {
		isKilled := t.endsWithSession() && !q.mayMissHeartbeats()
		return (t.endsAtOnce() || isKilled) && !t.endsWithPollInterval()
	})
}

// mayMissHeartbeats reports whether the members are known to use a library in which a slow handler stops the heartbeats.
func (q *inquiry) mayMissHeartbeats() bool {
	libraries := q.Clients(q.Members...).Identify()
	return libraries != clients.Unknown && (libraries.MayBe(clients.KafkaJS) || libraries.MayBe(clients.Aiokafka))
}

// isTied reports whether the attempts fit both a slow member and a process that dies just after joining. A process that returns with
// its member ID has not died (KIP-848).
func (c *comparison) isTied() bool {
	hasReturned := len(engine.Distinct(c.failed, func(t tenure) string { return t.ID })) < len(c.failed)
	return !hasReturned && c.attemptsAll(func(t tenure) bool { return t.endsWithPollInterval() && t.endsWithSession() })
}

// failsDifferently reports whether the old members stayed in the group for much longer or shorter after the stop than any new member
// does. One message has the same effect on each member that gets it.
func (c *comparison) failsDifferently() bool {
	return c.isLooping() && c.onset != unknownOnset && engine.Every(c.incumbents, func(old tenure) bool {
		stayed := period{From: old.until - c.heldAt - c.slack, Until: old.until - c.stoppedAt + shortLife}
		isAlike := func(t tenure) bool { return stayed.Has(t.lasted()) }
		return old.isFatal && !slices.ContainsFunc(c.failed, isAlike)
	})
}
