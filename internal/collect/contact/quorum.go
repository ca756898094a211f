package contact

import (
	"cmp"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/requests/refusal"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

const (
	// These are the times until the controllers are asked again: after silence, after a response, and after a denial, which they log.
	askAfterSilence  = 20 * time.Second
	askAfterResponse = time.Minute
	askAfterDenial   = 5 * time.Minute
	// settleTime is how long a one-shot query watches a quorum that seems lost. The rule needs 10 s.
	settleTime = 13 * time.Second
)

// quorum decides whether the controllers are in doubt. The metadata log shows that they work. Polls do not, because brokers keep
// serving their last metadata, so one broker's metadata offset is followed instead.
type quorum struct {
	// isInLog is set while the metadata log is current, and inLogSince is then the first round in which it was.
	isInLog    bool
	inLogSince int64
	// log follows the metadata log's offset, and hasLogStopped is the last round's result.
	log           logProgress
	hasLogStopped bool
	// sentinel is the broker whose offset is followed, or kafka.NoNode. isStalled is set while no offset advances.
	sentinel    kafka.NodeID
	hasAdvanced bool
	isStalled   bool
	// trustedUntil is set if the offset does not advance for a reason that is no fault, as with metadata.max.idle.interval.ms=0.
	trustedUntil time.Time
	nextQuestion time.Time
	began        time.Time
	isConfirmed  bool
	// isAsking is set while a request to the controllers has no result. It may first have to wait until its broker has rested.
	isAsking bool
}

// begin starts a round, and reports whether all nodes must be checked.
func (q *quorum) begin(v *pipeline.View, now time.Time) (isInDoubt bool) {
	if q.began.IsZero() {
		q.began = now
	}
	isCurrent, isPolled := v.Freshness(now).Metadata() == pipeline.Current, v.Image.Provenance().Polled()
	q.isInLog = isCurrent && !isPolled
	q.inLogSince = cmp.Or(q.inLogSince, now.UnixMilli())
	if !q.isInLog {
		q.inLogSince = 0
	}
	q.hasLogStopped = !isPolled && q.log.hasStopped(v.Image.Provenance().Offset, now)
	if !isPolled || now.Before(q.trustedUntil) && !q.hasAdvanced {
		q.sentinel = kafka.NoNode
		return !isCurrent || q.hasLogStopped
	}
	if b, exists := v.Image.Cluster().Broker(q.sentinel); !exists || b.Fenced {
		q.sentinel = kafka.NoNode
		for b := range v.Image.Cluster().Brokers() {
			if !b.Fenced {
				q.sentinel = b.ID
				break
			}
		}
	}
	return !isCurrent || q.isStalled
}

func (q *quorum) follows(id kafka.NodeID) bool { return id == q.sentinel }

// mayAsk reports whether the next check of a broker includes a request to the controllers. It does so only after the offset has
// failed to advance once, in the broker or in the log, and on one broker at a time.
func (q *quorum) mayAsk(n *node, now time.Time) bool {
	hasStopped := n.contact.StillSince != 0 || q.hasLogStopped && n.offsetAt != 0
	return hasStopped && !now.Before(q.nextQuestion)
}

func (q *quorum) asking(now time.Time) {
	q.nextQuestion = now.Add(askAfterSilence - roundInterval/10) // or it would miss its round by milliseconds
	q.isAsking = true
}

// takeResponse returns what the result of a request to the controllers says about them. The active controller authorizes a
// forwarded request, so a denial is a response. A lost connection says nothing, and leaves the previous state.
func (q *quorum) takeResponse(err error, previous readings.State, now time.Time) readings.State {
	wait, state := askAfterResponse, readings.Responds
	switch {
	case err == nil:
	case refusal.IsDenied(err):
		wait = askAfterDenial
	case errors.Is(err, kerr.RequestTimedOut), errors.Is(err, kerr.NotLeaderForPartition), errors.Is(err, kerr.NotController):
		return readings.Hangs
	case refusal.IsPermanent(err):
		wait, state = askAfterDenial, ""
	default:
		q.isConfirmed = true
		return previous
	}
	q.trustedUntil, q.nextQuestion = now.Add(wait), now.Add(wait)
	q.isStalled, q.isConfirmed = false, true
	return state
}

// takeProgress follows the result of a check of a broker. wasProbed is set if the request for its offset has failed.
func (q *quorum) takeProgress(n *node, wasProbed bool, now time.Time) {
	c := &n.contact
	switch {
	case c.Advances:
		if q.isStalled {
			q.sentinel = n.id
		}
		q.hasAdvanced, q.isConfirmed, q.isStalled = true, true, false
		q.trustedUntil = time.Time{}
		if q.nextQuestion.Sub(now) > askAfterSilence {
			q.nextQuestion = now.Add(askAfterSilence)
		}
	case n.id != q.sentinel || now.Before(q.trustedUntil):
	case c.StillSince != 0, c.State != readings.Responds, wasProbed:
		q.isStalled = true
	case n.offsetAt == 0: // the broker reports no offset
		q.trustedUntil, q.isConfirmed = now.Add(askAfterDenial), true
	}
}

func (q *quorum) isSettled(now time.Time) bool {
	return q.isInLog || q.isConfirmed || !q.isAsking && now.Sub(q.began) >= settleTime
}
