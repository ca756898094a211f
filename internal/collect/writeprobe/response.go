package writeprobe

import (
	"context"
	"errors"
	"os"
	"sync"
	"time"

	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/signals"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/requests/backpressure"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/pipeline"
)

// This file measures a broker's response time. Any request waits in the same queues as a Produce request.

const (
	// silentAfter is when a response counts as overdue.
	silentAfter = time.Second
	// requestTimeout is the client's.
	requestTimeout = 10 * time.Second
	// localInterval is the least time between two local probes, each of which opens a connection.
	localInterval = 10 * time.Second
	// hangsAfter is how long requests must keep timing out to show that a broker is running without serving them. The controller
	// would have fenced a frozen broker, because broker.session.timeout.ms defaults to 9 s.
	hangsAfter = 30 * time.Second
)

// timeResponse sends a request. A timeout continues a high response time, as its lower bound. It starts one only after hangsAfter,
// because a broker that does not respond at all may be frozen or cut off, which other findings report.
func (r *round) timeResponse(ctx context.Context, request func(context.Context) error) error {
	var local localProbe
	var took time.Duration
	clocked, clock := inflight.StartClock(ctx)
	own := watchStalls(func(lost time.Duration) {
		switch waited := clock.Elapsed() - lost; {
		case waited >= silentAfter:
			r.noteSilence(true)
		case waited >= slow/2:
			r.startLocalProbe(ctx, &local)
		}
	})
	err := request(backpressure.Timed(clocked, &took))
	endedAt := time.Now()
	isTimeout := errors.Is(err, os.ErrDeadlineExceeded) && backpressure.HasReachedBroker(err)
	if !errors.Is(err, backpressure.ErrResting) {
		r.noteTimeout(isTimeout, endedAt)
	}
	hasTimedOut := isTimeout && (r.isSlow() || r.hangs(endedAt))
	if hasTimedOut {
		took = clock.Elapsed()
	}
	took, isReliable := own.deduct(took)
	if hasTimedOut { // it may also have waited for another request's timeout
		took = min(took.Round(time.Second), requestTimeout)
	}
	r.noteSilence(err != nil && !errors.Is(err, backpressure.ErrResting))
	if isReliable && (err == nil || hasTimedOut) {
		r.values = append(r.values, signals.Value{Kind: signals.ResponseTime, Value: took.Seconds()})
	}
	// A prompt local response says something only if the broker has not just recovered.
	if local.Wait(); local.isValid && (local.took >= slow/2 || endedAt.Sub(local.endedAt) >= slow/2) {
		r.values = append(r.values, signals.Value{Kind: signals.LocalResponseTime, Value: local.took.Seconds()})
	}
	return err
}

func (r *round) isSlow() bool {
	s := r.Readings.Signals(subject.OfBroker(r.id), time.Now().UnixMilli()).Of(signals.ResponseTime)
	return s != nil && s.AbnormalSince != 0
}

// noteTimeout follows the run of timeouts. Without current metadata, the broker may have been fenced, so those do not count.
func (r *round) noteTimeout(isTimeout bool, now time.Time) {
	switch {
	case !isTimeout || r.View().Freshness(now).Metadata() != pipeline.Current:
		r.firstTimeoutAt = time.Time{}
	case r.firstTimeoutAt.IsZero() || now.Sub(r.lastTimeoutAt) > roundTimeout: // a fenced broker is not probed
		r.firstTimeoutAt = now
	}
	r.lastTimeoutAt = now
}

func (r *round) hangs(now time.Time) bool {
	return !r.firstTimeoutAt.IsZero() && now.Sub(r.firstTimeoutAt) >= hangsAfter-requestTimeout
}

func (r *round) noteSilence(isSilent bool) {
	since := r.setSilent(isSilent)
	r.Readings.Update(r.id, func(n *readings.Node) { n.SilentSince = since })
}

// localProbe is a request to the local broker, which is sent while one to its advertised address is overdue.
type localProbe struct {
	sync.WaitGroup
	took    time.Duration
	endedAt time.Time
	isValid bool
}

func (r *round) startLocalProbe(ctx context.Context, p *localProbe) {
	if r.ProbeLocally == nil || r.id != r.view.NodeID || time.Since(r.probedLocallyAt) < localInterval-time.Second {
		return
	}
	r.probedLocallyAt = time.Now()
	p.Go(func() {
		own := watchStalls(func(time.Duration) {})
		ctx, clock := inflight.StartClock(ctx)
		hasResponded := r.ProbeLocally(ctx)
		took, isReliable := own.deduct(clock.Elapsed())
		p.took, p.endedAt, p.isValid = took, time.Now(), isReliable && (hasResponded || took >= slow)
	})
}
