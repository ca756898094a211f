//go:build e2e && linux

package soak

import (
	"context"
	"sync"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/web/api"
)

// lagError is how much a recorded time lag may exceed the truth. A sidecar that reads from disk sees a commit up to 7 s late,
// and its data counts as current for 5 s after it stops arriving. Log end offsets are sampled every 5 s.
const lagError = 17 * time.Second

// lagTruth holds what Kafka said about the orders topic, which has one partition, and about the services' offsets in it. It is
// safe for concurrent use.
type lagTruth struct {
	mu      sync.Mutex
	written map[int64]time.Time // the timestamp of each offset
	offsets map[string][]committed
	// checked holds the recorded spans that have been compared, and worstExcess the most by which one exceeded the truth.
	checked     map[recordedSpan]bool
	worstExcess time.Duration
}

// committed is an offset that a group had reached by a time.
type committed struct {
	at     time.Time
	offset int64
}

type recordedSpan struct {
	group string
	api.LagSpan
}

// observeLag produces to the orders topic, and samples the services' offsets.
func (s *soak) observeLag(g *tasks) {
	l := &s.truth
	l.written, l.offsets, l.checked = map[int64]time.Time{}, map[string][]committed{}, map[recordedSpan]bool{}
	client := s.newClient()
	s.t.Cleanup(client.Close)
	g.every(time.Second, func(context.Context) {
		client.TryProduce(s.t.Context(), &kgo.Record{Topic: orders}, func(r *kgo.Record, err error) {
			l.mu.Lock()
			defer l.mu.Unlock()
			if err == nil {
				l.written[r.Offset] = r.Timestamp
			}
		})
	})
	for _, v := range s.services {
		g.every(2*time.Second, func(ctx context.Context) {
			ctx, cancel := context.WithTimeout(ctx, maxGap)
			defer cancel()
			if offset := committedOffset(ctx, client, v); offset >= 0 {
				l.mu.Lock()
				defer l.mu.Unlock()
				l.offsets[v.group] = append(l.offsets[v.group], committed{time.Now(), offset})
			}
		})
	}
}

// committedOffset returns a service's committed offset or share start offset, or -1.
func committedOffset(ctx context.Context, client *kgo.Client, v *service) int64 {
	if v.protocol != "share" {
		offsets, _ := kadm.NewClient(client).FetchOffsets(ctx, v.group) // a failure returns none
		if o, found := offsets.Lookup(orders, 0); found && o.Err == nil {
			return o.At
		}
		return -1
	}
	req := kmsg.NewPtrDescribeShareGroupOffsetsRequest()
	req.Groups = []kmsg.DescribeShareGroupOffsetsRequestGroup{{GroupID: v.group}}
	resp, err := req.RequestWith(ctx, client)
	if err != nil || len(resp.Groups) == 0 || len(resp.Groups[0].Topics) == 0 || resp.Groups[0].Topics[0].Partitions[0].ErrorCode != 0 {
		return -1
	}
	return resp.Groups[0].Topics[0].Partitions[0].StartOffset
}

// peakAge returns an upper bound on a group's time lag during a period. It assumes that each offset held until the next sample.
func (l *lagTruth) peakAge(group string, p period) (peak time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	samples := l.offsets[group]
	for i, c := range samples {
		heldUntil := p.until
		if i+1 < len(samples) && samples[i+1].at.Before(heldUntil) {
			heldUntil = samples[i+1].at
		}
		if written, exists := l.written[c.offset]; exists && !heldUntil.Before(p.from) && c.at.Before(p.until) {
			peak = max(peak, heldUntil.Sub(written))
		}
	}
	return peak
}

// auditLag compares the lag history that each sidecar has recorded itself with the truth. It must run periodically, because a
// wipe deletes the evidence.
func (s *soak) auditLag() {
	for id, c := range s.sidecars {
		for _, v := range s.services {
			history, err := fetch[api.LagHistory](c, "/v1/lag?local=true&group="+v.group, "")
			if err != nil {
				break // the sidecar is down
			}
			for _, span := range history.Spans {
				// The producer must have learned the offsets of the span's messages.
				if key := (recordedSpan{v.group, span}); !s.truth.checked[key] && time.Since(timeOf(span.Until)) > 10*time.Second {
					s.truth.checked[key] = true
					s.checkSpan(id, key)
				}
			}
		}
	}
}

func (s *soak) checkSpan(sidecar int32, span recordedSpan) {
	// A span that fills a gap in a finer history keeps the peak of the whole archived period, which is up to two minutes long.
	const archiveStep = 2 * time.Minute
	from, until := timeOf(span.From), timeOf(span.Until)
	recorded, truth := time.Duration(span.AgeMs)*time.Millisecond, s.truth.peakAge(span.group, period{from.Add(-lagError), until})
	if recorded > truth+lagError {
		truth = s.truth.peakAge(span.group, period{from.Add(-archiveStep), until.Add(archiveStep)})
	}
	if s.truth.worstExcess = max(s.truth.worstExcess, recorded-truth); recorded > truth+lagError {
		s.violation(until, "sidecar %d recorded that %s was %s behind between %s and %s, but it was at most %s", sidecar, span.group,
			recorded, clock(from), clock(until), truth.Round(time.Second))
	}
}

// reportLag checks that the history shows each outage, since an empty history has no false peak either.
func (s *soak) reportLag() {
	s.auditLag()
	for _, v := range s.services {
		history, err := fetch[api.LagHistory](s.sidecars[survivor], "/v1/lag?group="+v.group, "")
		assert.NoError(s.t, err)
		assert.NotEmpty(s.t, history.Spans, v.group)
		for _, o := range v.outages {
			var peak int64
			for _, span := range history.Spans {
				if timeOf(span.Until).After(o.from) && timeOf(span.From).Before(o.until) {
					peak = max(peak, span.AgeMs)
				}
			}
			assert.Greater(s.t, peak, (outageTime - 90*time.Second).Milliseconds(), "the recorded peak of %s at %s", v.group, clock(o.from))
		}
	}
	s.logf("compared %d lag spans with Kafka; the worst exceeded the truth by %s", len(s.truth.checked), s.truth.worstExcess.Round(time.Second))
}
